package presence

import (
	"fmt"
	"maps"
	"slices"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage"
)

const testGrace = 30_000

func roomKey(name string) storage.RoomKey { return storage.RoomKey{NS: "chat", Room: name} }

func deviceID(user, client string) storage.SessionID {
	return storage.SessionID{NS: "chat", User: user, Client: client}
}

// world is several nodes with their tables, the real connections, and the links between the nodes.
type world struct {
	t     rapid.TB
	now   int64
	page  int // approximate size of a page in bytes
	nodes []*node
	links map[[2]int]*link // from, to
}

type node struct {
	name    string
	boot    uint64
	table   *Table
	conns   map[storage.SessionID]*conn
	watched map[storage.RoomKey]*follower
}

// conn is a connection.
type conn struct {
	d     *Device
	rooms map[string]bool
}

// link carries pages from one node to another while it is up.
type link struct {
	up      bool
	meeting *Sync
	old     [][]byte // pages that have arrived
}

// follower is a reader who holds a copy of a roster and applies the events to it.
type follower struct {
	v      uint64
	count  bool
	online map[string]int
	told   [2]uint64 // users, connections
	at     int64
}

func newWorld(t rapid.TB, n int) *world {
	w := &world{t: t, now: 1000, page: 24, links: map[[2]int]*link{}}
	for i := range n {
		w.nodes = append(w.nodes, &node{name: fmt.Sprint("n", i)})
		w.start(i)
	}
	for i := range n {
		for k := range n {
			if i != k {
				w.links[[2]int{i, k}] = &link{}
				w.meet(i, k)
			}
		}
	}
	return w
}

// start restarts a node; the log reports the new boot to all nodes.
func (w *world) start(i int) {
	n := w.nodes[i]
	n.boot++
	n.table = New(n.name, n.boot, testGrace)
	n.conns, n.watched = map[storage.SessionID]*conn{}, map[storage.RoomKey]*follower{}
	for _, o := range w.nodes {
		if o.table != nil {
			o.table.NodeChanged(NodeState{n.name, n.boot, true})
			n.table.NodeChanged(NodeState{o.name, o.boot, true})
		}
	}
	n.table.pageSize = w.page
	n.table.Advance(w.now)
}

func (w *world) meet(from, to int) {
	l := w.links[[2]int{from, to}]
	l.up, l.meeting = true, w.nodes[from].table.SyncWith(w.nodes[to].name)
}

// carry carries one page over a link. With lost = 1 the page is lost, with 2 the answer.
func (w *world) carry(from, to, lost int) (carried bool) {
	l := w.links[[2]int{from, to}]
	page := l.meeting.Page()
	if page == nil {
		return false
	}
	answer := byte(0)
	if l.up && lost != 1 {
		answer = w.nodes[to].table.Receive(page)
		l.old = append(l.old, page)
	}
	if lost == 2 || !l.up {
		answer = 0
	}
	l.meeting.Answered(answer)
	return true
}

// settle lets all links carry everything that is queued, and lets all grace periods end.
func (w *world) settle() {
	for at, l := range w.links {
		if !l.up {
			w.meet(at[0], at[1])
		}
	}
	for range 4 {
		for range 10 {
			for at := range w.links {
				for w.carry(at[0], at[1], 0) {
				}
			}
			w.turn(100)
		}
		w.turn(testGrace + 1)
	}
}

func (w *world) turn(ms int64) {
	w.now += ms
	for _, n := range w.nodes {
		rooms, _ := n.table.Advance(w.now)
		for i := range rooms {
			w.hear(n, &rooms[i])
		}
	}
}

// hear applies the news of a room to its follower.
func (w *world) hear(n *node, news *RoomNews) {
	f := n.watched[news.Key]
	if f == nil {
		w.t.Fatalf("%s: news of %v, which nobody watches", n.name, news.Key)
	}
	for _, e := range news.Events {
		if e.V != f.v+1 {
			w.t.Fatalf("%s: v %d after %d", n.name, e.V, f.v)
		}
		f.v = e.V
		_, there := f.online[e.User]
		if there == (e.Event == "join") {
			w.t.Fatalf("%s: %s of %s, who is there: %v", n.name, e.Event, e.User, there)
		}
		if e.Event == "leave" {
			delete(f.online, e.User)
		} else {
			f.online[e.User] = e.Devices
		}
	}
	if news.ModeChanged {
		f.v++
		f.know(news.Room)
	}
	if f.v != news.Room.V {
		w.t.Fatalf("%s: the roster has v %d, and its readers know %d", n.name, news.Room.V, f.v)
	}
	if news.Occupancy {
		if w.now-f.at < occupancyEvery {
			w.t.Fatalf("%s: occupancy after %d ms", n.name, w.now-f.at)
		}
		f.at, f.told = w.now, [2]uint64{news.Room.Users, news.Room.Connections}
	}
}

func (f *follower) know(r *Room) {
	f.count, f.online = r.Count, map[string]int{}
	for _, o := range r.Online {
		f.online[o.User] = o.Devices
	}
}

