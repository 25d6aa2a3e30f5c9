package delivery

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// manyFilters returns a function that handles one SUBSCRIBE of a new client, with n filters of one room.
func (r *rig) manyFilters(tb testing.TB, n int) (subscribe func()) {
	tb.Helper()
	c, _ := r.connect(tb, frame.V5, fmt.Sprint("user", n), nil)
	req := new(Request)
	for i := range n {
		f, bad := topic.ParseFilter(fmt.Sprint("chat/rooms/r/live/ann/key", i))
		if bad != nil {
			tb.Fatal(bad)
		}
		c.Grant(req, &Subscription{Filter: f, QoS: 1}, 0, 0)
	}
	return func() {
		c.Subscribe(req)
		c.w.call(func() {
			c.w.finishSubscribe(c, req, 0)
			for _, cur := range c.cursors.All() {
				n -= len(cur.filters)
			}
		})
		if n != 0 {
			tb.Errorf("the cursor lacks %d filters", n)
		}
	}
}

// allocated returns the bytes that the process allocates during f.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// Each pass over the filters of a room allocates a list of them.
func TestSubscribeDoesNotMatchEachFilterWithAllOthers(t *testing.T) {
	const filters = 1000
	if each := allocated(newRig(t).manyFilters(t, filters)) / filters; each > 4*filters {
		t.Errorf("%d bytes were allocated for each of %d filters", each, filters)
	}
}

func BenchmarkSubscribeWithManyFilters(b *testing.B) {
	r := newRig(b)
	for b.Loop() {
		b.StopTimer()
		subscribe := r.manyFilters(b, 1000)
		b.StartTimer()
		subscribe()
	}
}

// joinMany makes ann the owner of n rooms.
func (r *rig) joinMany(tb testing.TB, n int) {
	tb.Helper()
	for i := range n {
		r.commit(tb, &command.RoomCreate{Room: storage.RoomKey{NS: "chat", Room: fmt.Sprint("r", i)}, By: command.Actor{User: "ann"}, Kind: command.Public})
	}
	for id := range r.store.LastOutbox() {
		r.commit(tb, &command.FollowUp{ID: id + 1})
	}
	r.dispatch()
}

// subscribeToJoined handles a SUBSCRIBE with n filters on the joined rooms, until the client has its cursors.
func subscribeToJoined(tb testing.TB, c *Subscriber, n int) (filters []string) {
	tb.Helper()
	req := new(Request)
	for i := range n {
		filters = append(filters, fmt.Sprint("chat/rooms/+/", [...]string{"live/typing/user", "state/key"}[i%2], i))
		f, bad := topic.ParseFilter(filters[i])
		if bad != nil {
			tb.Fatal(bad)
		}
		c.Grant(req, &Subscription{Filter: f}, 0, 0)
	}
	c.Subscribe(req)
	c.w.call(func() { c.w.finishSubscribe(c, req, 0) })
	// The wait allocates nothing, or a busy machine would add to the bytes that the caller measures.
	isJoining := make(chan bool)
	check := func() { isJoining <- c.joining > 0 }
	for c.w.post(check); <-isJoining; c.w.post(check) {
		runtime.Gosched()
	}
	return filters
}

func TestSubscribeDoesNotMatchEachFilterWithAllRooms(t *testing.T) {
	const filters, rooms = 1000, 300
	r := newRig(t)
	r.joinMany(t, rooms)
	c, conn := r.connect(t, frame.V5, "ann", nil)
	r.subscribe(t, c, conn, "chat/rooms/r7/msg/#", 1)
	var names []string
	if each := allocated(func() { names = subscribeToJoined(t, c, filters) }) / rooms; each > 8*filters {
		t.Errorf("the SUBSCRIBE allocated %d bytes for each room, enough for a list of the filters", each)
	}
	if each := allocated(func() { c.Unsubscribe(names[:1]) }) / rooms; each > 4*filters {
		t.Errorf("%d bytes were allocated for each room", each)
	}
	c.w.call(func() {
		for room, cur := range c.cursors.All() {
			want := [2]int{filters - 1, 0}
			if room.key.Room == "r7" {
				want = [2]int{filters, 1}
			}
			if got := [2]int{len(cur.filters), int(cur.qos)}; got != want {
				t.Errorf("%s has filters and QoS %v, want %v", room.key.Room, got, want)
			}
		}
		if c.w.attach(c, room0, 0) != nil || c.cursors.Len() != rooms {
			t.Errorf("%d cursors for %d joined rooms", c.cursors.Len(), rooms)
		}
	})
}

func BenchmarkSubscribeToJoinedRooms(b *testing.B) {
	for _, size := range [][2]int{{3, 30}, {1000, 10_000}} {
		b.Run(fmt.Sprintf("%d filters, %d rooms", size[0], size[1]), func(b *testing.B) {
			r := newRig(b)
			r.joinMany(b, size[1])
			c, _ := r.connect(b, frame.V5, "ann", nil)
			subscribeToJoined(b, c, size[0])
			for b.Loop() {
				subscribeToJoined(b, c, size[0])
			}
		})
	}
}

// BenchmarkLeaveWhileBehind drops the cursors of a client that is behind in all its rooms.
func BenchmarkLeaveWhileBehind(b *testing.B) {
	for _, rooms := range []int{4000, 40_000} {
		b.Run(fmt.Sprint(rooms, " rooms"), func(b *testing.B) {
			r := newRig(b)
			r.joinMany(b, rooms)
			c, _ := r.connect(b, frame.V5, "ann", nil)
			for b.Loop() {
				b.StopTimer()
				filters := subscribeToJoined(b, c, 1)
				c.w.call(func() {
					for _, cur := range c.cursors.All() {
						c.w.fallBehind(cur)
					}
					b.StartTimer()
				})
				c.Unsubscribe(filters)
				c.w.call(func() {})
			}
		})
	}
}

func TestRoomsShareTheirFiltersByMembership(t *testing.T) {
	r := newRig(t)
	r.joinMany(t, 2)
	c, _ := r.connect(t, frame.V5, "ann", nil)
	subscribeToJoined(t, c, 2)
	c.w.call(func() {
		of := func(room string) []*Subscription {
			return c.w.coverageOf(c, storage.RoomKey{NS: "chat", Room: room}).filters
		}
		first, other, second := of("r0"), of("other"), of("r1")
		if len(first) != 2 || len(other) != 0 || len(second) != 2 || &first[0] != &second[0] {
			t.Errorf("joined rooms have the filters %p and %p, and another room has %d", first, second, len(other))
		}
	})
}
