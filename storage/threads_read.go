package storage

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
)

// answersChecked is how many of a thread's newest answers Answers reads at most.
const answersChecked = 100

// Answers describes the answers in a thread to one reader.
type Answers struct {
	Count  uint64
	Last   uint64 // seq of the newest answer; 0 = none
	Unread uint64 // among the newest answersChecked
}

// Answers describes a thread up to the head of r. read is the reader's mark in it. An expired answer that is older than
// the newest answersChecked counts until the leader removes it.
func (s *Store) Answers(r *Room, thread uint64, reader string, read uint64) (a Answers, err error) {
	now := s.Now()
	err = s.snapshot(func(db pebble.Reader) error {
		var counts threadCounts
		if err := kv.View(db, threadKey(threadKindCounts, r.Key, thread), func(b []byte) error {
			return decodeRecord(b, &counts)
		}); err != nil || counts.Answers == 0 {
			return err
		}
		a.Count = counts.Answers
		checked := 0
		return kv.ScanRange(db, threadKey(threadKindIndex, r.Key, thread), threadIndexKey(r.Key, thread, thread), func(k, b []byte) (bool, error) {
			var m indexedMessage
			if err := decodeRecord(b, &m); err != nil {
				return false, err
			}
			seq := ^kv.LastNumber(k)
			counts.Expiring -= countIf(m.Expiry != 0)
			if seq > r.Head.Seq || m.Expiry != 0 && m.Expiry <= now {
				a.Count--
			} else {
				a.Last = max(a.Last, seq)
				a.Unread += countIf(seq > read && m.User != reader)
			}
			checked++
			return checked < answersChecked && (a.Last == 0 || seq > read || counts.Expiring > 0), nil
		})
	})
	if err != nil {
		return Answers{}, fmt.Errorf("thread %d of room %q: %w", thread, r.Key.Room, err)
	}
	return a, nil
}

// ThreadWriters returns the writers of the newest answersChecked answers before a seq in a thread.
func (s *Store) ThreadWriters(k RoomKey, thread, before uint64) (users []string, err error) {
	checked := 0
	err = s.scan(threadKey(threadKindIndex, k, thread), threadIndexKey(k, thread, before-1), func(_, b []byte) (bool, error) {
		var m indexedMessage
		if err := decodeRecord(b, &m); err != nil {
			return false, fmt.Errorf("thread %d of room %q: %w", thread, k.Room, err)
		}
		if !slices.Contains(users, m.User) {
			users = append(users, m.User)
		}
		checked++
		return checked < answersChecked, nil
	})
	return users, err
}

// Threads returns the messages from..to of a room that have answers.
func (s *Store) Threads(k RoomKey, from, to uint64) (seqs []uint64, err error) {
	err = s.scan(threadKey(threadKindCounts, k), threadKey(threadKindCounts, k, from), func(key, _ []byte) (bool, error) {
		seq := kv.LastNumber(key)
		if seq <= to {
			seqs = append(seqs, seq)
		}
		return seq < to, nil
	})
	return seqs, err
}

// OutsideAnswers returns the answers from..to of a room that the timeline leaves out, stubs included, each with its thread.
func (s *Store) OutsideAnswers(k RoomKey, from, to uint64) (map[uint64]uint64, error) {
	threads := map[uint64]uint64{}
	err := s.scan(threadKey(threadKindBySeq, k), threadKey(threadKindBySeq, k, from), func(key, b []byte) (bool, error) {
		var of messageThread
		seq := kv.LastNumber(key)
		if err := decodeRecord(b, &of); err != nil {
			return false, fmt.Errorf("thread of message %d of room %q: %w", seq, k.Room, err)
		}
		if seq <= to && of.IsOutside {
			threads[seq] = of.Thread
		}
		return seq < to, nil
	})
	return threads, err
}

// ListedThread is a thread with the seq of its newest answer, which may have expired.
type ListedThread struct{ Thread, Last uint64 }

func listedThreadOf(k []byte) ListedThread {
	return ListedThread{Thread: kv.LastNumber(k), Last: ^kv.LastNumber(k[:len(k)-kv.NumberBytes])}
}

// NewestThreads returns at most limit threads whose newest answer is at or before a seq, newest answer first.
func (s *Store) NewestThreads(k RoomKey, upto uint64, limit int) (out []ListedThread, err error) {
	err = s.scan(threadKey(threadKindList, k), threadListKey(k, upto, 0), func(key, _ []byte) (bool, error) {
		out = append(out, listedThreadOf(key))
		return len(out) < limit, nil
	})
	return out, err
}

// ThreadsIndexedFrom returns the seq from which the index has all messages of a room that name a thread. Earlier entries
// are from before level 3. It returns 0 for a log without an index.
func (s *Store) ThreadsIndexedFrom(r *Room) (uint64, error) {
	if !r.Key.IsRoom() {
		return 0, nil
	}
	var pos uint64
	if _, err := s.getRecord([]byte(keyLevel3Pos), &pos); err != nil || r.MadePos >= pos {
		return 1, err
	}
	return s.SeqAfter(r.Key, pos)
}

// ThreadMessageFrom returns the oldest message at or after a seq in the index of a thread, or 0.
func (s *Store) ThreadMessageFrom(k RoomKey, thread, from uint64) (seq uint64, err error) {
	err = s.snapshot(func(db pebble.Reader) error {
		it, err := db.NewIter(&pebble.IterOptions{
			LowerBound: threadKey(threadKindIndex, k, thread), UpperBound: append(threadIndexKey(k, thread, from), 0),
		})
		if err != nil {
			return fmt.Errorf("read the store: %w", err)
		}
		if it.Last() {
			seq = ^kv.LastNumber(it.Key())
		}
		return errors.Join(it.Error(), it.Close())
	})
	return seq, err
}

// ThreadMessageUpTo returns the newest message at or before a seq in the index of a thread, or 0.
func (s *Store) ThreadMessageUpTo(k RoomKey, thread, to uint64) (seq uint64, err error) {
	err = s.scan(threadKey(threadKindIndex, k, thread), threadIndexKey(k, thread, to), func(key, _ []byte) (bool, error) {
		seq = ^kv.LastNumber(key)
		return false, nil
	})
	return seq, err
}
