package storage

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/search"
)

// Indexer keeps the search index of a store up to date. A store has one Indexer, which one goroutine uses.
//
// Its work depends only on the content of the store, so it may stop at any time. If Apply changes a room during a step,
// the room is queued again, and the next step corrects the index.
type Indexer struct {
	s      *Store
	watch  *Watcher
	queue  deque[RoomKey]
	queued map[RoomKey]bool // rooms in queue
	// next has, for each room, the lowest seq at which it can have another block.
	next map[RoomKey]uint64
	scan []byte // key at which the scan for rooms continues; nil = all rooms were queued
	off  bool
	size uint64 // entries per block
}

// Indexer returns the store's indexer, which first checks every room. With off, it deletes the index instead, and the
// changes that Apply records for it.
func (s *Store) Indexer(off bool) *Indexer {
	return &Indexer{
		s: s, watch: s.watch(&Watcher{ofRooms: true}), queued: map[RoomKey]bool{}, next: map[RoomKey]uint64{}, scan: []byte{prefixHead}, off: off, size: search.BlockEntries,
	}
}

// Wake returns a channel that receives a value when there may be work to do.
func (x *Indexer) Wake() <-chan struct{} { return x.watch.Wake() }

// Close ends the indexer's watch of the store.
func (x *Indexer) Close() { x.watch.Close() }

// Step does a limited amount of work. more reports that there is more to do now; otherwise the caller waits for Wake.
func (x *Indexer) Step() (more bool, err error) {
	ch := x.watch.Take()
	if x.off {
		if x.scan == nil && len(ch.Indexed) == 0 && !ch.Reset {
			return false, nil
		}
		x.scan = nil
		return false, x.s.dropIndex()
	}
	if ch.Reset {
		x.scan = []byte{prefixHead}
	}
	if ch.Reset || len(ch.Dropped) > 0 {
		clear(x.next)
	}
	for k, rc := range ch.Rooms {
		if rc.Entries && x.mayHaveBlock(k) {
			x.enqueue(k)
		}
	}
	for k := range ch.Indexed {
		x.enqueue(k)
	}
	if x.queue.len() == 0 {
		if x.scan == nil {
			return false, nil
		}
		return true, x.findRooms()
	}
	k := x.queue.at(0)
	more, next, err := x.s.indexStep(k, x.size)
	x.queue.pop()
	delete(x.queued, k)
	if len(x.next) >= indexedRooms {
		clear(x.next)
	}
	x.next[k] = next
	if more || err != nil {
		x.enqueue(k) // at the end of the queue, so that rooms take turns
	}
	return x.queue.len() > 0 || x.scan != nil, err
}

// indexedRooms is the maximum number of rooms in Indexer.next, which takes 10 MB.
const indexedRooms = 100_000

// mayHaveBlock reports whether a room may have enough entries for another block. Without this check, indexing would add
// a tenth to the cost of messages in small rooms.
func (x *Indexer) mayHaveBlock(k RoomKey) bool {
	h, err := x.s.HeadOf(k)
	return err != nil || h.Seq >= max(x.next[k], x.size)
}

func (x *Indexer) enqueue(k RoomKey) {
	if k.IsRoom() && !x.queued[k] { // inboxes and broadcasts are not searched
		x.queued[k] = true
		x.queue.push(k)
	}
}

// findRooms adds the next rooms of the scan to the queue. Deleted rooms are included, because their heads remain.
func (x *Indexer) findRooms() error {
	start := x.scan
	x.scan = nil
	n := 0
	return x.s.scan([]byte{prefixHead}, start, func(k, v []byte) (bool, error) {
		names := splitKey(bytes.TrimSuffix(k, []byte{separator}), 1)
		if names == nil {
			return false, fmt.Errorf("%w: head key %q", ErrEntry, k)
		}
		if h, err := decodeHead(v); err != nil || h.Seq >= x.size || h.First > 1 { // a shorter, whole room has no index
			x.enqueue(RoomKey{NS: names[0], Room: names[1]})
		}
		if n++; n == pageSize {
			x.scan = append(bytes.Clone(k), 0)
			return false, nil
		}
		return true, nil
	})
}

// updateIndex commits the changes that f adds to a batch. f may read the snapshot.
func (s *Store) updateIndex(f func(r pebble.Reader, b *pebble.Batch) error) error {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return ErrClosed
	}
	s.indexing.Lock()
	defer s.indexing.Unlock()
	snapshot, b := s.db.NewSnapshot(), s.db.NewBatch()
	err := f(snapshot, b)
	if err == nil && !b.Empty() {
		err = s.commit(b)
	}
	return errors.Join(err, b.Close(), snapshot.Close())
}

