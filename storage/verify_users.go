package storage

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// user checks a user against their index keys.
func (c *verifier) user(k, b []byte) error {
	var rec userRecord
	if err := decodeRecord(b, &rec); err != nil {
		return err
	}
	n, err := splitNames(k, 1)
	if err != nil {
		return err
	}
	id := UserKey{NS: n[0], User: n[1]}
	c.use(id.NS, rec.usage())
	switch {
	case rec.Deleted != "" && rec.isIndexed(), rec.Deleted == "" && rec.Page != nil:
		return fmt.Errorf("%w: the deletion state of the user is inconsistent", ErrEntry)
	case rec.Page != nil:
		return c.pendingDeletion(id)
	case !rec.isIndexed():
		return nil
	case rec.Created != 0:
		c.v.Users++
	}
	if !slices.IsSortedFunc(rec.Attributes, func(a, b command.Attribute) int { return byAttribute(a, b.Name) }) {
		return fmt.Errorf("%w: attributes out of order", ErrEntry)
	}
	if fold := rec.shownFold(); fold != "" {
		if err := c.mustExist(userIndexKey(id, fold)); err != nil {
			return err
		}
	}
	return c.mustExist(userIndexKey(id, foldID(id.User)))
}

// pendingDeletion checks that the leader finds an unfinished deletion, or that it waits for a hold.
func (c *verifier) pendingDeletion(id UserKey) error {
	isWaiting := false
	err := kv.Scan(c.db, waitingKey(id, ""), nil, func(_, _ []byte) (bool, error) {
		isWaiting = true
		return false, nil
	})
	if isWaiting || err != nil {
		return err
	}
	return c.mustExist(deletingKey(id))
}

// userIndex checks an index key against its user.
func (c *verifier) userIndex(k, b []byte) error {
	if r := readRecord(b, recordVersion); !r.End() {
		return r.Fault(ErrEntry)
	}
	n, err := splitNames(k, 2)
	if err != nil {
		return err
	}
	id := UserKey{NS: n[0], User: n[2]}
	if n[0] == "" {
		id.NS = n[1]
	}
	v, err := kv.Get(c.db, userKey(id))
	var rec userRecord
	if err == nil && v == nil {
		err = fmt.Errorf("%w: there is no such user", ErrEntry)
	}
	if err == nil {
		err = decodeRecord(v, &rec)
	}
	switch {
	case err != nil:
		return err
	case n[0] == "" && rec.Page == nil:
		return fmt.Errorf("%w: a finished deletion is listed as pending", ErrEntry)
	case n[0] != "" && (!rec.isIndexed() || n[1] != rec.shownFold() && n[1] != foldID(id.User)):
		return fmt.Errorf("%w: the name index does not match the user", ErrEntry)
	}
	return nil
}

// relation checks that the user has the record that counts the relation, or is being deleted.
func (c *verifier) relation(k, b []byte) error {
	if err := decodeRecord(b, new(relation)); err != nil {
		return err
	}
	n, err := splitNames(k, 2)
	if err != nil {
		return err
	}
	if err := c.mustExist(userSummaryKey(n[0], n[1])); err != nil && c.mustExist(deletingKey(UserKey{NS: n[0], User: n[1]})) != nil {
		return err
	}
	return nil
}

// pair checks that each block is also in the list of the user who set it.
func (c *verifier) pair(k, b []byte) error {
	var p blockPair
	if err := decodeRecord(b, &p); err != nil {
		return err
	}
	n, err := splitNames(k, 1)
	if err != nil {
		return err
	}
	first, second, ok := directPair(n[1])
	if !ok || p == (blockPair{}) {
		return fmt.Errorf("%w: a block record is empty or does not name two users", ErrEntry)
	}
	if c.m.Outbox > c.m.FollowedUp {
		return nil // the lists are complete only after all FollowUps
	}
	if p.First != 0 {
		err = c.mustExist(relationKey(n[0], first, second))
	}
	if p.Second != 0 && err == nil {
		err = c.mustExist(relationKey(n[0], second, first))
	}
	return err
}

