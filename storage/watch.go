package storage

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage/command"
)

// Changes are the changes since a watcher's last Take, merged per room.
type Changes struct {
	Rooms      map[RoomKey]RoomChange
	Members    []MemberChange   // in log order
	Accepted   []MemberChange   // members who may have accepted their room; only Room and User are set
	Taken      []Taken          // in log order
	Marks      []MarkChange     // in log order
	Lists      []ListChange     // in log order
	Settings   []SettingsChange // in log order
	States     map[StateName]StateWriter
	Reacted    map[Reacted]struct{}
	Indexed    map[RoomKey]struct{} // rooms with changed or trimmed messages, whose index needs an update
	Users      map[UserKey]UserChange
	Relations  map[Related]struct{}
	Blocks     map[Related]struct{}   // those of Relations whose block began or ended
	Assigned   map[SessionID]struct{} // sessions with new messages of shared groups
	Lost       []SessionID            // sessions whose messages of plain topics a limit removes
	Groups     bool                   // a shared group needs a PlainDrain
	Outbox     bool                   // the outbox has waiting items
	Deletions  bool                   // the deletion of a user or of a large room has begun
	FollowedUp bool                   // FollowUps were applied
	Wills      bool                   // a will waits for its delay
	Secrets    bool
	Placed     bool         // the state of a namespace has changed, or its suspension
	Dropped    []string     // namespaces whose records were deleted
	Nodes      []NodeChange // in log order
	Reset      bool         // Swap replaced the store: everything read before may be wrong

	Stamped  []ListChange // members with a new stamp, and former members
	Revision Revision     // after the newest of the changes

	ThreadMarks []ThreadMarkChange // in log order

	AddedFiles   []command.FileKey // in log order
	DroppedFiles []command.FileKey // in log order
	FilesDue     bool              // a deletion has made files due

	// Only the function of WatchFor sees the rest.
	Migration   bool // the store needs another page of a migration
	Filling     bool // a child needs another page of its parent's users
	Disconnects []Disconnect
	BootEnded   bool // a node has restarted or is lost, which disconnects all its sessions
	Expiring    []Expiring
	Released    []RoomKey // their hold was lifted
	Uninvited   []UserKey // an invitation of theirs has ended

	TimeCorrected bool // A page of CorrectTime was applied.
	Retention     bool // A rule of retention or the settings of a node have changed, or can be stored from now on.
}

// MarkChange is the new read position of a member.
type MarkChange struct {
	Room RoomKey
	User string
	Mark Mark
	Read bool // Mark.Read has moved, and not only Mark.Delivered
}

// ListChange reports that a room in a user's own list is new, has gone, or has another role for the user. The store has
// the new list.
type ListChange struct {
	Room RoomKey
	User string
}

// UserChange reports that the record of a user changed. The store has the new one.
type UserChange struct {
	Ended   bool // connections of the user may have to be closed
	Renamed bool // the name, the avatar or the level changed
	Hiding  bool // the user began or ceased to hide their presence
	Rekeyed bool // a device has published, changed or lost its keys
	Deleted bool // the user was deleted; the name may have a new user already
}

// StateName identifies a state key that changed. The store has the new value.
type StateName struct {
	Room RoomKey
	Key  string
}

// StateWriter is the device whose publish set the newest value of a state key. It is empty if no MQTT client did.
type StateWriter struct{ User, Client string }

// Reacted identifies a message that has changed without an entry: its reactions in a large room, or its annotations.
type Reacted struct {
	Room RoomKey
	Seq  uint64

	IsAnnotated bool
}

// RoomChange reports what changed in a room. The store has the new state.
type RoomChange struct {
	Entries   bool // there are new entries
	Access    bool // settings or members changed that decide who may read
	Rewritten bool // earlier entries were rewritten
	Kind      bool // the kind changed, for example from public to private
	Settings  bool // any setting changed: name, kind, guests, number of members; also for a new or deleted room
	Described bool // an owner changed the settings: the members' lists of rooms show another name or kind
	Stamped   bool // the rows of all members may have changed
	Deleted   bool // the room was deleted; the name may have a new room already
}

// NodeChange reports that a boot of a node is up (again), or was lost.
type NodeChange struct {
	Node string
	Boot uint64
	Up   bool
}