func (w *world) watch(i int, room string) {
	n, k := w.nodes[i], roomKey(room)
	if n.watched[k] != nil {
		return
	}
	r := n.table.Watch(k)
	f := &follower{v: r.V, at: n.table.now, told: [2]uint64{r.Users, r.Connections}}
	f.know(r)
	n.watched[k] = f
}

// connect connects a device. Its older connections end on all nodes that this one can reach.
func (w *world) connect(i int, id storage.SessionID, guest bool) *conn {
	n := w.nodes[i]
	if old := n.conns[id]; old != nil {
		w.end(i, id, TakenOver)
	}
	for k, o := range w.nodes {
		if k != i && w.links[[2]int{i, k}].up {
			o.table.ConnectedElsewhere(id)
			if o.conns[id] != nil {
				w.end(k, id, TakenOver)
			}
		}
	}
	c := &conn{d: n.table.Connect(id, guest, w.now), rooms: map[string]bool{}}
	n.conns[id] = c
	return c
}

func (w *world) end(i int, id storage.SessionID, how Ending) {
	n := w.nodes[i]
	c := n.conns[id]
	if how != Closed {
		n.table.Interrupt(c.d)
	}
	for _, r := range slices.Sorted(maps.Keys(c.rooms)) {
		n.table.Leave(c.d, roomKey(r))
	}
	n.table.End(c.d, how, w.now)
	delete(n.conns, id)
}

func (w *world) set(i int, id storage.SessionID, room string, in bool) {
	n := w.nodes[i]
	c := n.conns[id]
	if c == nil || c.rooms[room] == in {
		return
	}
	if in {
		c.rooms[room] = true
		n.table.Enter(c.d, roomKey(room))
	} else {
		delete(c.rooms, room)
		n.table.Leave(c.d, roomKey(room))
	}
}

// check compares the state on every node with the real connections.
func (w *world) check(rooms, users []string) {
	for _, room := range rooms {
		devices, guests, who := map[string]map[string]bool{}, 0, map[string]bool{}
		for _, n := range w.nodes {
			for id, c := range n.conns {
				if !c.rooms[room] {
					continue
				}
				who[id.User] = true
				if c.d.user.guest {
					guests++
					continue
				}
				if devices[id.User] == nil {
					devices[id.User] = map[string]bool{}
				}
				devices[id.User][id.Client] = true
			}
		}
		total := guests
		for _, d := range devices {
			total += len(d)
		}
		for _, n := range w.nodes {
			got := n.table.RoomNow(roomKey(room))
			if got.Count || len(got.Online) != len(devices) || got.Users != uint64(len(who)) || got.Connections != uint64(total) {
				w.t.Fatalf("%s says of %s: %+v; there are %d users with %d connections, by name %v", n.name, room, got, len(who), total, devices)
			}
			for _, o := range got.Online {
				if len(devices[o.User]) != o.Devices {
					w.t.Fatalf("%s says of %s in %s: %d devices; there are %v", n.name, o.User, room, o.Devices, devices[o.User])
				}
			}
			if f := n.watched[roomKey(room)]; f != nil {
				know := map[string]int{}
				for _, o := range got.Online {
					know[o.User] = o.Devices
				}
				if !maps.Equal(know, f.online) || f.told != [2]uint64{got.Users, got.Connections} {
					w.t.Fatalf("%s: readers of %s know %v %v, there is %+v", n.name, room, f.online, f.told, got)
				}
			}
		}
	}
	for _, user := range users {
		there := map[string]bool{}
		for _, n := range w.nodes {
			for id := range n.conns {
				if id.User == user {
					there[id.Client] = true
				}
			}
		}
		for _, n := range w.nodes {
			if got, _ := n.table.UserNow(User{"chat", user}); got != len(there) {
				w.t.Fatalf("%s says that %s has %d devices; there are %v", n.name, user, got, there)
			}
			if _, told := n.table.reported[User{"chat", user}]; told != (len(there) > 0) {
				w.t.Fatalf("%s has told that %s is online: %v", n.name, user, told)
			}
		}
	}
}

// empty checks that the tables keep nothing of devices, users and rooms that are gone.
func (w *world) empty() {
	for _, n := range w.nodes {
		n.table.TakeActivity(true)
		t := n.table
		if len(t.devices)+len(t.users)+len(t.rooms)+len(t.reported)+len(t.toCommit)+len(t.lateOccupancy)+len(t.graceEnds.items)+len(t.rejoinEnds.items) > 0 {
			w.t.Fatalf("%s keeps %d devices, %d users, %d rooms, %d told, %d active", n.name, len(t.devices), len(t.users), len(t.rooms), len(t.reported), len(t.toCommit))
		}
		for name, o := range t.remotes {
			if len(o.rooms)+len(o.users) > 0 {
				w.t.Fatalf("%s keeps %v of %s", n.name, o, name)
			}
		}
	}
}
