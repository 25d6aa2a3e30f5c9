package storage

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// plainMessage checks a message of the log, or a retained value.
func (c *verifier) plainMessage(k, b []byte) error {
	m, err := decodePlain(b)
	if err == nil && !bytes.Equal(k, plainLogKey(m.Seq)) && !bytes.Equal(k, plainKey(plainKindRetained, m.Topic)) {
		err = fmt.Errorf("%w: message %d of %q has another key", ErrEntry, m.Seq, m.Topic)
	}
	return err
}

func (c *verifier) groupMembers(_, b []byte) error {
	var members []groupMember
	err := decodeRecord(b, &members)
	for _, m := range members {
		err = errors.Join(err, c.mustExist(sessionKey(m.Session)))
	}
	return err
}

func (c *verifier) groupQueue(k, b []byte) error {
	var q groupQueue
	if err := decodeRecord(b, &q); err != nil {
		return err
	}
	group := string(k[2:])
	return errors.Join(c.mustExist(plainKey(plainKindGroup, group)), c.mustCount(backlogPrefix(group), q.End-q.First))
}

func (c *verifier) plainHead(_, b []byte) error {
	var h PlainHead
	if err := decodeRecord(b, &h); err != nil {
		return err
	}
	var size uint64
	err := kv.Scan(c.db, plainKey(plainKindRetained, ""), nil, func(_, v []byte) (bool, error) {
		m, err := decodePlain(v)
		size += countIf(h.counts(m.Topic)) * m.retainedSize()
		return true, err
	})
	if err == nil && size != h.RetainedBytes {
		err = fmt.Errorf("%w: %d bytes of retained values are counted, but %d are stored", ErrEntry, h.RetainedBytes, size)
	}
	return errors.Join(
		err,
		c.mustCountFrom(plainKey(plainKindLog, ""), plainLogKey(h.Trimmed.Seq+1), h.Newest.Count-h.Trimmed.Count),
		c.mustCount(plainKey(plainKindRetained, ""), h.Retained),
		c.mustCount(plainKey(plainKindGroup, ""), h.Groups),
	)
}

func (c *verifier) plainSession(k, b []byte) error {
	n, err := splitNames(k[1:], 3)
	if err != nil {
		return err
	}
	switch n[3] {
	case string(partProgress):
		err = decodeRecord(b, new(command.PlainProgress))
	case string(partAssignments):
		err = decodeRecord(b, new(assignments))
	default:
		err = hasVersion(plainVersion)(c, k, b)
	}
	id := SessionID{NS: n[0], User: n[1], Client: unescapeName(n[2])}
	return errors.Join(err, c.mustExist(sessionKey(id)), c.mustExist(plainSessionKey(id, partMarker)))
}

// mustCount checks the number of keys with a prefix.
func (c *verifier) mustCount(prefix []byte, want uint64) error {
	return c.mustCountFrom(prefix, nil, want)
}

// mustCountFrom is mustCount for the keys from start on.
func (c *verifier) mustCountFrom(prefix, start []byte, want uint64) error {
	var n uint64
	err := kv.Scan(c.db, prefix, start, func(_, _ []byte) (bool, error) {
		n++
		return true, nil
	})
	if err == nil && n != want {
		err = fmt.Errorf("%w: %d records under %q are counted, but %d are stored", ErrEntry, want, prefix, n)
	}
	return err
}
