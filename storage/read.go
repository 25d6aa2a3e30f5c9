package storage

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/kv"
)

// EntriesAsSent is View.Page with the stored bytes, also of expired messages. It is for the jobs of package leader.
func (s *Store) EntriesAsSent(k RoomKey, from, to uint64, limit, maxBytes int) ([]*Entry, error) {
	es, _, err := s.entries(k, from, to, limit, maxBytes)
	return es, err
}

// entries is EntriesAsSent, and also returns a seq after which none of the messages has an edit.
func (s *Store) entries(k RoomKey, from, to uint64, limit, maxBytes int) (out []*Entry, lastEdited uint64, err error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return nil, 0, ErrClosed
	}
	if limit <= 0 || from > to {
		return nil, 0, nil
	}
	if c := s.rooms.cached(k); c != nil {
		if out, ok := c.recent(nil, from, to, limit, maxBytes); ok {
			return out, c.lastEdited.Load(), nil
		}
	}
	size := 0
	prefix := key(prefixEntry, k.NS, k.Room)
	err = kv.Scan(s.db, prefix, entryKey(k, from), func(key, v []byte) (bool, error) {
		seq := kv.LastNumber(key)
		if seq > to {
			return false, nil
		}
		e, err := readEntry(seq, v)
		if err != nil {
			return false, fmt.Errorf("room %q: %w", k.Room, err)
		}
		if size += len(e.JSON); len(out) > 0 && (size > maxBytes || seq != out[len(out)-1].Seq+1) {
			return false, nil
		}
		out = append(out, e)
		return len(out) < limit, nil
	})
	return out, anyEdited, err
}

// entriesBefore returns the newest entries below before, in ascending order. It returns at most limit entries and
// at most maxBytes of JSON, but always the newest entry. Its cost does not depend on the age of the entries. As with
// EntriesAsSent, the result includes superseded text.
func (s *Store) entriesBefore(k RoomKey, before uint64, limit, maxBytes int) ([]*Entry, error) {
	r, err := s.Room(k)
	if err != nil || r == nil || limit <= 0 {
		return nil, err
	}
	h := r.Head
	to := min(before, h.Seq+1)
	if to <= h.First {
		return nil, nil
	}
	before = h.Index(to)
	from := h.At(before - min(before, uint64(limit)))
	to--
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return nil, ErrClosed
	}
	var out []*Entry
	ok := false
	if c := s.rooms.cached(k); c != nil {
		out, ok = c.appendBackward(nil, from, to, maxBytes)
	}
	if !ok {
		out, err = s.entriesDown(k, from, to, maxBytes)
	}
	slices.Reverse(out)
	return out, err
}

// entriesDown returns the entries to..from, newest first. Callers hold dbMu.
func (s *Store) entriesDown(k RoomKey, from, to uint64, maxBytes int) (out []*Entry, err error) {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: entryKey(k, from), UpperBound: entryKey(k, to+1)})
	if err != nil {
		return nil, fmt.Errorf("read the store: %w", err)
	}
	defer func() {
		if closing := it.Close(); err == nil && closing != nil {
			err = fmt.Errorf("read the store: %w", closing)
		}
	}()
	size := 0
	for ok := it.Last(); ok; ok = it.Prev() {
		v, err := it.ValueAndErr()
		if err != nil {
			return nil, fmt.Errorf("read the store: %w", err)
		}
		e, err := readEntry(kv.LastNumber(it.Key()), v)
		if err != nil {
			return nil, fmt.Errorf("room %q: %w", k.Room, err)
		}
		if size += len(e.JSON); len(out) > 0 && size > maxBytes {
			break
		}
		out = append(out, e)
	}
	return out, nil
}

// Recent is like EntriesAsSent, but reads only from memory; ok is false if from is not in memory. It is for the first
// delivery of new entries. A client that catches up gets RecentEntries.
func (s *Store) Recent(dst []*Entry, k RoomKey, from, to uint64, limit, maxBytes int) (out []*Entry, ok bool) {
	c := s.rooms.cached(k)
	if c == nil {
		return dst, false
	}
	return c.recent(dst, from, to, limit, maxBytes)
}

// entry reads one entry from the store. Callers hold dbMu or applyMu.
func (s *Store) entry(k RoomKey, seq uint64) (*Entry, error) {
	b, err := s.get(entryKey(k, seq))
	if err != nil {
		return nil, err
	}
	if b == nil {
		return nil, fmt.Errorf("%w: room %q has no entry %d", ErrEntry, k.Room, seq)
	}
	e, err := decodeEntry(seq, b)
	if err != nil {
		return nil, fmt.Errorf("room %q: %w", k.Room, err)
	}
	return e, nil
}

