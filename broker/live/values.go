// Package live has what the clients of a room send each other without storing it.
//
//	Values  the newest live value of each user, such as typing
//	Cheers  counts of cheers, such as hearts
//
// Both are sent to other nodes on the peer link (message.go).
package live

import (
	"cmp"
	"iter"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/storage"
)

// Key identifies a live value.
type Key struct {
	Room       storage.RoomKey
	Name, User string
}

// slot identifies a live value within its room.
type slot struct{ name, user string }

func (k *Key) slot() slot { return slot{k.Name, k.User} }

func (k *Key) writer() storage.UserKey { return storage.UserKey{NS: k.Room.NS, User: k.User} }

// Value is a live value. Its times, like all times of this package, are in ms of the broker's clock.
type Value struct {
	Payload []byte // empty = the value has ended
	Until   int64
	Own     bool // of a client of this node
}

// Values has the newest live value for each room, name and user, for new subscribers. Live values are never in the log.
// They end with their time to live, with their writer, or with the process. Values of other nodes are included while
// this node has readers of their room. It is safe for concurrent use.
type Values struct {
	mu     sync.Mutex
	rooms  map[storage.RoomKey]*small.Map[slot, Value]
	bytes  int                     // of the payloads
	counts map[storage.UserKey]int // number of values by writer

	leaving      []Leaving // in order of due
	leavingCount int       // values in leaving
}

// PerUser limits the values that are kept for one user. Further ones are still sent to current readers.
const PerUser = 256

const (
	maxBytes   = 64 << 20 // of all payloads; further values are still sent to current readers
	maxLeaving = 100_000  // values of interrupted connections; further ones are ended at once
)

// NewValues makes an empty table.
func NewValues() *Values {
	return &Values{rooms: map[storage.RoomKey]*small.Map[slot, Value]{}, counts: map[storage.UserKey]int{}}
}

// Put replaces a value. An empty payload removes it.
func (v *Values) Put(k Key, val Value) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.deleteLocked(k)
	writer := k.writer()
	if len(val.Payload) == 0 || v.counts[writer] >= PerUser || v.bytes+len(val.Payload) > maxBytes {
		return
	}
	if v.rooms[k.Room] == nil {
		v.rooms[k.Room] = new(small.Map[slot, Value])
	}
	v.rooms[k.Room].Put(k.slot(), val)
	v.counts[writer]++
	v.bytes += len(val.Payload)
}

// Delete removes a value and reports whether it was there.
func (v *Values) Delete(k Key) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.deleteLocked(k)
}

func (v *Values) deleteLocked(k Key) bool {
	room := v.rooms[k.Room]
	if room == nil || !room.Has(k.slot()) {
		return false
	}
	val := room.Get(k.slot())
	if room.Delete(k.slot()); room.Len() == 0 {
		delete(v.rooms, k.Room)
	}
	writer := k.writer()
	if v.counts[writer]--; v.counts[writer] == 0 {
		delete(v.counts, writer)
	}
	v.bytes -= len(val.Payload)
	return true
}

// ForgetNamespace removes the values of a deleted namespace. Their ends are not published, since these name the users.
func (v *Values) ForgetNamespace(ns string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for room := range v.rooms {
		if room.NS != ns {
			continue
		}
		for k := range v.inLocked(room) {
			v.deleteLocked(k)
		}
	}
	v.leaving = slices.DeleteFunc(v.leaving, func(l Leaving) bool { return l.User.NS == ns })
	v.leavingCount = 0
	for _, l := range v.leaving {
		v.leavingCount += len(l.Keys)
	}
}

// ForgetAll removes all values. Typing stays for its few seconds, since readers need its end.
func (v *Values) ForgetAll() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for room := range v.rooms {
		for k := range v.inLocked(room) {
			if k.Name != Typing {
				v.deleteLocked(k)
			}
		}
	}
}

// ForgetRoom removes the values of a deleted room.
func (v *Values) ForgetRoom(room storage.RoomKey) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for k := range v.inLocked(room) {
		v.deleteLocked(k)
	}
}

