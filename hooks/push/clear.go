package push

import (
	"context"
	"sync"

	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/storage"
)

// maxShown is the number of pushes that the leader remembers.
const maxShown = 100_000

// shownPush is the notification that the phones of a user show for a room. It is immutable.
type shownPush struct {
	room storage.RoomKey
	user string
	seq  uint64
}

// shownPushes remembers the last pushes, and collects those that may have been read or deleted. It is safe for concurrent
// use.
type shownPushes struct {
	mu     sync.Mutex
	limit  int
	byRoom map[storage.RoomKey]map[string]*shownPush
	ring   []*shownPush // in the order of sending, from oldest on
	oldest int

	marked map[*shownPush]struct{}      // their users' marks have moved
	edited map[storage.RoomKey]struct{} // rooms whose messages have changed
}

func newShownPushes(limit int) *shownPushes {
	return &shownPushes{
		limit: limit, byRoom: map[storage.RoomKey]map[string]*shownPush{},
		marked: map[*shownPush]struct{}{}, edited: map[storage.RoomKey]struct{}{},
	}
}

// add remembers a push. It is checked once in any case, because its message may have been read during the request.
func (s *shownPushes) add(k storage.RoomKey, user string, seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.byRoom[k][user]; old != nil {
		if old.seq >= seq { // another phone of the user has it
			return
		}
		delete(s.marked, old)
	}
	p := &shownPush{room: k, user: user, seq: seq}
	if len(s.ring) < s.limit {
		s.ring = append(s.ring, p)
	} else {
		s.removeLocked(s.ring[s.oldest])
		s.ring[s.oldest], s.oldest = p, (s.oldest+1)%s.limit
	}
	if s.byRoom[k] == nil {
		s.byRoom[k] = map[string]*shownPush{}
	}
	s.byRoom[k][user], s.marked[p] = p, struct{}{}
}

func (s *shownPushes) has(k storage.RoomKey, user string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byRoom[k][user] != nil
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
	delete(s.marked, p)
	if delete(users, p.user); len(users) == 0 {
		delete(s.byRoom, p.room)
		delete(s.edited, p.room)
	}
	return true
}

// observe notes the pushes that a batch concerns. Apply calls it, so it reads only memory.
func (s *shownPushes) observe(c *storage.Changes) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.byRoom) == 0 {
		return
	}
	for i := range c.Marks {
		m := &c.Marks[i]
		if p := s.byRoom[m.Room][m.User]; p != nil && m.Mark.Read >= p.seq {
			s.marked[p] = struct{}{}
		}
	}
	for _, m := range c.ThreadMarks {
		if p := s.byRoom[m.Room][m.User]; p != nil {
			s.marked[p] = struct{}{}
		}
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

// take returns the pushes that may have been read, and those whose message may have gone, since the last call.
func (s *shownPushes) take() (marked, edited []*shownPush) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for p := range s.marked {
		marked = append(marked, p)
	}
	for k := range s.edited {
		for _, p := range s.byRoom[k] {
			edited = append(edited, p)
		}
	}
	clear(s.marked)
	clear(s.edited)
	return marked, edited
}

// startClearing starts the search for notifications to remove, unless the last one still runs.
func (t *term) startClearing(ctx context.Context) {
	if t.isClearing {
		return
	}
	marked, edited := t.shown.take()
	if t.isClearing = len(marked)+len(edited) > 0; t.isClearing {
		t.working.Go(func() {
			t.clearPushes(ctx, t.findEnded(marked, edited))
			deliver(ctx, t.clearEnds, struct{}{})
		})
	}
}

// findEnded returns the pushes whose message was read, or can no longer be read.
func (t *term) findEnded(marked, edited []*shownPush) (ended []*shownPush) {
	known := map[shownPush]*message{} // by room and seq; nil = the message has gone
	messageOf := func(p *shownPush) *message {
		id := shownPush{room: p.room, seq: p.seq}
		m, ok := known[id]
		if !ok {
			if e := feed.ReadableMessage(t.cfg.Store, p.room, p.seq); e != nil {
				m = &message{thread: numberIn(e.JSON, "thread")}
			}
			known[id] = m
		}
		return m
	}
	for _, p := range marked {
		if m := messageOf(p); m == nil || t.readUpTo(p.room, p.user, m.thread) >= p.seq {
			ended = append(ended, p)
		}
	}
	for _, p := range edited {
		if messageOf(p) == nil {
			ended = append(ended, p)
		}
	}
	return ended
}

// clearPushes passes a job to the loop for each phone that may show one of the pushes.
func (t *term) clearPushes(ctx context.Context, ended []*shownPush) {
	var drafts []draft
	for _, p := range ended {
		if t.shown.remove(p) {
			drafts = t.appendDrafts(drafts, p.room, p.user, job{seq: p.seq, rank: rankClear, due: t.now()})
		}
		var ok bool
		if drafts, ok = t.passDrafts(ctx, nil, drafts, draftsAtOnce); !ok {
			return
		}
	}
	t.passDrafts(ctx, nil, drafts, 1)
}
