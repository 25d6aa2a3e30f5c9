package storage

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"math"
	"strings"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// From level 4 on, an index leads from a user to all rooms whose records name them. A long room also has a key for each
// section of its log that names them. Erasure and export read only these. The index may list too much, never too little.

// sectionSeqs is the number of seqs in a section. Section 0 is always read, so a room needs no keys for it.
//
// An inbox uses the keys of section 0 to list every user it has ever named. The index keys of these users contain the name
// of the inbox's owner. The list lets an erasure of the owner find and delete those keys.
const sectionSeqs = 1024

func namingRoomKey(k RoomKey, user string) []byte {
	return appendName(key(prefixNamingRoom, k.NS, user), k.Room)
}

func namingSectionKey(k RoomKey, section uint64, user string) []byte {
	return appendName(kv.AppendNumber(key(prefixNamingSection, k.NS, k.Room), section), user)
}

// isIndexedUser leaves out guests, who get a new name with each connection.
func isIndexedUser(user string) bool {
	return user != "" && user != DeletedUser && !strings.HasPrefix(user, "guest~") && command.ValidName(user)
}

// indexedNames has hashes of what the index is known to have, so that most messages write no key of it. A miss only
// writes the same key again. It is nil until the first use.
type indexedNames *[1 << 15]uint64

var indexedNamesSeed = maphash.MakeSeed()

// indexName records that a room names a user: in the entry seq or a reaction to it, or with 0 in another record.
func (t *tx) indexName(k RoomKey, user string, seq uint64) {
	if !t.has(since.NameIndex) || !isIndexedUser(user) {
		return
	}
	if t.s.indexedNames == nil {
		t.s.indexedNames = new([len(t.s.indexedNames)]uint64)
	}
	type name struct {
		room    RoomKey
		user    string
		section uint64
	}
	section := seq / sectionSeqs
	hash := maphash.Comparable(indexedNamesSeed, name{k, user, section})
	slot := &t.s.indexedNames[hash%uint64(len(t.s.indexedNames))]
	if *slot == hash {
		return
	}
	*slot = hash
	t.set(namingRoomKey(k, user), []byte{recordVersion})
	if section > 0 {
		t.setUncached(namingSectionKey(k, section, user), []byte{recordVersion})
	}
	if owner, isInbox := k.InboxUser(); isInbox {
		t.setUncached(namingSectionKey(k, 0, user), []byte{recordVersion})
		t.set(namingRoomKey(k, owner), []byte{recordVersion})
	}
}

// indexNamesOf indexes all users whom an entry names.
func (t *tx) indexNamesOf(k RoomKey, e *Entry) {
	eachNameIn(k, e, func(user string) { t.indexName(k, user, e.Seq) })
}

// eachNameIn calls f for all users whom removeName would remove from an entry.
func eachNameIn(k RoomKey, e *Entry, f func(user string)) {
	f(e.User)
	for _, user := range mentionsIn(e.JSON) {
		f(user)
	}
	for _, user := range staffIn(e) {
		f(user)
	}
	if _, isInbox := k.InboxUser(); isInbox || e.Type == TypeSystem {
		if user := firstUserIn(text.Member(e.JSON, "data")); e.Concerns(k, user) {
			f(user)
		}
	}
}

// firstUserIn returns the first member "user" at any depth of JSON that the broker wrote, or "".
func firstUserIn(object []byte) string {
	_, rest, _ := bytes.Cut(object, []byte(`"user":"`))
	user, _, _ := bytes.Cut(rest, []byte{'"'})
	return string(user)
}

// writerOf returns the user in the JSON of a state key.
func writerOf(state []byte) string {
	_, from, _ := bytes.Cut(state, []byte(fromMember))
	return firstUserIn(from)
}

// trimSections deletes the keys of the sections that a trim up to a seq empties.
func (t *tx) trimSections(d *draft, upto uint64) {
	t.delRange(namingSectionKey(d.key, max(d.head.First/sectionSeqs, 1), ""), namingSectionKey(d.key, (upto+1)/sectionSeqs, ""))
}