// MemberChange is a change of one membership; Role "" = not a member any more. A join is reported twice: when the room
// has the member, and when the user's list has the room. It may be outdated when it is read; the room has the current
// state.
type MemberChange struct {
	Room  RoomKey
	User  string
	Role  Role
	Since uint64
}

// Taken reports the current owner of a session. Connections with a lower epoch must close. An epoch without Node means
// that the will of its connection was published, or that the session was removed.
type Taken struct {
	Session   SessionID
	Epoch     uint64
	Node      string
	Boot      uint64
	IsRemoved bool // the connection with Epoch must close too; a higher epoch belongs to a new session
}

func (c *Changes) addDraft(d *draft) {
	rc := RoomChange{Entries: len(d.entries) > 0, Access: d.accessChanged, Settings: d.settingsChanged, Rewritten: d.rewritten, Kind: d.kindChanged, Described: d.described}
	if rc.Stamped = d.isStamped; rc != (RoomChange{}) {
		c.addRoom(d.key, rc)
	}
}

func (c *Changes) addRoom(k RoomKey, rc RoomChange) {
	if c.Rooms == nil {
		c.Rooms = map[RoomKey]RoomChange{}
	}
	old := c.Rooms[k]
	c.Rooms[k] = RoomChange{
		Entries: old.Entries || rc.Entries, Access: old.Access || rc.Access, Settings: old.Settings || rc.Settings, Rewritten: old.Rewritten || rc.Rewritten,
		Kind: old.Kind || rc.Kind, Described: old.Described || rc.Described, Stamped: old.Stamped || rc.Stamped,
		Deleted: old.Deleted || rc.Deleted,
	}
}

// Related identifies two users whose relation changed: contacts or a block.
type Related struct{ NS, One, Two string }

func (c *Changes) related(ns, one, two string) {
	if c.Relations == nil {
		c.Relations = map[Related]struct{}{}
	}
	c.Relations[Related{strings.Clone(ns), strings.Clone(one), strings.Clone(two)}] = struct{}{}
}

func (c *Changes) blockChanged(ns, one, two string) {
	c.related(ns, one, two)
	if c.Blocks == nil {
		c.Blocks = map[Related]struct{}{}
	}
	c.Blocks[Related{strings.Clone(ns), strings.Clone(one), strings.Clone(two)}] = struct{}{}
}

func (c *Changes) list(k RoomKey, user string) {
	c.Lists = append(c.Lists, ListChange{Room: k, User: strings.Clone(user)})
}

func (c *Changes) state(k StateName, by StateWriter) {
	if c.States == nil {
		c.States = map[StateName]StateWriter{}
	}
	c.States[k] = by
}

func (c *Changes) user(k UserKey, u UserChange) {
	if c.Users == nil {
		c.Users = map[UserKey]UserChange{}
	}
	old := c.Users[k]
	c.Users[k] = UserChange{
		Ended: old.Ended || u.Ended, Renamed: old.Renamed || u.Renamed, Hiding: old.Hiding || u.Hiding,
		Rekeyed: old.Rekeyed || u.Rekeyed, Deleted: old.Deleted || u.Deleted,
	}
}

func (c *Changes) addReacted(k Reacted) {
	if c.Reacted == nil {
		c.Reacted = map[Reacted]struct{}{}
	}
	c.Reacted[k] = struct{}{}
}

func (c *Changes) indexed(k RoomKey) {
	if c.Indexed == nil {
		c.Indexed = map[RoomKey]struct{}{}
	}
	c.Indexed[k] = struct{}{}
}

func (c *Changes) assigned(id SessionID) {
	if c.Assigned == nil {
		c.Assigned = map[SessionID]struct{}{}
	}
	c.Assigned[id] = struct{}{}
}

