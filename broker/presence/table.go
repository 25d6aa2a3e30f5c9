package presence

import (
	"hash/fnv"
	"sync"
	"sync/atomic"

	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/storage"
)

// User names a user.
type User struct{ NS, User string }

// Times of a Table, in ms.
const (
	rejoinTime  = 2_000  // how long a device that has reconnected keeps its old rooms; it enters them again in that time
	activeEvery = 60_000 // shortest time between two commits of a user's activity
)

// Table holds what one node knows of the users who are online. It is safe for concurrent use. Its unexported methods
// need mu.
type Table struct {
	node     string
	boot     uint64
	grace    int64
	pageSize int // approximate size of a page in bytes

	mu      sync.Mutex
	now     int64 // ms, monotonic: the time of the last Advance
	devices map[storage.SessionID]*Device
	users   map[User]*localUser
	rooms   map[storage.RoomKey]*localRoom
	remotes map[string]*remote   // by node: its table, as it has sent it
	nodes   map[string]nodeState // by node: its state in the log
	peers   map[string]*peer     // by node: the state of sending to it

	graceEnds, rejoinEnds queue[*Device] // devices, by the time at which they leave their kept rooms

	changedRooms  map[storage.RoomKey]struct{} // may have changed since the last Advance
	changedUsers  map[User]struct{}
	reported      map[User]int      // number of devices of each online user, as Advance last returned it
	recheck       map[User]struct{} // users for whom UserNow returned another number since then
	offline       map[User]offlineUser
	offlineEnds   queue[User]       // the keys of offline, by time
	resumedAt     map[string]int64  // by namespace, see ForgetNamespace
	renamed       map[User]struct{} // users with another name, avatar or level
	restated      map[User]struct{} // users whom the next Advance returns as renamed, without a change in their rooms
	renamedSent   int64             // when Advance last returned them
	watched       map[storage.RoomKey]*watchedRoom
	lateOccupancy map[storage.RoomKey]struct{} // rooms whose new occupancy waits until occupancyEvery has passed

	toCommit map[User]*localUser // users whose activity is to be committed
	waiting  queue[*localUser]   // users whose last activity waits until activeEvery has passed
}

// offlineUser says when a user who is offline was last active. It is kept until the log is certain to have it.
type offlineUser struct{ active, until int64 }

// Device is one device of a user on this node: it has a connection, or is in the grace period after one.
type Device struct {
	id     storage.SessionID
	hash   uint64
	user   *localUser
	active atomic.Int64 // ms since the epoch; never decreases

	connected   bool
	interrupted bool              // its connection is ending: the rooms that it leaves now are kept
	keptRooms   []storage.RoomKey // the rooms it was in when its connection was interrupted
	keptUntil   int64             // when it leaves keptRooms; 0 = no time is set
}

// localUser is a user with devices on this node, or a user whose last activity is not in the log yet.
type localUser struct {
	key       User
	guest     bool
	devices   small.Set[*Device]
	active    int64        // newest activity of devices that are gone
	committed atomic.Int64 // newest activity that the log has, or is about to get
	waits     bool         // is in Table.waiting
}

// New returns the table for one boot of a node. A device stays online for grace ms after its connection ended without a
// DISCONNECT.
func New(node string, boot uint64, grace int64) *Table {
	return &Table{
		node: node, boot: boot, grace: grace, pageSize: maxPage,
		devices: map[storage.SessionID]*Device{}, users: map[User]*localUser{}, rooms: map[storage.RoomKey]*localRoom{},
		remotes: map[string]*remote{}, nodes: map[string]nodeState{}, peers: map[string]*peer{},
		changedRooms: map[storage.RoomKey]struct{}{}, changedUsers: map[User]struct{}{},
		reported: map[User]int{}, recheck: map[User]struct{}{}, offline: map[User]offlineUser{},
		renamed: map[User]struct{}{}, renamedSent: -renamedEvery, watched: map[storage.RoomKey]*watchedRoom{}, lateOccupancy: map[storage.RoomKey]struct{}{},
		toCommit: map[User]*localUser{}, restated: map[User]struct{}{}, resumedAt: map[string]int64{},
	}
}

