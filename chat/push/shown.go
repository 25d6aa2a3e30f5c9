package push

import (
	"sync"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxShown is the number of pushes that the leader remembers.
const maxShown = 100_000

// shownPush is the notification that the devices of a user show for a room or an inbox. It is immutable.
type shownPush struct {
	room  storage.RoomKey
	user  string
	seq   uint64
	by    uint64 // the entry that has caused the push: the message, or an edit that added a mention
	text  uint64 // version of the text; 0 = the notification shows none
	edits int    // how often the text was replaced
}

func (p *shownPush) userKey() storage.UserKey { return storage.UserKey{NS: p.room.NS, User: p.user} }

// shownPushes remembers the last pushes, and collects those that may be outdated. It is safe for concurrent use.
type shownPushes struct {
	mu     sync.Mutex
	limit  int
	byRoom map[storage.RoomKey]map[string]*shownPush
	counts map[storage.UserKey]int // of the pushes for messages
	ring   []*shownPush            // in the order of sending, from oldest on
	oldest int

	suspects map[*shownPush]struct{}
	edited   map[storage.RoomKey]struct{} // rooms whose messages have changed
}

func newShownPushes(limit int) *shownPushes {
	return &shownPushes{
		limit: limit, byRoom: map[storage.RoomKey]map[string]*shownPush{}, counts: map[storage.UserKey]int{},
		suspects: map[*shownPush]struct{}{}, edited: map[storage.RoomKey]struct{}{},
	}
}

// add remembers a push. It is checked once in any case, because its message may have changed during the request.
func (s *shownPushes) add(p *shownPush) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.byRoom[p.room][p.user]; old != nil {
		if old.by > p.by || *old == *p { // another device of the user has it
			return
		}
		s.removeLocked(old)
	}
	if len(s.ring) < s.limit {
		s.ring = append(s.ring, p)
	} else {
		s.removeLocked(s.ring[s.oldest])
		s.ring[s.oldest], s.oldest = p, (s.oldest+1)%s.limit
	}
	if s.byRoom[p.room] == nil {
		s.byRoom[p.room] = map[string]*shownPush{}
	}
	s.byRoom[p.room][p.user], s.suspects[p] = p, struct{}{}
	if p.room.IsRoom() {
		s.counts[p.userKey()]++
	}
}

// find returns the push that a user's devices show for a room, or nil.
func (s *shownPushes) find(k storage.RoomKey, user string) *shownPush {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byRoom[k][user]
}

// hasMessage reports whether the devices of a user show a message of any room.
func (s *shownPushes) hasMessage(k storage.UserKey) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.counts[k] > 0
}

// remove forgets a push. It returns false if a newer one has replaced it.
func (s *shownPushes) remove(p *shownPush) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.removeLocked(p)
}

func (s *shownPushes) removeLocked(p *shownPush) bool {
	users := s.byRoom[p.room]
	if users[p.user] != p {
		return false
	}
	delete(s.suspects, p)
	if delete(users, p.user); len(users) == 0 {
		delete(s.byRoom, p.room)
		delete(s.edited, p.room)
	}
	if k := p.userKey(); p.room.IsRoom() {
		if s.counts[k]--; s.counts[k] == 0 {
			delete(s.counts, k)
		}
	}
	return true
}

func (s *shownPushes) removeNamespaceLocked(ns string) {
	for _, p := range s.ring {
		if p.room.NS == ns {
			s.removeLocked(p)
		}
	}
}

// suspect queues the user's push of a room for the next correction, if there is one.
func (s *shownPushes) suspect(k storage.RoomKey, user string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.suspectLocked(k, user)
}

func (s *shownPushes) suspectLocked(k storage.RoomKey, user string) {
	if p := s.byRoom[k][user]; p != nil {
		s.suspects[p] = struct{}{}
	}
}

// observe notes the pushes that a batch concerns. Apply calls it, so it reads only memory.
func (s *shownPushes) observe(c *storage.Changes) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.byRoom) == 0 {
		return
	}
	for _, ns := range c.Dropped {
		s.removeNamespaceLocked(ns)
	}
	for i := range c.Marks {
		if m := &c.Marks[i]; m.Read {
			s.suspectLocked(m.Room, m.User)
		}
	}
	for _, m := range c.ThreadMarks {
		s.suspectLocked(m.Room, m.User)
	}
	for _, l := range c.Lists {
		s.suspectLocked(l.Room, l.User)
	}
	for _, u := range c.Uninvited {
		s.suspectLocked(command.InboxLog(u.NS, u.User), u.User)
	}
	for r := range c.Relations {
		s.suspectLocked(command.InboxLog(r.NS, r.One), r.One)
	}
	for k := range c.Indexed {
		s.noteEditLocked(k)
	}
	for k, change := range c.Rooms {
		if change.Rewritten {
			s.noteEditLocked(k)
		}
	}
}

func (s *shownPushes) noteEditLocked(k storage.RoomKey) {
	if s.byRoom[k] != nil {
		s.edited[k] = struct{}{}
	}
}

// take returns the pushes that may have become outdated since the last call.
func (s *shownPushes) take() (suspects []*shownPush) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k := range s.edited {
		for _, p := range s.byRoom[k] {
			s.suspects[p] = struct{}{}
		}
	}
	for p := range s.suspects {
		suspects = append(suspects, p)
	}
	clear(s.suspects)
	clear(s.edited)
	return suspects
}
