package storage

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// sweep removes a deleted user from the records of a row. The leader reads the keys of rangesNaming,
// and proposes the keys of the records that name the user.
type sweep struct {
	names func(k, v []byte, u UserKey) bool

	// forget gets any key with the prefix of the row. It checks again that the record names the user.
	forget func(t *tx, x *deleteTarget, k []byte)
}

// maxPageBytes limits the keys of one ForgetUser, since a key can have a topic of 64 KiB.
const maxPageBytes = 128 << 10

// RecordsNaming calls f with the keys for each ForgetUser that the deletion of a user needs. f may use the store. Below
// level 3 it finds nothing.
func (s *Store) RecordsNaming(ctx context.Context, u UserKey, f func(keys [][]byte) error) (failed error) {
	var keys [][]byte
	size := 0
	flush := func() bool {
		if len(keys) > 0 {
			failed, keys, size = f(keys), nil, 0
		}
		return failed == nil
	}
	for i := range recordKinds {
		r := &recordKinds[i]
		if r.deleteUser.find == nil {
			continue
		}
		read := func(_ pebble.Reader, k, v []byte) (func() bool, error) {
			if !r.deleteUser.find.names(k, v, u) {
				return nil, ctx.Err()
			}
			k = bytes.Clone(k)
			return func() bool {
				keys, size = append(keys, k), size+len(k)
				return len(keys) < MaxPageEntries && size < maxPageBytes || flush()
			}, nil
		}
		if err := s.rangesNaming(ctx, r, u, func(keys keyRange) error {
			err := s.pagesIn(keys, 0, read)
			return cmp.Or(err, failed)
		}); err != nil {
			return err
		}
		if !flush() {
			return failed
		}
	}
	return nil
}

func (t *tx) forgetUser(c *command.ForgetUser) command.Result {
	rec, refusal := t.checkPage(c.Key, c.Run, len(c.Keys) > MaxPageEntries)
	if rec == nil {
		return refusal
	}
	x := &deleteTarget{user: c.Key, next: rec}
	for _, k := range c.Keys {
		if r := kindOf(k); r != nil && r.deleteUser.find != nil {
			r.deleteUser.find.forget(t, x, k)
		}
	}
	return command.Result{}
}

// cutRoom returns the room of a key and what follows it. rest is "" for a key of another namespace.
func cutRoom(k []byte, ns string) (room RoomKey, rest string) {
	if n := splitKey(k, 2); n != nil && n[0] == ns {
		return RoomKey{NS: ns, Room: n[1]}, n[2]
	}
	return RoomKey{}, ""
}

func isLastMessageOf(k, _ []byte, u UserKey) bool {
	_, user := cutRoom(k, u.NS)
	return user == u.User
}

func (t *tx) forgetLastMessage(x *deleteTarget, k []byte) {
	if isLastMessageOf(k, nil, x.user) {
		t.del(k)
	}
}

func isCIDOf(k, _ []byte, u UserKey) bool {
	_, rest := cutRoom(k, u.NS)
	return strings.HasPrefix(rest, u.User+"\x00")
}

func (t *tx) forgetCID(x *deleteTarget, k []byte) {
	b := t.get(k)
	if b == nil || !isCIDOf(k, b, x.user) {
		return
	}
	room, _ := cutRoom(k, x.user.NS)
	seq, _, _, err := decodeCID(b)
	if err != nil {
		t.fail(fmt.Errorf("room %q: %w", room.Room, err))
		return
	}
	t.del(k)
	t.del(cidBySeqKey(room, seq))
	d := t.room(room)
	d.cids = slices.DeleteFunc(d.cids, func(c cidBySeq) bool { return c.seq == seq })
}

func isReactionOf(k, _ []byte, u UserKey) bool {
	_, rest := cutRoom(k, u.NS)
	return len(rest) > kv.NumberBytes && strings.HasPrefix(rest[kv.NumberBytes:], u.User+"\x00")
}

// forgetReaction removes a reaction that has no entry. Readers get the new totals.
func (t *tx) forgetReaction(x *deleteTarget, k []byte) {
	if !isReactionOf(k, nil, x.user) || t.get(k) == nil {
		return
	}
	room, rest := cutRoom(k, x.user.NS)
	seq := binary.BigEndian.Uint64([]byte(rest))
	_, emoji, _ := strings.Cut(rest[kv.NumberBytes:], "\x00")
	t.removeReaction(t.room(room), seq, x.user.User, emoji)
	t.changed.addReacted(Reacted{Room: room, Seq: seq})
}

// mayName is a fast check before a record is decoded.
func mayName(v []byte, u UserKey) bool { return bytes.Contains(v, []byte(u.User)) }

func isCreatedBy(_, v []byte, u UserKey) bool {
	var st settings
	return mayName(v, u) && decodeRecord(v, &st) == nil && st.Owner == u.User
}

func (t *tx) forgetCreator(x *deleteTarget, k []byte) {
	room, _ := cutRoom(k, x.user.NS)
	if d := t.room(room); d.settings != nil && d.settings.Owner == x.user.User {
		d.changeSettings().Owner = ""
	}
}

// rewriting returns the sweep of records that stay without the user's name. without returns the new value, or nil if the
// record does not name the user.
func rewriting(without func(k, v []byte, u UserKey) []byte) *sweep {
	return &sweep{
		names: func(k, v []byte, u UserKey) bool { return mayName(v, u) && without(k, v, u) != nil },
		forget: func(t *tx, x *deleteTarget, k []byte) {
			if v := without(k, t.get(k), x.user); v != nil {
				t.set(k, v)
			}
		},
	}
}

func importWithout(k, v []byte, u UserKey) []byte {
	var p Imported
	if !bytes.HasPrefix(k, key(prefixSearch, importKind+u.NS)) || decodeRecord(v, &p) != nil || p.Room == nil || p.Room.Owner != u.User {
		return nil
	}
	p.Room.Owner = ""
	return encodeRecord(p)
}

func feedItemWithout(_, v []byte, u UserKey) []byte {
	var it FeedItem
	if decodeRecord(v, &it) != nil || !it.removeActor(u) {
		return nil
	}
	return encodeRecord(it)
}

func deadLetterWithout(_, v []byte, u UserKey) []byte {
	var l DeadLetter
	if decodeRecord(v, &l) != nil || !l.Item.removeActor(u) {
		return nil
	}
	return encodeRecord(l)
}

// removeActor replaces the user who changed a room, or got a request, by DeletedUser. It returns false for an event of
// another user.
func (it *FeedItem) removeActor(u UserKey) bool {
	if it.Room == command.InboxLog(u.NS, u.User) {
		it.Room = command.InboxLog(u.NS, DeletedUser)
		return true
	}
	if name := []byte(`"user":"` + u.User + `"`); it.Room.NS == u.NS && it.Event == FeedMember {
		was := it.Data
		it.Data = bytes.ReplaceAll(was, name, []byte(`"user":"`+DeletedUser+`"`))
		return !bytes.Equal(was, it.Data)
	}
	if it.Room.NS != u.NS || string(text.Member(it.Data, "by")) != `"`+u.User+`"` {
		return false
	}
	it.Data = text.WithMember(it.Data, "by", []byte(`"`+DeletedUser+`"`))
	return true
}
