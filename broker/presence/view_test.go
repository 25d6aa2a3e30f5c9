package presence

import (
	"fmt"
	"maps"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage"
)

// TestCountsDoNotDrift changes connections, links, pages and nodes at random. Afterwards every node must report the
// real connections.
func TestCountsDoNotDrift(t *testing.T) {
	rooms, users, clients := []string{"r", "s"}, []string{"ann", "bob", "cat"}, []string{"p", "l"}
	rapid.Check(t, func(rt *rapid.T) {
		w := newWorld(rt, 3)
		one := func(n int, what string) int { return rapid.IntRange(0, n-1).Draw(rt, what) }
		draw := func() (int, storage.SessionID, bool) {
			i := one(3, "node")
			if one(5, "guest?") == 0 {
				return i, deviceID(fmt.Sprintf("guest~%d%d", i, one(3, "which")), "auto"), true
			}
			return i, deviceID(users[one(3, "user")], clients[one(2, "client")]), false
		}
		rt.Repeat(map[string]func(*rapid.T){
			"connect": func(*rapid.T) {
				i, id, guest := draw()
				if c := w.connect(i, id, guest); c != nil && one(4, "at once") > 0 {
					w.set(i, id, rooms[one(2, "room")], true)
				}
			},
			"enter or leave": func(*rapid.T) {
				i, id, _ := draw()
				w.set(i, id, rooms[one(2, "room")], one(2, "enter") == 0)
			},
			"end": func(*rapid.T) {
				i, id, _ := draw()
				if w.nodes[i].conns[id] != nil {
					w.end(i, id, []Ending{Closed, Interrupted}[one(2, "how")])
				}
			},
			"turn": func(*rapid.T) { w.turn([]int64{100, 900, 2500, testGrace}[one(4, "ms")]) },
			"watch": func(*rapid.T) {
				w.watch(one(3, "node"), rooms[one(2, "room")])
			},
			"carry": func(*rapid.T) {
				from := one(3, "from")
				w.carry(from, (from+1+one(2, "to"))%3, one(3, "lost"))
			},
			"an old page comes late": func(*rapid.T) {
				from := one(3, "from")
				to := (from + 1 + one(2, "to")) % 3
				if old := w.links[[2]int{from, to}].old; len(old) > 0 {
					w.nodes[to].table.Receive(old[one(len(old), "which")])
				}
			},
			"cut a link": func(*rapid.T) {
				from := one(3, "from")
				w.links[[2]int{from, (from + 1 + one(2, "to")) % 3}].up = false
			},
			"meet": func(*rapid.T) {
				from := one(3, "from")
				w.meet(from, (from+1+one(2, "to"))%3)
			},
			"lose a node": func(*rapid.T) { // and it comes back with the same boot
				n := w.nodes[one(3, "node")]
				for _, up := range []bool{false, true} {
					for _, o := range w.nodes {
						o.table.NodeChanged(NodeState{n.name, n.boot, up})
					}
					w.turn(100)
				}
			},
			"restart": func(*rapid.T) {
				if one(4, "really") > 0 {
					return
				}
				i := one(3, "node")
				w.start(i)
				for at := range w.links {
					if at[0] == i || at[1] == i {
						w.meet(at[0], at[1])
					}
				}
			},
		})
		w.settle()
		w.check(rooms, users)
		for i, n := range w.nodes {
			for id := range maps.Clone(n.conns) {
				w.end(i, id, Closed)
			}
		}
		w.settle()
		w.check(rooms, users)
		w.empty()
	})
}

// TestTunnel cuts a connection for less than the grace period. The device comes back on the same node or on a different
// node, and readers get no event.
func TestTunnel(t *testing.T) {
	for _, back := range []int{0, 1} {
		w := newWorld(t, 2)
		id := deviceID("ann", "phone")
		w.connect(0, id, false)
		w.set(0, id, "r", true)
		w.settle()
		for i := range w.nodes {
			w.watch(i, "r")
		}
		quiet := func(ms int64) {
			t.Helper()
			for range ms / 100 {
				w.now += 100
				for at := range w.links {
					for w.carry(at[0], at[1], 0) {
					}
				}
				for _, n := range w.nodes {
					if rooms, users := n.table.Advance(w.now); len(rooms)+len(users) > 0 {
						t.Fatalf("%s: %+v %+v", n.name, rooms, users)
					}
				}
			}
		}
		w.end(0, id, Interrupted)
		quiet(20_000)
		w.connect(back, id, false)
		quiet(500)
		w.set(back, id, "r", true)
		quiet(100_000)
		w.end(back, id, Closed)
		w.turn(100)
		w.settle()
		for _, n := range w.nodes {
			if f := n.watched[roomKey("r")]; len(f.online) > 0 || f.v != 1 {
				t.Errorf("back on %d: after the goodbye %s knows %v, v %d", back, n.name, f.online, f.v)
			}
		}
	}
}

// TestTakeOver lets a new connection of a device take over, on the same node and on a different node. Readers get no
// event.
func TestTakeOver(t *testing.T) {
	w := newWorld(t, 2)
	id := deviceID("ann", "phone")
	w.connect(0, id, false)
	w.set(0, id, "r", true)
	w.settle()
	for i := range w.nodes {
		w.watch(i, "r")
	}
	for _, to := range []int{0, 1, 0} {
		w.connect(to, id, false)
		w.turn(100)
		w.set(to, id, "r", true)
		w.settle()
		for _, n := range w.nodes {
			if f := n.watched[roomKey("r")]; f.v != 0 {
				t.Fatalf("%s heard of it: v %d", n.name, f.v)
			}
		}
	}
}