// SeqAfter returns the first seq of the room whose entry came after pos. This is the next entry for a session at that
// position. Without such an entry it returns head+1, also for a deleted or missing room, because new entries will begin
// there. It costs a search in memory, or a number of reads that grows with the logarithm of the room's length.
func (s *Store) SeqAfter(k RoomKey, pos uint64) (uint64, error) {
	h, err := s.HeadOf(k)
	for err == nil {
		seq, missing, err := s.seqAfter(k, pos, h)
		if err != nil || missing == 0 {
			return seq, err
		}
		// The entry may have been trimmed after the head was read. The new head is in the store, but maybe not in
		// memory yet.
		if h, err = s.storedHead(k); err == nil && h.First <= missing {
			err = fmt.Errorf("%w: room %q has no entry %d", ErrEntry, k.Room, missing)
		}
		if err != nil {
			return 0, err
		}
	}
	return 0, err
}

// SeqSince returns the first entry of the room that is not older than the log time ts (ms), or head+1. It costs a number
// of reads that grows with the logarithm of the room's length.
func (s *Store) SeqSince(k RoomKey, h *Head, ts int64) (uint64, error) {
	var err error
	i := sort.Search(int(h.Kept()), func(i int) bool {
		if err != nil {
			return true
		}
		seq := h.At(uint64(i))
		var e *Entry
		e, err = s.storedEntry(k, seq)
		return e != nil && e.TS >= ts // An entry that was trimmed meanwhile is older.
	})
	if uint64(i) >= h.Kept() {
		return h.Seq + 1, err
	}
	return h.At(uint64(i)), err
}

func (s *Store) storedHead(k RoomKey) (h Head, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		room, err := readStoredRoom(r, k)
		if room != nil {
			h = room.Head
		}
		return err
	})
	return h, err
}

// seqAfter is SeqAfter for one state of the head. missing is the seq of an entry that should exist but does not, 0 =
// none.
func (s *Store) seqAfter(k RoomKey, pos uint64, h Head) (seq, missing uint64, err error) {
	if h.Pos <= pos {
		return h.Seq + 1, 0, nil
	}
	if c := s.rooms.cached(k); c != nil {
		if seq, ok := c.seqAfter(pos); ok {
			return seq, 0, nil
		}
	}
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return 0, 0, ErrClosed
	}
	i := sort.Search(int(h.Kept()), func(i int) bool {
		if err != nil || missing != 0 {
			return true
		}
		at := h.At(uint64(i))
		found, after := false, false
		err = kv.View(s.db, entryKey(k, at), func(v []byte) error {
			p, err := entryPos(at, v)
			found, after = true, p > pos
			return err
		})
		if !found {
			missing = at
		}
		return after
	})
	if err != nil {
		err = fmt.Errorf("room %q: %w", k.Room, err)
	}
	return h.At(uint64(i)), missing, err
}

// RoomIDs returns at most limit existing rooms of users in a namespace, in byte order, starting after the given id.
func (s *Store) RoomIDs(ns, after string, limit int) ([]string, error) {
	var out []string
	all := func(string, string) bool { return true }
	for len(out) < limit {
		found, err := s.roomsLike(ns, after, roomsLook, func(st *settings) bool { return !st.Deleted && st.Kind.Known() }, all, limit-len(out))
		if err != nil {
			return nil, err
		}
		out = append(out, found.Rooms...)
		if found.Next == "" {
			break
		}
		after = found.Next
	}
	return out, nil
}

// EachRoomEver calls f for each room of a namespace, also for deleted ones, until f fails. f may use the store.
func (s *Store) EachRoomEver(ns string, f func(*Room) error) error {
	for after := ""; ; {
		found, err := s.roomsLike(ns, after, roomsLook, func(st *settings) bool { return st.Kind.Known() },
			func(string, string) bool { return true }, roomsLook)
		for i := 0; i < len(found.Rooms) && err == nil; i++ {
			var r *Room
			r, err = s.storedRoom(RoomKey{NS: ns, Room: found.Rooms[i]})
			if r != nil {
				err = f(r)
			}
		}
		after = found.Next
		if after == "" || err != nil {
			return err
		}
	}
}

// roomsLook is the number of rooms checked per read.
const roomsLook = 1000

// pageSize is the number of records per read when all records of a kind are read.
const pageSize = 256

// recordReader reads one record for pages.
type recordReader func(r pebble.Reader, k, v []byte) (func() bool, error)

