package delivery

import (
	"fmt"
	"math/rand/v2"
	"net"
	"testing"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// TestReadersComeAndGoDuringASweep lets readers join and leave while a room is swept slice by slice. Every reader that
// stays must get every entry once and in order.
func TestReadersComeAndGoDuringASweep(t *testing.T) {
	for _, qos := range []byte{0, 1} {
		t.Run(fmt.Sprint("qos", qos), func(t *testing.T) {
			r := newRig(t)
			r.w.call(func() { r.w.perSlice = 3 })
			r.say(t, "0")
			head := func() uint64 {
				st, err := r.store.Room(room0)
				if err != nil || st == nil {
					t.Fatal(st, err)
				}
				return st.Head.Seq
			}
			type member struct {
				c    *Subscriber
				conn net.Conn
				from uint64 // first seq it must get
			}
			rng := rand.New(rand.NewPCG(5, uint64(qos)))
			var members []member
			for n := range 150 {
				from := head() + 1
				c, conn := r.reader(t, mqtttest.V311, fmt.Sprint("reader", n), qos)
				members = append(members, member{c, conn, from})
				for range rng.IntN(4) {
					r.say(t, fmt.Sprint("message of ", n))
				}
				if rng.IntN(3) == 0 && len(members) > 4 {
					i := rng.IntN(len(members))
					members[i].c.Detach(presence.Interrupted)
					members = append(members[:i], members[i+1:]...)
				}
			}
			r.say(t, "last")
			last := head()
			for i, m := range members {
				for seen := uint64(0); seen < last; {
					seq, _ := next(t, m.conn, mqtttest.V311)
					if want := max(m.from, seen+1); seq != want {
						t.Fatalf("reader %d got seq %d, want %d", i, seq, want)
					}
					seen = seq
				}
			}
		})
	}
}

// TestReaderMovedDuringASweep lets a reader leave in the middle of a sweep. The last reader then moves to the free
// index. It must still get the message, even if no other message follows.
func TestReaderMovedDuringASweep(t *testing.T) {
	r := newRig(t)
	var conns []net.Conn
	for n := range 10 {
		_, conn := r.reader(t, mqtttest.V311, fmt.Sprint("reader", n), 0)
		conns = append(conns, conn)
	}
	r.w.call(func() {
		r.w.perSlice = 3
		r.commit(t, message("hello"))
		room := r.w.rooms[room0]
		r.w.beginSweep(room)
		r.w.sweep() // readers 0 to 2
		if room.nextCursor != 3 || !room.sweeping {
			t.Errorf("the sweep is at %d, want 3", room.nextCursor)
		}
		r.w.drop(room.cursors[0]) // reader 9 moves to its index
	})
	for _, conn := range conns {
		if _, text := next(t, conn, mqtttest.V311); text != "hello" {
			t.Errorf("got %q", text)
		}
	}
}

// startLap connects six readers, and sweeps the first three of them for the message "one". then runs on the worker.
func startLap(t *testing.T, then func(r *rig, room *room)) (r *rig, conns []net.Conn) {
	t.Helper()
	r = newRig(t)
	for n := range 6 {
		_, conn := r.reader(t, mqtttest.V311, fmt.Sprint("reader", n), 0)
		conns = append(conns, conn)
	}
	r.w.call(func() {
		r.w.perSlice = 3
		r.commit(t, message("one"))
		room := r.w.rooms[room0]
		r.w.beginSweep(room)
		r.w.sweep()
		then(r, room)
	})
	return r, conns
}

func expectTexts(t *testing.T, conns []net.Conn, texts ...string) {
	t.Helper()
	for i, conn := range conns {
		for _, want := range texts {
			if _, got := next(t, conn, mqtttest.V311); got != want {
				t.Fatalf("reader %d got %q, want %q", i, got, want)
			}
		}
	}
}

func TestSliceGetsWhatArrivedDuringTheLap(t *testing.T) {
	r, conns := startLap(t, func(r *rig, room *room) {
		r.commit(t, message("two"))
		for slice, want := range [][2]uint64{{1, 0}, {0, 0}} { // entries that the first and the last reader lack
			r.w.sweep()
			got := [2]uint64{room.head() + 1 - room.cursors[0].next, room.head() + 1 - room.cursors[5].next}
			if got != want {
				t.Errorf("after slice %d the readers lack %v entries, want %v", slice+2, got, want)
			}
		}
		r.w.sweep()
		if room.sweeping {
			t.Error("the ring does not stop after a lap without new entries")
		}
	})
	r.say(t, "three")
	expectTexts(t, conns, "one", "two", "three")
}

// A reader that is ahead of the lap loses its access and gets it back.
func TestRegainedAccessRewindsNoCursor(t *testing.T) {
	r, conns := startLap(t, func(r *rig, room *room) {
		r.commit(t, message("two"))
		cur := room.cursors[0]
		r.w.entries, _ = room.wake().Recent(nil, cur.next, room.head(), 1, maxJSONBytes)
		r.w.advance(cur, r.w.entries, room.head(), 1) // as after a catch-up
		cur.noAccess, cur.change().accessLostAt = true, cur.next
		r.w.accessChanged(room0)
	})
	r.say(t, "three")
	expectTexts(t, conns, "one", "two", "three")
}