func (t *tx) deleteSections(x *deleteTarget) {
	if x.room.head.Seq >= sectionSeqs {
		t.delRange(namingSectionKey(x.room.key, 1, ""), namingSectionKey(x.room.key, math.MaxUint64, ""))
		t.s.indexedNames = nil
	}
}

func isNamingSectionOf(k, _ []byte, u UserKey) bool {
	room, rest := cutRoom(k, u.NS)
	return len(rest) > kv.NumberBytes && (rest[kv.NumberBytes:] == u.User || room == command.InboxLog(u.NS, u.User))
}

func (t *tx) forgetSection(x *deleteTarget, k []byte) {
	if !isNamingSectionOf(k, nil, x.user) {
		return
	}
	room, rest := cutRoom(k, x.user.NS)
	if t.hasSkipped(x.user, room.Room) {
		return
	}
	if rest[kv.NumberBytes:] != x.user.User {
		t.del(namingRoomKey(room, rest[kv.NumberBytes:]))
	}
	t.delUncached(k)
	t.s.indexedNames = nil
}

func isNamingRoomOf(k, _ []byte, u UserKey) bool {
	return bytes.HasPrefix(k, key(prefixNamingRoom, u.NS, u.User))
}

func (t *tx) forgetNamingRoom(x *deleteTarget, k []byte) {
	room, isOfUser := bytes.CutPrefix(k, key(prefixNamingRoom, x.user.NS, x.user.User))
	if isOfUser && !t.hasSkipped(x.user, string(room)) {
		t.del(k)
		t.s.indexedNames = nil
	}
}

// namingRecords are the rows of the index. They come last, since the other sweeps read them.
func namingRecords() []recordKind {
	return []recordKind{
		{ // 3 ns 00 room 00 section user: entries or reactions in this section of the log name the user
			prefix: string(prefixNamingSection), onlyGrows: true, owner: ofRoom, check: hasVersion(recordVersion),
			deleteRoom: duty{run: (*tx).deleteSections}, exportRoom: isDerived, endMessage: noMessage,
			deleteUser: duty{find: &sweep{isNamingSectionOf, (*tx).forgetSection}, within: sectionKeys}, exportUser: isDerived,
		},
		{ // I ns 00 user 00 room: records of the room name the user, or have named them
			prefix: string(prefixNamingRoom), onlyGrows: true, owner: ofUser, check: hasVersion(recordVersion),
			deleteUser: duty{find: &sweep{isNamingRoomOf, (*tx).forgetNamingRoom}}, exportUser: isDerived,
			deleteRoom: duty{reason: "a deleted room still names its creator, and for a while its uploaders"}, exportRoom: isDerived,
		},
	}
}

func (t *tx) migrateEntry(k RoomKey, rest, v []byte) error {
	e, err := decodeEntry(kv.LastNumber(rest), v)
	if err == nil {
		t.indexNamesOf(k, e)
	}
	return err
}

func (t *tx) migrateLastMessage(k RoomKey, user, _ []byte) error {
	t.indexName(k, string(user), 0)
	return nil
}

func (t *tx) migrateReaction(k RoomKey, rest, _ []byte) error {
	user, _, _ := bytes.Cut(rest[kv.NumberBytes:], []byte{separator})
	t.indexName(k, string(user), binary.BigEndian.Uint64(rest))
	return nil
}

func (t *tx) migrateState(k RoomKey, _, v []byte) error {
	t.indexName(k, writerOf(v), 0)
	return nil
}

func (t *tx) migrateInvitation(k RoomKey, user, v []byte) error {
	t.indexName(k, string(user), 0)
	return migrateField(func(i *Invitation) string { return i.By })(t, k, nil, v)
}

// migrateField returns the migration of records that name a user in a field.
func migrateField[T any](user func(*T) string) func(*tx, RoomKey, []byte, []byte) error {
	return func(t *tx, k RoomKey, _, v []byte) error {
		var record T
		err := decodeRecord(v, &record)
		t.indexName(k, user(&record), 0)
		return err
	}
}