// userSummary checks the counters of a user's record.
func (c *verifier) userSummary(k, b []byte) error {
	var p userSummary
	if err := decodeRecord(b, &p); err != nil {
		return err
	}
	n, err := splitNames(k, 1)
	if err != nil {
		return err
	}
	var is userSummary
	if err := kv.Scan(c.db, key(prefixRelation, n[0], n[1]), nil, func(_, b []byte) (bool, error) {
		var r relation
		err := decodeRecord(b, &r)
		r.count(&is, 1)
		return true, err
	}); err != nil {
		return err
	}
	if is.Contacts != p.Contacts || is.Asked != p.Asked || is.Blocks != p.Blocks {
		return fmt.Errorf("%w: %d contacts, %d requests and %d blocks are counted, but %d, %d and %d are stored",
			ErrEntry, p.Contacts, p.Asked, p.Blocks, is.Contacts, is.Asked, is.Blocks)
	}
	return nil
}

func (c *verifier) lag(k, b []byte) error {
	if r := readRecord(b, lagVersion); r.Bad || len(r.Rest) != kv.NumberBytes {
		return r.Fault(ErrEntry)
	}
	n, err := splitNames(k, 3)
	if err != nil {
		return err
	}
	return c.mustExist(sessionKey(SessionID{NS: n[0], User: n[1], Client: unescapeName(n[2])}))
}

func (c *verifier) counts(k, b []byte) error {
	var n userCounts
	if err := decodeRecord(b, &n); err != nil {
		return err
	}
	who, err := splitNames(k, 1)
	if err != nil {
		return err
	}
	sessions := 0
	if err := kv.Scan(c.db, key(prefixSession, who[0], who[1]), nil, func(sk, _ []byte) (bool, error) {
		if !bytes.HasPrefix(sk, []byte{prefixSession}) {
			return false, nil
		}
		sessions++
		return true, nil
	}); err != nil {
		return err
	}
	if sessions != n.Sessions {
		return fmt.Errorf("%w: %d sessions are counted, but %d are stored", ErrEntry, n.Sessions, sessions)
	}
	return nil
}

func (c *verifier) checkPushRecord(_, b []byte) error {
	var rec pushRecord
	if err := decodeRecord(b, &rec); err != nil {
		return err
	}
	if n := len(rec.Devices); n == 0 || n > PushDevices {
		return fmt.Errorf("%w: %d devices", ErrEntry, n)
	}
	seen := map[string]bool{}
	for _, d := range rec.Devices {
		if n := len(d.Tokens); seen[d.Device] || n == 0 || n > PushPerDevice {
			return fmt.Errorf("%w: device %q is there twice, or has %d tokens", ErrEntry, d.Device, n)
		}
		seen[d.Device] = true
	}
	return nil
}

func (c *verifier) userRoom(k, b []byte) error {
	if err := decodeRecord(b, new(command.Member)); err != nil {
		return err
	}
	n, err := splitNames(k, 2)
	if err != nil {
		return err
	}
	if c.m.Outbox > c.m.FollowedUp {
		return nil // the lists are complete only after all FollowUps
	}
	return c.mustExist(memberKey(RoomKey{NS: n[0], Room: n[2]}, n[1]))
}

func (c *verifier) mark(k, b []byte) error {
	if _, err := decodeMark(b); err != nil {
		return err
	}
	n, err := splitNames(k, 2)
	if err != nil {
		return err
	}
	return c.mustExist(memberKey(RoomKey{NS: n[0], Room: n[2]}, n[1]))
}

func (c *verifier) session(_, b []byte) error {
	c.v.Sessions++
	return decodeRecord(b, new(sessionRecord))
}

func (c *verifier) bootPosition(_, b []byte) error {
	p, err := decodeBootPosition(b)
	if err == nil && p.Pos > c.m.Pos {
		err = fmt.Errorf("%w: position %d is above the newest, %d", ErrEntry, p.Pos, c.m.Pos)
	}
	return err
}
