package storage

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"strconv"
)

// View reads the entries of one room for one reader at one log time. Other packages read entries only through a view,
// so that this file alone decides what a reader gets. It has three forms:
//
//	                  members          Unedited         Record
//	edited message    the newest text  as sent          as sent
//	replaced message  ended            ended            as sent
//	expired message   ended            ended            ended, but as sent under a hold
//
// An ended entry is a stub in pages, which have no holes, and Get, Forward and Backward leave it out. The stub of a
// deleted message has not ended, because readers show it.
type View struct {
	store *Store
	room  RoomKey
	from  uint64 // first visible entry; 0 = no limit
	now   int64
	form  viewForm
}

type viewForm uint8

const (
	formMembers viewForm = iota
	formUnedited
	formRecord
)

// View returns what the members of a room see now.
func (s *Store) View(k RoomKey) View { return View{store: s, room: k, now: s.Now()} }

// ViewOf is View for a room that Room.From may have limited to the history of one reader.
func (s *Store) ViewOf(r *Room) View {
	v := s.View(r.Key)
	v.from = r.VisibleFrom
	return v
}

// Unedited returns the view for a caller that shows only messages, and applies their edits itself with EditOf. Its
// pages do not look up the messages of edits and reactions.
func (v View) Unedited() View {
	v.form = max(v.form, formUnedited) // The record is unedited too.
	return v
}

// Record returns the view of an admin's export. It is for readers that may get superseded text.
func (v View) Record() View {
	v.form = formRecord
	return v
}

// End says when an entry leaves a view.
type End struct {
	Expiry     int64 // log time; 0 = never
	IsReplaced bool  // a newer message has its collapse_key
}

// HasExpired reports whether the expiry has come at a log time.
func (e End) HasExpired(now int64) bool { return e.Expiry != 0 && e.Expiry <= now }

// EndOf returns the end of an entry. It reads the store for a collapse_key, and for edits and reactions.
func (v View) EndOf(e *Entry) (end End, err error) {
	end.Expiry = e.Expiry
	if e.Expiry == 0 && changesMessage(e.Type) && v.form != formUnedited { // Only level 3 stores their expiry.
		message, err := v.store.storedEntry(v.room, e.target())
		if err != nil {
			return end, err
		}
		if message != nil {
			end.Expiry = message.Expiry
		}
	}
	if v.form != formRecord {
		end.IsReplaced, err = v.store.isReplaced(v.room, e)
	} else if end.Expiry != 0 {
		var r *Room
		r, err = v.store.Room(v.room)
		if r != nil && r.IsOnHold() {
			end.Expiry = 0
		}
	}
	return end, err
}

// Shows reports whether an entry of one of the view's pages has not ended.
func (v View) Shows(e *Entry) (bool, error) {
	if e.Erased == 0 {
		return true, nil
	}
	end, err := v.EndOf(e)
	return err == nil && !end.IsReplaced && !end.HasExpired(v.now), err
}

// HidesChangesOf reports whether the reader must not learn of the pin or the reactions of a message, because it is
// hidden or has expired. After a failed read it is true.
func (v View) HidesChangesOf(seq uint64) bool {
	e, err := v.store.storedEntry(v.room, seq)
	if e == nil || seq < v.from {
		return err != nil || seq < v.from
	}
	end, err := v.EndOf(e)
	return err != nil || end.HasExpired(v.now)
}

// Page returns the entries from..to in order, up to the next hole. It returns at most limit entries and maxBytes of
// JSON, but always the first entry. That may be later than from, because trimmed and hidden entries are left out.
func (v View) Page(from, to uint64, limit, maxBytes int) ([]*Entry, error) {
	es, lastEdited, err := v.store.entries(v.room, max(from, v.from), to, limit, maxBytes)
	if err != nil {
		return nil, err
	}
	return v.shape(es, lastEdited, maxBytes)
}

// PageBefore is Page for the newest entries below a seq. It always returns the newest of them.
func (v View) PageBefore(before uint64, limit, maxBytes int) ([]*Entry, error) {
	es, err := v.store.entriesBefore(v.room, before, limit, maxBytes)
	if err != nil {
		return nil, err
	}
	es = slices.DeleteFunc(es, func(e *Entry) bool { return e.Seq < v.from })
	slices.Reverse(es) // maxBytes drops the oldest entries
	es, err = v.shape(es, anyEdited, maxBytes)
	slices.Reverse(es)
	return es, err
}