// ForgetUser removes the values of a deleted user. Typing stays for its few seconds, since readers need its end.
func (v *Values) ForgetUser(user storage.UserKey) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.counts[user] == 0 {
		return
	}
	for room := range v.rooms {
		for k := range v.inLocked(room) {
			if k.writer() == user && k.Name != Typing {
				v.deleteLocked(k)
			}
		}
	}
}

// Get returns a value. For an unknown key the value has no payload.
func (v *Values) Get(k Key) Value {
	v.mu.Lock()
	defer v.mu.Unlock()
	if room := v.rooms[k.Room]; room != nil {
		return room.Get(k.slot())
	}
	return Value{}
}

// inLocked returns the values of a room. The loop may delete its current one.
func (v *Values) inLocked(room storage.RoomKey) iter.Seq2[Key, Value] {
	return func(yield func(Key, Value) bool) {
		values := v.rooms[room]
		if values == nil {
			return
		}
		for s, val := range values.All() {
			if !yield(Key{room, s.name, s.user}, val) {
				return
			}
		}
	}
}

// Typing is the name of the live values whose end is published when their time to live has passed. Other values stay
// valid for the readers who have them.
const Typing = "typing"

// lateEnd is how long after its time to live a typing value of another node is ended here. Usually that node has
// published its end by then. It has not if it was lost.
const lateEnd = 3 * time.Second

// Ended is a typing value whose time to live has passed.
type Ended struct {
	Key
	Own bool // of a client of this node
}

// Expire removes the values whose time to live has passed. It returns those whose end must be published.
func (v *Values) Expire(now int64) (ended []Ended) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for room := range v.rooms {
		for k, val := range v.inLocked(room) {
			until := val.Until
			if k.Name == Typing && !val.Own {
				until += lateEnd.Milliseconds()
			}
			if until > now {
				continue
			}
			v.deleteLocked(k)
			if k.Name == Typing {
				ended = append(ended, Ended{k, val.Own})
			}
		}
	}
	return ended
}

// In returns the values of a room, sorted by name and user.
func (v *Values) In(room storage.RoomKey, now int64) []publish.Live {
	v.mu.Lock()
	defer v.mu.Unlock()
	var out []publish.Live
	for k, val := range v.inLocked(room) {
		if val.Until > now {
			out = append(out, publish.Live{Room: room, Name: k.Name, User: k.User, Payload: val.Payload})
		}
	}
	slices.SortFunc(out, func(a, b publish.Live) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.User, b.User))
	})
	return out
}

// EachLocal calls f with each value of a room that a client of this node wrote. f must not block.
func (v *Values) EachLocal(room storage.RoomKey, now int64, f func(Key, Value)) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for k, val := range v.inLocked(room) {
		if val.Own && val.Until > now {
			f(k, val)
		}
	}
}

// Leaving has the live values of an interrupted connection. They end when its user goes offline, which is at the end of
// the presence grace: a rider in a tunnel stays on the map.
type Leaving struct {
	User storage.UserKey
	Keys []Key
	due  int64 // when to end them, unless the user has a connection then
}

// leavingSlack is added to the grace, because presence is checked only once a second.
const leavingSlack = 2 * time.Second

// Leave schedules values to end after grace. It returns false when the caller must end them now.
func (v *Values) Leave(l Leaving, now int64, grace time.Duration) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	if grace <= 0 || v.leavingCount+len(l.Keys) > maxLeaving {
		return false
	}
	l.due = now + (grace + leavingSlack).Milliseconds()
	v.leaving = append(v.leaving, l)
	v.leavingCount += len(l.Keys)
	return true
}

// TakeDueLeaves removes and returns the entries of Leave that are due.
func (v *Values) TakeDueLeaves(now int64) []Leaving {
	v.mu.Lock()
	defer v.mu.Unlock()
	n := 0
	for n < len(v.leaving) && v.leaving[n].due <= now {
		v.leavingCount -= len(v.leaving[n].Keys)
		n++
	}
	left := v.leaving[:n:n]
	if v.leaving = v.leaving[n:]; len(v.leaving) == 0 {
		v.leaving = nil
	}
	return left
}
