package delivery

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// joinRooms creates rooms with the given members, and puts them on the members' lists.
func (r *rig) joinRooms(tb testing.TB, n int, users ...string) (rooms []storage.RoomKey) {
	tb.Helper()
	for i := range n {
		k := storage.RoomKey{NS: "chat", Room: fmt.Sprint("room", i)}
		rooms = append(rooms, k)
		r.apply(tb, &command.RoomCreate{Room: k, By: command.Actor{User: "olga"}, Kind: command.Public})
		for _, u := range users {
			r.apply(tb, &command.Join{Room: k, By: command.Actor{User: u}})
		}
	}
	for id := range r.store.LastOutbox() {
		r.apply(tb, &command.FollowUp{ID: id + 1})
	}
	return rooms
}

func (r *rig) sayIn(tb testing.TB, k storage.RoomKey) {
	tb.Helper()
	m := message("x")
	m.Room = k
	r.apply(tb, m)
}

// report makes a whole report at once. It returns the lags that a look at every cursor finds besides.
func (w *worker) report(pos uint64) (reported []Lag, missed []string) {
	w.beginReport()
	reported = w.nextLags(pos, math.MaxInt)
	for _, c := range w.clients {
		for r, cur := range c.cursors.All() {
			if !r.awake { // the store's head counts, not what the room remembers
				r.wake()
				defer r.release()
			}
			if seq, changed := w.lagBehind(cur, pos); changed {
				missed = append(missed, fmt.Sprintf("%s in %s at %d", c.Session.User, r.key.Room, seq))
			}
		}
	}
	return reported, missed
}

// TestReportsMissNoLag lets stored sessions read, acknowledge, replay, subscribe and lose access at random. Rooms fall
// asleep and reports come at any moment, also before and during sweeps. No report may lack a lag that a look at every cursor finds.
func TestReportsMissNoLag(t *testing.T) {
	t.Run("small rooms", func(t *testing.T) { testReportsMissNoLag(t, 3, sendCost) })
	t.Run("rooms that rest", func(t *testing.T) { testReportsMissNoLag(t, 8, longLap) })
}

func testReportsMissNoLag(t *testing.T, window int, cost time.Duration) {
	r := newRig(t)
	r.pool.SetLimits(limit.Limits{Window: window})
	r.w.call(func() { r.w.perSlice, r.w.sendCost = 1, cost })
	users := []string{"ann", "bob", "cat", "dan"}
	rooms := r.joinRooms(t, 3, users...)
	var clients []*Subscriber
	for _, u := range users {
		c, conn := r.connect(t, mqtttest.V311, u, &storage.Session{})
		go discard(conn)
		r.begin(t, c, "chat/rooms/+/msg/#", 1)
		clients = append(clients, c)
	}
	random, lags, slept := rand.New(rand.NewPCG(1, 2)), 0, 0
	for range 3000 {
		c, k := clients[random.IntN(len(clients))], rooms[random.IntN(len(rooms))]
		release := make(chan struct{})
		hold := func() { r.w.post(func() { <-release }) } // what follows shares a round with the report
		switch what := random.IntN(52); {
		case what < 6:
			hold()
			r.sayIn(t, k)
		case what < 12:
			r.sayIn(t, k)
		case what < 34:
			r.w.call(func() {
				for n := c.window.base; n < c.window.top; n++ {
					c.Acked(uint16(n%packetIDs) + 1)
				}
			})
		case what == 34:
			c.Replay(k, max(r.store.Pos()/3, 3)-2)
		case what == 35:
			r.begin(t, c, "chat/rooms/"+k.Room+"/msg/#", byte(random.IntN(2)))
		case what == 36:
			c.Unsubscribe([]string{"chat/rooms/" + k.Room + "/msg/#"})
		case what == 37:
			r.rooms.failing.Store(true)
			r.w.call(func() { r.w.accessChanged(k) })
			r.rooms.failing.Store(false)
		case what < 40:
			r.w.call(func() { r.w.accessChanged(k) })
		default:
			r.w.call(func() { slept += r.w.sleepNow() })
		}
		pos, done := r.pool.Dispatched(), make(chan struct{})
		r.w.post(func() {
			defer close(done)
			reported, missed := r.w.report(pos)
			if lags += len(reported); len(missed) > 0 {
				t.Errorf("the report at position %d lacks %v", pos, missed)
			}
		})
		close(release)
		if <-done; t.Failed() {
			return
		}
	}
	if lags < 300 || slept < 100 {
		t.Errorf("only %d lags have changed and %d rooms have slept, so the test shows little", lags, slept)
	}
}

// TestQuietRoomsAreNotInReports checks that a report looks only at the room in which something has happened.
func TestQuietRoomsAreNotInReports(t *testing.T) {
	r := newRig(t)
	rooms := r.joinRooms(t, 20, "ann")
	c, conn := r.connect(t, mqtttest.V311, "ann", &storage.Session{})
	r.subscribe(t, c, conn, "chat/rooms/+/msg/#", 1)
	looksAt := func(want int) {
		t.Helper()
		sim.Eventually(t, fmt.Sprint("a report looks at ", want, " cursors"), func() (ok bool) {
			r.w.call(func() {
				r.w.report(r.pool.Dispatched())
				ok = c.cursors.Len() == len(rooms) && len(r.w.lagging) == want
			})
			return ok
		})
	}
	looksAt(0)
	r.sayIn(t, rooms[7])
	next(t, conn, mqtttest.V311)
	looksAt(1)
	c.Acked(1)
	looksAt(0)
}
