package calls

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/madang-chat/madang/internal/priority"
	"github.com/madang-chat/madang/storage"
)

// fetched is how many messages of a room are searched at once while rooms are merged.
const fetched = 4

// candidate is a room in a merged search. Its newest remaining match, if there is one, has a position of at most bound.
type candidate struct {
	priority.Place
	room   *storage.Room
	bound  uint64
	before uint64           // entries below this seq are still to be searched; 0 = none
	found  []*storage.Entry // newest first; bound is the position of the first
}

// Before puts the highest bound first.
func (x *candidate) Before(other *candidate) bool { return x.bound > other.bound }

// seqLimit returns the seq below which the entries of a room have positions below pos; 0 = no entry is that old.
func (s *searcher) seqLimit(room *storage.Room, pos uint64) (uint64, error) {
	if pos == 0 || room.Head.Pos < pos {
		return room.Head.Seq + 1, nil
	}
	seq, err := s.c.cfg.Store.SeqAfter(room.Key, pos-1)
	if seq <= room.Head.First {
		return 0, err
	}
	return seq, err
}

// mergeRooms fills the page with the newest messages of all rooms whose position is below at.Pos.
func (s *searcher) mergeRooms(rooms []*storage.Room, at searchPosition) error {
	var h priority.Queue[*candidate]
	for _, r := range rooms {
		bound := r.Head.Pos
		if at.Pos != 0 {
			bound = min(bound, at.Pos-1)
		}
		if r.Head.Kept() > 0 && bound > 0 {
			h.Add(&candidate{room: r, bound: bound})
		}
	}
	reached := at.Pos // matches at or above it are on this page or an earlier one
	for len(h) > 0 {
		x := h[0]
		switch {
		case len(x.found) > 0:
			if s.full() {
				s.continueAt(searchPosition{Pos: reached})
				return nil
			}
			fits, err := s.add(x.room, x.found[0])
			if err != nil {
				return err
			}
			if !fits {
				s.continueAt(searchPosition{Pos: reached})
				return nil
			}
			reached, x.bound, x.found = x.bound, x.bound-1, x.found[1:]
		case *s.find.Work <= 0 && len(s.page.Messages) > 0:
			s.continueAt(searchPosition{Pos: reached})
			return nil
		case *s.find.Work <= 0: // the work limit is too low to find the newest match
			s.continueAt(searchPosition{Pos: reached, Each: true})
			return nil
		default:
			if err := s.fetch(x, at.Pos); err != nil {
				return err
			}
		}
		switch {
		case len(x.found) > 0:
			x.bound = x.found[0].Pos
			h.Fix(x)
		case x.before == 0:
			h.Remove(x)
		default:
			h.Fix(x)
		}
	}
	return nil
}

// fetch searches for the next messages of a room.
func (s *searcher) fetch(x *candidate, pos uint64) (err error) {
	if x.before == 0 { // first search in this room
		if x.before, err = s.seqLimit(x.room, pos); err != nil || x.before == 0 {
			return err
		}
	}
	f, empty, err := s.within(x.room, fetched)
	if empty || err != nil {
		x.before = 0
		return err
	}
	x.found, x.before, err = s.c.cfg.Store.ViewOf(x.room).Search(f, x.before)
	return err
}

// oneByOne fills the page from one room after the other, beginning with at.Room.
func (s *searcher) oneByOne(rooms []*storage.Room, at searchPosition) error {
	type item struct {
		pos  uint64
		form json.RawMessage
	}
	var items []item
	defer func() {
		slices.SortFunc(items, func(a, b item) int { return cmp.Compare(b.pos, a.pos) })
		s.page.Messages = s.page.Messages[:0]
		for _, it := range items {
			s.page.Messages = append(s.page.Messages, it.form)
		}
	}()
	for _, r := range rooms {
		if r.Key.Room < at.Room {
			continue
		}
		before := at.Seq
		if r.Key.Room != at.Room || before == 0 {
			var err error
			if before, err = s.seqLimit(r, at.Pos); err != nil {
				return err
			}
		}
		if s.full() || *s.find.Work <= 0 {
			s.continueAt(searchPosition{Pos: at.Pos, Room: r.Key.Room, Each: true})
			return nil
		}
		f, empty, err := s.within(r, s.limit-len(s.page.Messages))
		if err != nil {
			return err
		}
		if empty || before == 0 {
			continue
		}
		found, next, err := s.c.cfg.Store.ViewOf(r).Search(f, before)
		if err != nil {
			return err
		}
		for _, e := range found {
			fits, err := s.add(r, e)
			if err != nil {
				return err
			}
			if !fits {
				next = e.Seq + 1
				break
			}
			items = append(items, item{e.Pos, s.page.Messages[len(s.page.Messages)-1]})
		}
		if next != 0 {
			s.continueAt(searchPosition{Pos: at.Pos, Room: r.Key.Room, Seq: next, Each: true})
			return nil
		}
	}
	return nil
}