func (c *Changes) add(n *Changes) {
	if c.Rooms == nil && len(n.Rooms) > 0 {
		c.Rooms = make(map[RoomKey]RoomChange, len(n.Rooms))
	}
	for k, rc := range n.Rooms {
		c.addRoom(k, rc)
	}
	c.Members = append(c.Members, n.Members...)
	c.Accepted = append(c.Accepted, n.Accepted...)
	c.Taken = append(c.Taken, n.Taken...)
	c.Marks = append(c.Marks, n.Marks...)
	c.ThreadMarks = append(c.ThreadMarks, n.ThreadMarks...)
	c.Lists = append(c.Lists, n.Lists...)
	c.Stamped, c.Revision = append(c.Stamped, n.Stamped...), n.Revision
	c.AddedFiles = append(c.AddedFiles, n.AddedFiles...)
	c.DroppedFiles = append(c.DroppedFiles, n.DroppedFiles...)
	c.FilesDue = c.FilesDue || n.FilesDue
	c.Settings = append(c.Settings, n.Settings...)
	for k, by := range n.States {
		c.state(k, by)
	}
	for k := range n.Reacted {
		c.addReacted(k)
	}
	for k := range n.Relations {
		c.related(k.NS, k.One, k.Two)
	}
	for k := range n.Blocks {
		c.blockChanged(k.NS, k.One, k.Two)
	}
	for k, u := range n.Users {
		c.user(k, u)
	}
	c.Deletions = c.Deletions || n.Deletions
	for k := range n.Indexed {
		c.indexed(k)
	}
	for id := range n.Assigned {
		c.assigned(id)
	}
	c.Lost = append(c.Lost, n.Lost...)
	c.Groups = c.Groups || n.Groups
	c.Outbox = c.Outbox || n.Outbox
	c.FollowedUp = c.FollowedUp || n.FollowedUp
	c.Wills = c.Wills || n.Wills
	c.Secrets = c.Secrets || n.Secrets
	c.Placed = c.Placed || n.Placed
	c.Dropped = append(c.Dropped, n.Dropped...)
	c.Nodes = append(c.Nodes, n.Nodes...)
	c.Reset = c.Reset || n.Reset
}

// Watcher collects changes for one reader. Changes are kept until the reader takes them, merged per room.
type Watcher struct {
	mu      sync.Mutex
	pending Changes
	wake    chan struct{}
	only    func(*Changes) bool // see WatchFor; nil for Watch
	ofRooms bool                // it collects only Rooms, Indexed, Dropped and Reset
	close   func()
}

type watchers struct {
	early atomic.Pointer[func(*Changes)] // see BeforeEntries

	mu  sync.Mutex
	all []*Watcher
}

// Watch returns a watcher for all changes from now on. The caller must close it.
func (s *Store) Watch() *Watcher { return s.WatchFor(nil) }

// WatchFor returns a watcher that collects nothing, and wakes only after a batch for which only returns true. Other
// batches then cost no switch of goroutines. Apply calls only, so it must not block. The caller must close the watcher.
func (s *Store) WatchFor(only func(*Changes) bool) *Watcher { return s.watch(&Watcher{only: only}) }

// BeforeEntries sets the function that Apply calls for each batch when reads show its users and placements, but not yet
// its entries. f must not block or read the store. It gets Users, Placed and Reset.
func (s *Store) BeforeEntries(f func(*Changes)) { s.watchers.early.Store(&f) }

func (ws *watchers) warn(c *Changes) {
	if f := ws.early.Load(); f != nil {
		(*f)(c)
	}
}

func (s *Store) watch(w *Watcher) *Watcher {
	w.wake = make(chan struct{}, 1)
	s.watchers.mu.Lock()
	defer s.watchers.mu.Unlock()
	s.watchers.all = append(s.watchers.all, w)
	w.close = func() {
		s.watchers.mu.Lock()
		defer s.watchers.mu.Unlock()
		s.watchers.all = slices.DeleteFunc(slices.Clone(s.watchers.all), func(o *Watcher) bool { return o == w })
	}
	return w
}

// Wake returns a channel that receives a value when there may be changes to take.
func (w *Watcher) Wake() <-chan struct{} { return w.wake }

// Take returns the changes since the last Take. The caller owns the result.
func (w *Watcher) Take() Changes {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.pending
	w.pending = Changes{}
	return c
}

// Close ends the watch.
func (w *Watcher) Close() { w.close() }

// add adds c to the pending changes of all watchers, without waking them.
func (ws *watchers) add(c *Changes) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for _, w := range ws.all {
		if w.only != nil {
			continue
		}
		w.mu.Lock()
		if w.ofRooms {
			w.pending.add(&Changes{Rooms: c.Rooms, Indexed: c.Indexed, Dropped: c.Dropped, Reset: c.Reset})
		} else {
			w.pending.add(c)
		}
		w.mu.Unlock()
	}
}

// wake wakes the watchers that c concerns.
func (ws *watchers) wake(c *Changes) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for _, w := range ws.all {
		if w.only != nil && !w.only(c) {
			continue
		}
		wakeup.Send(w.wake)
	}
}
