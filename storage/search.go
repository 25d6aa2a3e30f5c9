package storage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/search"
)

// Find is a search in one room.
type Find struct {
	Query *search.Query // nil = any text
	From  string        // sender; "" = any
	Low   uint64        // seq of the oldest entry to search
	High  uint64        // seq of the newest entry to search, 0 = the head
	Limit int

	// Work is the remaining budget, in entries read. Each call makes some progress even without a budget, so that a
	// search that is continued always ends.
	Work *int
}

// workRoom is the cost of opening a room, in entries read.
const workRoom = 4

// workBytes is the size of a message that costs as much as reading another entry.
const workBytes = 2 << 10

// Search returns matching messages as they were sent. See Store.search.
func (v View) Search(f Find, before uint64) (found []*Entry, next uint64, err error) {
	f.Low = max(f.Low, v.from)
	found, next, err = v.store.search(v.room, f, before)
	return slices.DeleteFunc(found, func(e *Entry) bool {
		end, failed := v.EndOf(e)
		err = cmp.Or(err, failed)
		return end.IsReplaced
	}), next, err
}

// search returns the newest messages of the room before a seq that match, newest first. It uses the newest edit of a
// message, and leaves out deleted and expired messages. next is the value of before for the next page; 0 = the whole
// room has been searched.
func (s *Store) search(k RoomKey, f Find, before uint64) (found []*Entry, next uint64, err error) {
	now := s.Now()
	err = s.snapshot(func(r pebble.Reader) error {
		x := &finder{Find: f, room: k, r: r, now: now}
		*f.Work -= workRoom
		if err := x.search(before); err != nil {
			return err
		}
		found, next = x.found, x.next
		return nil
	})
	return found, next, err
}

// finder searches a snapshot of a room: first the newest entries, which are not indexed yet, then the candidates of the
// index.
type finder struct {
	Find

	room  RoomKey
	r     pebble.Reader
	now   int64
	found []*Entry
	next  uint64
}

func (x *finder) search(before uint64) error {
	room, err := readRoom(x.r, x.room)
	if room == nil || err != nil {
		return err
	}
	h := &room.Head
	low, high := max(h.First, x.Low, 1), min(h.Seq, max(before, 1)-1)
	if x.High != 0 {
		high = min(high, x.High)
	}
	index, err := search.Open(x.r, x.room, room.MadePos)
	if err != nil {
		return err
	}
	if more, err := x.scan(max(low, index.Next()), high); !more || err != nil {
		return err
	}
	high = min(high, max(index.Next(), 1)-1)
	if high < low {
		return nil
	}
	next, err := index.Candidates(search.Filter{Query: x.Query, From: x.From, Low: low, High: high, Work: x.Work}, x.candidate)
	x.next = max(x.next, next)
	return err
}

// editsRead is the number of entries whose edits scan reads at once.
const editsRead = 256

// scan checks all entries from..to, newest first. more reports that the search continues below them.
func (x *finder) scan(from, to uint64) (more bool, err error) {
	if from > to {
		return true, nil
	}
	it, err := x.r.NewIter(&pebble.IterOptions{LowerBound: entryKey(x.room, from), UpperBound: entryKey(x.room, to+1)})
	if err != nil {
		return false, fmt.Errorf("read the store: %w", err)
	}
	defer func() { err = errors.Join(err, it.Error(), it.Close()) }()
	progress, known := false, to+1 // edits has the edits of all entries from known on
	var edits map[uint64]*Entry
	for ok := it.Last(); ok; ok = it.Prev() {
		seq := kv.LastNumber(it.Key())
		if progress && *x.Work <= 0 {
			x.next = seq + 1
			return false, nil
		}
		if seq < known {
			known = seq - min(seq, editsRead)
			if edits, err = readEdits(x.r, x.room, known, seq); err != nil {
				return false, err
			}
		}
		*x.Work--
		progress = true
		v, err := it.ValueAndErr()
		if err != nil {
			return false, fmt.Errorf("read the store: %w", err)
		}
		e, err := readEntry(seq, v)
		if err != nil {
			return false, fmt.Errorf("room %q: %w", x.room.Room, err)
		}
		if !x.check(e, edits[seq]) {
			return false, nil
		}
	}
	return true, nil
}

// candidate checks an entry that the index found. The entry may have been trimmed since then.
func (x *finder) candidate(seq uint64) (more bool, err error) {
	stored, err := kv.Get(x.r, entryKey(x.room, seq))
	if stored == nil || err != nil {
		return true, err
	}
	e, err := readEntry(seq, stored)
	if err != nil {
		return false, fmt.Errorf("room %q: %w", x.room.Room, err)
	}
	var edit *Entry
	fold, err := kv.Get(x.r, foldKey(x.room, seq))
	if err == nil && fold != nil {
		edit, err = newestEdit(x.r, x.room, seq, fold)
	}
	if err != nil {
		return false, err
	}
	return x.check(e, edit), nil
}

// check adds an entry to the result if it matches. more is false if the result is complete, or if a large message has
// used up the budget.
func (x *finder) check(e, edit *Entry) (more bool) {
	extraWork := searchedSize(e, edit) / workBytes
	*x.Work -= extraWork
	if x.matches(e, edit) {
		x.found = append(x.found, e)
		if len(x.found) >= x.Limit {
			x.next = e.Seq
			return false
		}
	}
	if extraWork > 0 && *x.Work <= 0 {
		x.next = e.Seq
		return false
	}
	return true
}

func (x *finder) matches(e, edit *Entry) bool {
	hasExpired := e.Expiry != 0 && e.Expiry <= x.now
	if hasExpired || (x.From != "" && e.User != x.From) || !isSearched(e) {
		return false
	}
	return x.Query == nil || x.Query.Match(searchedText(e, edit))
}
