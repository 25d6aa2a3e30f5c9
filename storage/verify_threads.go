package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/kv"
)

// threadRoom returns the room of a key with prefixThread that ends with that many numbers.
func threadRoom(k []byte, numbers int) (RoomKey, error) {
	n := splitKey(k[1:], 2)
	if n == nil || len(n[2]) != numbers*kv.NumberBytes {
		return RoomKey{}, fmt.Errorf("%w: key of a thread", ErrEntry)
	}
	return RoomKey{NS: n[0], Room: n[1]}, nil
}

// indexedMessage checks that a message in the index of a thread has its record by seq.
func (c *verifier) indexedMessage(k, b []byte) error {
	room, err := threadRoom(k, 2)
	if err != nil {
		return err
	}
	if err := decodeRecord(b, new(indexedMessage)); err != nil {
		return err
	}
	return c.mustExist(threadKey(threadKindBySeq, room, ^kv.LastNumber(k)))
}

// messageThread checks that the message exists.
func (c *verifier) messageThread(k, b []byte) error {
	room, err := threadRoom(k, 1)
	if err != nil {
		return err
	}
	if err := decodeRecord(b, new(messageThread)); err != nil {
		return err
	}
	return c.mustExist(entryKey(room, kv.LastNumber(k)))
}

// threadCounts checks the counts of a thread against its index.
func (c *verifier) threadCounts(k, b []byte) error {
	room, err := threadRoom(k, 1)
	if err != nil {
		return err
	}
	var counts, found threadCounts
	if err := decodeRecord(b, &counts); err != nil {
		return err
	}
	thread := kv.LastNumber(k)
	if err := kv.ScanRange(c.db, threadKey(threadKindIndex, room, thread), threadIndexKey(room, thread, thread), func(k, b []byte) (bool, error) {
		var m indexedMessage
		err := decodeRecord(b, &m)
		found.Answers++
		found.Last = max(found.Last, ^kv.LastNumber(k))
		found.Expiring += countIf(m.Expiry != 0)
		return true, err
	}); err != nil {
		return err
	}
	if counts != found {
		return fmt.Errorf("%w: the thread counts %+v, but its index has %+v", ErrEntry, counts, found)
	}
	if err := c.mustExist(threadListKey(room, counts.Last, thread)); err != nil {
		return err
	}
	return c.mustExist(entryKey(room, thread))
}

// listedThread checks that a thread is listed by its newest answer.
func (c *verifier) listedThread(k, _ []byte) error {
	room, err := threadRoom(k, 2)
	if err != nil {
		return err
	}
	var counts threadCounts
	listed := listedThreadOf(k)
	if err := viewRecord(c.db, threadKey(threadKindCounts, room, listed.Thread), &counts); err != nil {
		return err
	}
	if counts.Last != listed.Last {
		return fmt.Errorf("%w: the newest answer of the thread is %d, not %d", ErrEntry, counts.Last, listed.Last)
	}
	return nil
}

// threadMarks checks that the user has a read mark in the room, as all members have.
func (c *verifier) threadMarks(k, b []byte) error {
	if err := decodeRecord(b, new(ThreadMarks)); err != nil {
		return err
	}
	return c.mustExist(append([]byte{prefixMark}, k[1:]...))
}
