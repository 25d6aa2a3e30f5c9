package storage

import (
	"errors"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// checkFamily checks that parents and children name each other, and that a child has the users of its parent.
func (c *verifier) checkFamily(k RoomKey, st *settings) error {
	for _, name := range st.Children {
		var child settings
		if err := c.decode(key(prefixRoom, k.NS, name), &child); err != nil {
			return err
		}
		if child.Deleted || child.Parent != k.Room {
			return fmt.Errorf("%w: room %q is not the child that its parent names", ErrEntry, name)
		}
	}
	if st.Parent == "" || st.Deleted {
		return nil
	}
	var parent settings
	of := RoomKey{NS: k.NS, Room: st.Parent}
	if err := c.decode(key(prefixRoom, of.NS, of.Room), &parent); err != nil {
		return err
	}
	if !slices.Contains(parent.Children, k.Room) {
		return fmt.Errorf("%w: room %q does not name its child", ErrEntry, of.Room)
	}
	if err := c.compareUsers(k, of); err != nil || c.mustExist(fillingKey(k)) == nil {
		return err
	}
	return c.compareUsers(of, k)
}

// compareUsers checks that another room has each user of a room with the same rights, unless they are being deleted.
func (c *verifier) compareUsers(k, other RoomKey) error {
	prefix := memberKey(k, "")
	return kv.Scan(c.db, prefix, nil, func(member, v []byte) (bool, error) {
		var own, its command.Member
		user := string(member[len(prefix):])
		if err := errors.Join(decodeRecord(v, &own), c.decode(memberKey(other, user), &its)); err != nil {
			return false, err
		}
		if !hasSameRights(own, its) && c.mustExist(deletingKey(UserKey{NS: k.NS, User: user})) != nil {
			return false, fmt.Errorf("%w: %q has other rights in room %q than in %q", ErrEntry, user, k.Room, other.Room)
		}
		return true, nil
	})
}

// decode decodes the value of a key. It leaves into unchanged if the key is missing.
func (c *verifier) decode(k []byte, into any) error {
	b, err := kv.Get(c.db, k)
	if b == nil {
		return err
	}
	return decodeRecord(b, into)
}
