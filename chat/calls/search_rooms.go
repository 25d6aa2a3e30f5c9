package calls

import (
	"cmp"

	"github.com/madang-chat/madang/internal/priority"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/search"
)

const (
	fetched     = 4    // matches of a room that are searched at once while rooms are merged
	fundedRooms = 1000 // max rooms that add to a page's work
)

// mergeWork returns the work for a page over a number of rooms. No match can be returned before every room has been
// searched down to its time, which includes the entries that the room's index does not have yet.
func mergeWork(rooms int) int { return SearchWork + min(rooms, fundedRooms)*search.BlockEntries }

// searchOrder orders the entries of all rooms by their time. An imported entry has an old time and a new position.
// Within a room, TS and Pos never decrease.
type searchOrder struct {
	TS  int64  `json:"t,omitempty"`
	Pos uint64 `json:"p,omitempty"`
}

func (o searchOrder) isAfter(other searchOrder) bool {
	return cmp.Or(cmp.Compare(o.TS, other.TS), cmp.Compare(o.Pos, other.Pos)) > 0
}

// candidate is a room in a merged search.
type candidate struct {
	priority.Place
	room   *storage.Room
	bound  searchOrder      // no remaining match is after it
	before uint64           // entries below this seq are still to be searched; 0 = none, or not begun
	found  []*storage.Entry // newest first
}

// Before puts the latest bound first.
func (x *candidate) Before(other *candidate) bool { return x.bound.isAfter(other.bound) }

// mergeRooms fills the page with the newest matches of all rooms that are not after from. It always searches the room
// with the latest bound, so the search can stop at any step and continue at that bound. It exceeds its work only until
// the bound has moved, which takes at most one step for each room.
func (s *searcher) mergeRooms(rooms []*storage.Room, from searchOrder, work int) error {
	var queue priority.Queue[*candidate]
	isFirstPage := from == searchOrder{}
	for _, r := range rooms {
		bound := searchOrder{r.Head.TS, r.Head.Pos}
		if !isFirstPage && bound.isAfter(from) {
			bound = from
		}
		if r.Head.Kept() > 0 {
			queue.Add(&candidate{room: r, bound: bound})
		}
	}
	share := max(work/(2*len(queue)+1), 1) // so that one long room cannot use the work of all
	for len(queue) > 0 {
		x := queue[0]
		goesOn, err := true, error(nil)
		switch {
		case len(x.found) > 0 && s.full(), len(x.found) == 0 && work <= 0 && x.bound != from:
			goesOn = false
		case len(x.found) > 0:
			goesOn, err = s.add(x.room, x.found[0])
			x.found = x.found[1:]
		default:
			*s.find.Work = share
			err = s.fetch(x)
			work -= share - *s.find.Work
		}
		if err != nil {
			return err
		}
		if !goesOn {
			s.continueAt(searchPosition{searchOrder: x.bound})
			return nil
		}
		if err := s.advance(&queue, x); err != nil {
			return err
		}
	}
	return nil
}

// advance sets the bound of a room to its next match or its next entry to search. It removes a room that has neither.
func (s *searcher) advance(queue *priority.Queue[*candidate], x *candidate) (err error) {
	next := x.found
	if len(next) == 0 && x.before > 0 {
		next, err = s.c.cfg.Store.ViewOf(x.room).PageBefore(x.before, 1, 1)
	}
	if len(next) == 0 {
		queue.Remove(x)
		return err
	}
	x.bound = searchOrder{next[0].TS, next[0].Pos}
	queue.Fix(x)
	return err
}

// fetch searches for the next matches of a room.
func (s *searcher) fetch(x *candidate) (err error) {
	if x.before == 0 {
		if x.before, err = s.firstAfter(x.room, x.bound); err != nil {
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

// firstAfter returns the seq of the first entry of a room that is after bound, or that of its next entry.
func (s *searcher) firstAfter(room *storage.Room, bound searchOrder) (uint64, error) {
	store, head := s.c.cfg.Store, &room.Head
	if !(searchOrder{head.TS, head.Pos}).isAfter(bound) {
		return head.Seq + 1, nil
	}
	sameTime, sameErr := store.SeqSince(room.Key, head, bound.TS)
	laterTime, laterErr := store.SeqSince(room.Key, head, bound.TS+1)
	if err := cmp.Or(sameErr, laterErr); err != nil || sameTime == laterTime {
		return laterTime, err
	}
	laterPos, err := store.SeqAfter(room.Key, bound.Pos)
	return min(max(laterPos, sameTime), laterTime), err
}