// hashOf identifies a device among those of its user. It is the same on every node.
func hashOf(client string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(client)) // a hash.Hash never fails
	return h.Sum64()
}

// Connect adds a connection of a device, which began at the given time (wall clock, ms).
func (t *Table) Connect(id storage.SessionID, guest bool, at int64) *Device {
	t.mu.Lock()
	defer t.mu.Unlock()
	d := t.devices[id]
	if d == nil {
		d = &Device{id: id, hash: hashOf(id.Client), user: t.localUser(User{id.NS, id.User}, guest)}
		t.devices[id] = d
		d.user.devices.Add(d)
		t.userChanged(d.user)
	}
	d.connected, d.interrupted = true, false
	d.active.Store(at)
	if len(d.keptRooms) > 0 {
		t.expireAt(d, t.now+rejoinTime)
	} else {
		d.keptUntil = 0
	}
	t.queueActivity(d, at)
	return d
}

// localUser returns a user, and adds it if it is new.
func (t *Table) localUser(k User, guest bool) *localUser {
	u := t.users[k]
	if u == nil {
		u = &localUser{key: k, guest: guest}
		t.users[k] = u
	}
	return u
}

// RecordActivity records that the client was active at the given time (wall clock, ms).
func (t *Table) RecordActivity(d *Device, at int64) {
	d.active.Store(at)
	if at-d.user.committed.Load() < activeEvery || d.user.guest {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.queueActivity(d, at)
}

// queueActivity queues the user's activity for the log, unless the log got one less than activeEvery ago.
func (t *Table) queueActivity(d *Device, at int64) {
	u := d.user
	if !u.guest && at-u.committed.Load() >= activeEvery {
		u.committed.Store(at)
		t.toCommit[u.key] = u
	}
}

// DevicesOf returns the devices of a user on this node, including those in their grace period.
func (t *Table) DevicesOf(k User) (out []storage.SessionID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if u := t.users[k]; u != nil {
		for d := range u.devices.All() {
			out = append(out, d.id)
		}
	}
	return out
}

// Interrupt records that the connection of a device is ending without a DISCONNECT. The device stays present in the
// rooms that it leaves from now on.
func (t *Table) Interrupt(d *Device) {
	t.mu.Lock()
	defer t.mu.Unlock()
	d.interrupted = true
}

// Ending says how a connection ended.
type Ending byte

// Ways in which a connection can end.
const (
	Closed      Ending = iota // with a DISCONNECT, or ended by the node for good: there is no grace period
	Interrupted               // without a DISCONNECT: the device may come back
	TakenOver                 // another connection of the device took over, here or on another node
)

// End removes the connection of a device. The client was last active at the given time (wall clock, ms).
// Call Leave for all its rooms before.
func (t *Table) End(d *Device, how Ending, at int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	d.connected, d.interrupted = false, false
	d.active.Store(max(d.active.Load(), at))
	switch {
	case how == Closed || d.user.guest || t.grace <= 0 && how == Interrupted:
		t.expire(d)
	case how == TakenOver:
		t.expireAt(d, t.now+rejoinTime)
	default:
		t.expireAt(d, t.now+t.grace)
	}
}

// ConnectedElsewhere records that a device has a connection on another node. If the device is in its grace period here,
// that period ends soon.
func (t *Table) ConnectedElsewhere(id storage.SessionID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if d := t.devices[id]; d != nil && !d.connected {
		t.expireAt(d, t.now+rejoinTime)
	}
}

// expireAt sets the time at which a device leaves its kept rooms.
func (t *Table) expireAt(d *Device, at int64) {
	d.keptUntil = max(at, 1)
	if at <= t.now+rejoinTime {
		t.rejoinEnds.add(d, d.keptUntil)
	} else {
		t.graceEnds.add(d, d.keptUntil)
	}
}

// expire takes a device out of its kept rooms, and deletes the device if it has no connection.
func (t *Table) expire(d *Device) {
	for _, k := range d.keptRooms {
		t.leave(d, k, kept)
	}
	d.keptRooms, d.keptUntil = nil, 0
	if d.connected {
		return
	}
	u := d.user
	delete(t.devices, d.id)
	u.devices.Delete(d)
	u.active = max(u.active, d.active.Load())
	t.userChanged(u)
	if u.devices.Len() > 0 {
		return
	}
	if u.guest {
		delete(t.users, u.key)
		return
	}
	t.keepOffline(u.key, u.active)
	t.commitLast(u)
}

// keepOffline keeps the time of a user's last activity until the log is certain to have it.
func (t *Table) keepOffline(k User, active int64) {
	if resumedAt := t.resumedAt[k.NS]; resumedAt > 0 && active <= resumedAt {
		return
	}
	l := offlineUser{max(active, t.offline[k].active), t.now + 3*activeEvery}
	t.offline[k] = l
	t.offlineEnds.add(k, l.until)
}

// Enter records that the connection of a device reads a room.
func (t *Table) Enter(d *Device, k storage.RoomKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.rooms[k]
	if r == nil {
		r = &localRoom{}
		t.rooms[k] = r
	}
	was := r.devices.Get(d)
	r.devices.Put(d, was|reads)
	if was != 0 {
		return
	}
	r.countUser(d, 1)
	t.roomChanged(k)
	if r.devices.Len() == 1 {
		r.sendsNames = t.startsNames(k, r)
	}
}

// Leave records that the connection of a device no longer reads a room.
func (t *Table) Leave(d *Device, k storage.RoomKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.rooms[k]
	switch {
	case r == nil:
	case d.interrupted && !d.user.guest:
		if was := r.devices.Get(d); was&kept == 0 {
			d.keptRooms = append(d.keptRooms, k)
		}
		r.devices.Put(d, kept)
	default:
		t.leave(d, k, reads|kept)
	}
}

// leave removes reasons why a device is in a room. Without any reason left, the device leaves the room.
func (t *Table) leave(d *Device, k storage.RoomKey, why reason) {
	r := t.rooms[k]
	if r == nil || r.devices.Get(d) == 0 {
		return
	}
	if left := r.devices.Get(d) &^ why; left != 0 {
		r.devices.Put(d, left)
		return
	}
	r.devices.Delete(d)
	r.countUser(d, -1)
	t.roomChanged(k)
	if r.devices.Len() == 0 {
		delete(t.rooms, k)
	}
}

// roomChanged records that this node's part of a room has changed, and queues it for the other nodes.
func (t *Table) roomChanged(k storage.RoomKey) {
	t.changedRooms[k] = struct{}{}
	t.queueForPeers(item{room: true, ns: k.NS, name: k.Room})
}

// userChanged records that this node's part of a user has changed, and queues it for the other nodes.
func (t *Table) userChanged(u *localUser) {
	if u.guest {
		return
	}
	t.changedUsers[u.key] = struct{}{}
	t.queueForPeers(item{ns: u.key.NS, name: u.key.User})
}

// queue holds items that wait for a time. Items must be added in the order of their times. An item may be in the queue
// more than once. The caller then compares at with the time that the item waits for now, and ignores other times.
type queue[T any] struct{ items []timed[T] }

type timed[T any] struct {
	v  T
	at int64 // ms
}

func (q *queue[T]) add(v T, at int64) { q.items = append(q.items, timed[T]{v, at}) }

// takeDue removes the items whose time has come and calls f with each.
func (q *queue[T]) takeDue(now int64, f func(v T, at int64)) {
	n := 0
	for ; n < len(q.items) && q.items[n].at <= now; n++ {
		f(q.items[n].v, q.items[n].at)
	}
	clear(q.items[:n])
	if q.items = q.items[n:]; len(q.items) == 0 {
		q.items = nil
	}
}