// shape brings stored entries into the form of the view.
func (v View) shape(es []*Entry, lastEdited uint64, maxBytes int) (_ []*Entry, err error) {
	if v.form == formMembers {
		if es, err = v.store.withoutSuperseded(v.room, es, lastEdited, maxBytes); err != nil {
			return nil, err
		}
	}
	for i, e := range es {
		end, err := v.EndOf(e)
		hasExpired := end.HasExpired(v.now)
		switch {
		case err != nil:
			return nil, err
		case hasExpired && changesMessage(e.Type):
			es[i] = e.stub(v.room, changeStubTail(e.Type, e.target()))
		case hasExpired: // It keeps the ttl, so that it has also expired after an import.
			ttl := strconv.AppendInt([]byte(`,"ttl":`), (e.Expiry-e.TS)/1000, 10)
			es[i] = e.stub(v.room, append(ttl, stubTail(e.Collapse)...))
		case end.IsReplaced && e.Erased == 0:
			es[i] = e.stub(v.room, stubTail(e.Collapse))
		default:
			es[i] = e.SeenFrom(v.room, v.from)
		}
	}
	return es, nil
}

// Stored returns one entry as a page has it, or nil if it is hidden or not stored.
func (v View) Stored(seq uint64) (*Entry, error) {
	es, err := v.Page(seq, seq, 1, 1)
	if len(es) == 0 {
		return nil, err
	}
	return es[0], nil
}

// Get is Stored, but returns nil for an entry that has ended.
func (v View) Get(seq uint64) (*Entry, error) {
	e, err := v.Stored(seq)
	if e == nil {
		return nil, err
	}
	if isShown, err := v.Shows(e); !isShown {
		return nil, err
	}
	return e, nil
}

// Message returns a message as it was sent, or nil if readers cannot see it or it was deleted. Package current applies
// its edits. A failed read also gives nil, and the store reports its damage itself.
func (v View) Message(seq uint64) *Entry {
	if e, _ := v.Unedited().Stored(seq); e != nil && e.Erased == 0 {
		return e
	}
	return nil
}

// AfterMessage returns the seq after the newest message up to an entry, or the room's first if that message is gone.
// Its reads grow only with the logarithm of the entries in between, such as joins.
func (v View) AfterMessage(h *Head, e *Entry) (seq uint64, err error) {
	var found *Entry
	sort.Search(int(h.Index(e.Seq+1)), func(i int) bool {
		at, failed := v.store.storedEntry(v.room, h.At(uint64(i)))
		if at == nil || at.N < e.N {
			err = cmp.Or(err, failed)
			return false
		}
		found = at
		return true
	})
	if found == nil || !found.Message() {
		return h.First, err
	}
	return found.Seq + 1, err
}

// Sizes of one read of Forward and Backward. A backward scan usually ends early, so its reads begin small.
const (
	firstChunk = 4
	scanChunk  = 256
	scanBytes  = 1 << 20
)

// Forward iterates over the entries from..to. An error is its last element.
func (v View) Forward(from, to uint64) iter.Seq2[*Entry, error] {
	return v.scan(func() ([]*Entry, error) {
		es, err := v.Page(from, to, scanChunk, scanBytes)
		if len(es) > 0 {
			from = es[len(es)-1].Seq + 1
		}
		return es, err
	})
}

// Backward iterates over the entries below a seq, newest first, and reads at most limit of them.
func (v View) Backward(before uint64, limit int) iter.Seq2[*Entry, error] {
	chunk := firstChunk
	return v.scan(func() ([]*Entry, error) {
		es, err := v.PageBefore(before, min(limit, chunk), scanBytes)
		if len(es) > 0 {
			before, limit, chunk = es[0].Seq, limit-len(es), min(2*chunk, scanChunk)
		}
		slices.Reverse(es)
		return es, err
	})
}

func (v View) scan(nextPage func() ([]*Entry, error)) iter.Seq2[*Entry, error] {
	return func(yield func(*Entry, error) bool) {
		es, err := nextPage()
		for ; len(es) > 0; es, err = nextPage() {
			for _, e := range es {
				if isShown, err := v.Shows(e); (isShown || err != nil) && (!yield(e, err) || err != nil) {
					return
				}
			}
		}
		if err != nil {
			yield(nil, err)
		}
	}
}

// FeedEntry returns the entry of an item of the feed as the record has it, or nil if it is no longer stored.
func (s *Store) FeedEntry(it *FeedItem) (*Entry, error) {
	return s.View(it.Room).Record().Stored(it.Seq)
}