// dropIndex deletes the search index.
func (s *Store) dropIndex() error {
	return s.updateIndex(search.DeleteAll)
}

// indexStep does one step of the index of a room; see search.Step.
func (s *Store) indexStep(k RoomKey, size uint64) (more bool, next uint64, err error) {
	err = s.updateIndex(func(r pebble.Reader, b *pebble.Batch) error {
		room, err := openSearched(r, k)
		switch {
		case err != nil:
		case room == nil:
			err = search.Delete(r, b, k)
		default:
			more, next, err = search.Step(r, b, room, size)
		}
		return err
	})
	if err != nil {
		return false, 0, fmt.Errorf("index room %q: %w", k.Room, err)
	}
	return more, next, nil
}

// searchedRoom implements search.Room with a snapshot of the store.
type searchedRoom struct {
	r    pebble.Reader
	room *Room
}

// openSearched returns a room for package search, or nil if it does not exist.
func openSearched(r pebble.Reader, k RoomKey) (search.Room, error) {
	room, err := readRoom(r, k)
	if room == nil || err != nil {
		return nil, err
	}
	return &searchedRoom{r, room}, nil
}

// Info implements search.Room.
func (s *searchedRoom) Info() search.Info {
	return search.Info{Key: s.room.Key, MadePos: s.room.MadePos, First: s.room.Head.First, Last: s.room.Head.Seq}
}

// From implements search.Room.
func (s *searchedRoom) From(seq uint64) (first, n uint64) {
	h := &s.room.Head
	before := h.Index(seq)
	return h.At(before), h.Kept() - before
}

// Entries implements search.Room.
func (s *searchedRoom) Entries(from, to uint64, f func(search.Entry) (more bool)) error {
	k := s.room.Key
	edits, err := readEdits(s.r, k, from, to)
	if err != nil {
		return err
	}
	return kv.ScanRange(s.r, entryKey(k, from), entryKey(k, to+1), func(key, v []byte) (bool, error) {
		e, err := decodeEntry(kv.LastNumber(key), v)
		if err != nil {
			return false, err
		}
		found := search.Entry{Seq: e.Seq, Message: isSearched(e), Sender: e.User}
		found.IsLarge = searchedSize(e, edits[e.Seq]) > search.MaxIndexed
		if found.Message && !found.IsLarge {
			found.Text = searchedText(e, edits[e.Seq])
		}
		return f(found), nil
	})
}

// isSearched reports whether a search can find the entry: it is a message and not deleted.
func isSearched(e *Entry) bool { return e.Message() && e.Erased == 0 }

// searchedText returns the searchable text of a message. edit is its newest edit; nil = none.
func searchedText(e, edit *Entry) string {
	return search.WithFileNames(search.Text(searchedEntry(e, edit).JSON, e.Type == TypeText), e.JSON)
}

// searchedSize returns the bytes of the entry that has the text of a message.
func searchedSize(e, edit *Entry) int { return len(searchedEntry(e, edit).JSON) }

func searchedEntry(e, edit *Entry) *Entry {
	if edit != nil && edit.Erased == 0 {
		return edit
	}
	return e
}

// readEdits returns the newest edit of each edited message in from..to.
func readEdits(r pebble.Reader, k RoomKey, from, to uint64) (map[uint64]*Entry, error) {
	var out map[uint64]*Entry
	err := kv.ScanRange(r, foldKey(k, from), foldKey(k, to+1), func(key, v []byte) (bool, error) {
		seq := kv.LastNumber(key)
		edit, err := newestEdit(r, k, seq, v)
		if edit != nil {
			if out == nil {
				out = map[uint64]*Entry{}
			}
			out[seq] = edit
		}
		return true, err
	})
	return out, err
}

// newestEdit returns the newest edit listed in a stored fold, or nil for a message without edits.
func newestEdit(r pebble.Reader, k RoomKey, seq uint64, fold []byte) (*Entry, error) {
	var f Fold
	if err := decodeRecord(fold, &f); err != nil {
		return nil, fmt.Errorf("fold of message %d of room %q: %w", seq, k.Room, err)
	}
	if len(f.Edits) == 0 {
		return nil, nil
	}
	newest := f.Edits[len(f.Edits)-1]
	b, err := kv.Get(r, entryKey(k, newest))
	if b == nil || err != nil {
		return nil, err
	}
	return decodeEntry(newest, b)
}

// queueReindex records that the content of a message changed, so that the search index is updated.
func (t *tx) queueReindex(k RoomKey, seq uint64) {
	t.setUncached(search.ChangeKey(k, seq, t.meta.Pos), nil)
	t.changed.indexed(k)
}