// pages reads all records that begin with prefix, page by page. read may return a function for a record; these
// functions are called until one returns false. No lock is held during the calls, so they may be slow and use the
// store.
func (s *Store) pages(prefix []byte, read recordReader) error {
	return s.pagesIn(keyRange{prefix, kv.End(prefix)}, 0, read)
}

// pageRest is the pause of housekeeping after each page. Go lets a busy goroutine keep its processor for 10 to 20 ms,
// so on two cores, two scans without rests would delay a message by that time at each of its steps.
const pageRest = time.Millisecond

// pagesWithRests is pages for housekeeping that reads all records of a kind.
func (s *Store) pagesWithRests(kind byte, read recordReader) error {
	return s.pagesIn(keyRange{[]byte{kind}, kv.End([]byte{kind})}, pageRest, read)
}

// pagesIn is pages for a range of keys, with a rest between the pages.
func (s *Store) pagesIn(keys keyRange, rest time.Duration, read recordReader) error {
	for start := keys.from; ; {
		var calls []func() bool
		n := 0
		err := s.snapshot(func(r pebble.Reader) error {
			return kv.ScanRange(r, start, keys.to, func(k, v []byte) (bool, error) {
				call, err := read(r, k, v)
				if err != nil {
					return false, err
				}
				if call != nil {
					calls = append(calls, call)
				}
				if n++; n == pageSize {
					start = append(bytes.Clone(k), 0)
				}
				return n < pageSize, nil
			})
		})
		if err != nil {
			return err
		}
		for _, call := range calls {
			if !call() {
				return nil
			}
		}
		if n < pageSize {
			return nil
		}
		if rest > 0 {
			clock.Sleep(context.Background(), rest)
		}
	}
}

// snapshot calls f with a consistent snapshot of the store, for reads that belong together.
func (s *Store) snapshot(f func(r pebble.Reader) error) error {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return ErrClosed
	}
	snap := s.db.NewSnapshot()
	return errors.Join(f(snap), snap.Close())
}

// Digest is a checksum of the stored entries of a room. It is equal on all nodes that have the same entries.
type Digest struct {
	Room   string `json:"room"`
	First  uint64 `json:"first"`
	Head   uint64 `json:"head"`
	SHA256 string `json:"sha256"`
}

// Digest computes the checksum of the room from a consistent snapshot.
func (s *Store) Digest(k RoomKey) (Digest, error) {
	d := Digest{Room: k.Room}
	err := s.snapshot(func(r pebble.Reader) error {
		room, err := readRoom(r, k)
		if err != nil {
			return err
		}
		if room == nil {
			return ErrNoRoom
		}
		d.First, d.Head = room.Head.First, room.Head.Seq
		h := sha256.New()
		err = kv.Scan(r, key(prefixEntry, k.NS, k.Room), nil, func(key, v []byte) (bool, error) {
			h.Write(key)
			h.Write(v)
			return true, nil
		})
		d.SHA256 = hex.EncodeToString(h.Sum(nil))
		return err
	})
	return d, err
}

// lastMessageReads is how many entries are read at most to find the newest message.
const lastMessageReads = 256

// LastMessage returns the newest message of the room that is not silent, deleted, replaced or expired, and its newest
// edit. It skips long runs of other entries, and returns nil after it has read 256 entries in vain.
func (s *Store) LastMessage(k RoomKey) (last, edit *Entry, err error) {
	r, err := s.Room(k)
	if err != nil || r == nil || r.Head.N == r.Head.GoneN {
		return nil, nil, err
	}
	v := s.View(k).Unedited()
	if newest := v.Message(r.Head.Seq); newest != nil && newest.HasPreview() { // An edit would be a later entry.
		return newest, nil, nil
	}
	for before, left := r.Head.Seq+1, lastMessageReads; left > 0; {
		page, err := v.PageBefore(before, min(firstChunk+lastMessageReads-left, left, 4*firstChunk), scanBytes)
		if len(page) == 0 {
			return nil, nil, err
		}
		for _, e := range slices.Backward(page) {
			if e.HasPreview() { // An ended message is a stub.
				f, err := s.Fold(k, e.Seq)
				if err == nil {
					edit, err = s.EditOf(k, &f)
				}
				return e, edit, err
			}
		}
		before, left = page[0].Seq, left-len(page)
		if len(page) > firstChunk && !slices.ContainsFunc(page, (*Entry).Message) {
			if before, err = v.AfterMessage(&r.Head, page[0]); err != nil {
				return nil, nil, err
			}
		}
	}
	return nil, nil, nil
}