// TestLostNode checks that the data of a node counts only while the log says that the node is up.
func TestLostNode(t *testing.T) {
	w := newWorld(t, 2)
	for i := range w.nodes {
		id := deviceID(fmt.Sprint("u", i), "d")
		w.connect(i, id, false)
		w.set(i, id, "r", true)
	}
	w.settle()
	w.watch(0, "r")
	f := w.nodes[0].watched[roomKey("r")]
	for _, at := range [][2]int{{0, 1}, {1, 0}} {
		w.links[at].up = false
	}
	w.turn(100_000)
	if len(f.online) != 2 {
		t.Fatalf("while the link is down there are %v", f.online)
	}
	for _, up := range []bool{false, true} {
		w.nodes[0].table.NodeChanged(NodeState{"n1", 1, up})
		rooms, users := w.nodes[0].table.Advance(w.now)
		for i := range rooms {
			w.hear(w.nodes[0], &rooms[i])
		}
		if len(users) != 1 || users[0].User.User != "u1" || (users[0].Devices == 1) != up {
			t.Fatalf("n1 up %v: %+v", up, users)
		}
	}
	w.nodes[0].table.NodeChanged(NodeState{"n1", 2, true})
	w.turn(100)
	if len(f.online) != 1 || f.online["u0"] != 1 {
		t.Fatalf("after the start of a new boot there are %v", f.online)
	}
}

// TestGraceEnds checks that a device that does not come back leaves its rooms exactly when the grace period ends. A
// device that comes back but does not read the room leaves it after a shorter time.
func TestGraceEnds(t *testing.T) {
	w := newWorld(t, 1)
	n := w.nodes[0]
	w.watch(0, "r")
	ann, bob := deviceID("ann", "phone"), deviceID("bob", "phone")
	for _, id := range []storage.SessionID{ann, bob} {
		w.connect(0, id, false)
		w.set(0, id, "r", true)
	}
	w.turn(100)
	f := n.watched[roomKey("r")]
	w.end(0, ann, Interrupted)
	w.end(0, bob, Interrupted)
	w.turn(testGrace - 100)
	if len(f.online) != 2 {
		t.Fatalf("before the end of the grace there are %v", f.online)
	}
	w.connect(0, bob, false)
	w.turn(100)
	if len(f.online) != 1 || f.online["bob"] != 1 {
		t.Fatalf("after it there are %v", f.online)
	}
	w.turn(rejoinTime)
	if len(f.online) != 0 {
		t.Fatalf("one who is back and reads nothing is there: %v", f.online)
	}
	if d, _ := n.table.UserNow(User{"chat", "bob"}); d != 1 {
		t.Errorf("bob has %d devices", d)
	}
}

// TestRosterOrCount checks that a room with more than 100 users has a count instead of a roster. Below 80 users it has
// a roster again, on all nodes.
func TestRosterOrCount(t *testing.T) {
	w := newWorld(t, 3)
	for i := range 2 { // the third node has no watcher
		w.watch(i, "r")
	}
	of := func(i int) storage.SessionID { return deviceID(fmt.Sprint("u", i), "d") }
	mode := func(want bool, users int) {
		t.Helper()
		for range 12 {
			for at := range w.links {
				for w.carry(at[0], at[1], 0) {
				}
			}
			w.turn(100)
		}
		for _, n := range w.nodes {
			r := n.table.RoomNow(roomKey("r"))
			if r.Count != want || r.Users != uint64(users) || r.Connections != uint64(users) || !want && len(r.Online) != users {
				t.Fatalf("with %d, %s has a count: %v, users %d, by name %d", users, n.name, r.Count, r.Users, len(r.Online))
			}
		}
		for _, n := range w.nodes[:2] {
			if f := n.watched[roomKey("r")]; f.count != want || !want && len(f.online) != users || f.told != [2]uint64{uint64(users), uint64(users)} {
				t.Fatalf("with %d, readers on %s know %+v", users, n.name, f)
			}
		}
	}
	n := 0
	to := func(want int) {
		for ; n < want; n++ {
			w.connect(n%3, of(n), false)
			w.set(n%3, of(n), "r", true)
		}
		for n > want {
			n--
			w.end(n%3, of(n), Closed)
		}
	}
	for _, step := range []struct {
		users int
		count bool
	}{{100, false}, {101, true}, {100, true}, {80, true}, {79, false}, {100, false}, {300, true}, {85, true}, {3, false}, {0, false}} {
		to(step.users)
		mode(step.count, step.users)
	}
	w.settle()
	w.empty()
}

// TestMassLeaving checks that 5,000 users who leave at once cause one occupancy message a second.
func TestMassLeaving(t *testing.T) {
	w := newWorld(t, 1)
	w.watch(0, "r")
	const many = 5000
	for i := range many {
		id := deviceID(fmt.Sprint("u", i), "d")
		w.connect(0, id, false)
		w.set(0, id, "r", true)
	}
	w.turn(2000)
	f := w.nodes[0].watched[roomKey("r")]
	if f.told != [2]uint64{many, many} {
		t.Fatalf("told %v", f.told)
	}
	told := 0
	for i := range many {
		w.end(0, deviceID(fmt.Sprint("u", i), "d"), Closed)
		if i%100 == 0 { // every 100 ms, for 5 s
			before := f.told
			w.turn(100)
			if f.told != before {
				told++
			}
		}
	}
	w.turn(1000)
	if told > 6 || f.told != [2]uint64{0, 0} {
		t.Errorf("%d times, at last %v", told, f.told)
	}
}
