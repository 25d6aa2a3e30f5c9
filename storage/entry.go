package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// Entry is one numbered entry of a room's log. It is immutable and shared by all readers.
type Entry struct {
	Seq      uint64 // number in the room, from 1
	N        uint64 // number of messages up to and including this entry
	Pos      uint64 // position over all rooms, ascending
	TS       int64  // log time, ms since the epoch
	Total    uint64 // bytes of all entries of the room up to and including this one, trimmed ones included
	Expiry   int64  // log time (ms) after which offline clients no longer get the entry; 0 = never
	Collapse string // collapse_key: offline clients get only the newest message with the same key
	Erased   uint64 // size of the JSON before a stub replaced the message; 0 = not deleted
	Was      uint64 // size of the JSON before the name of a deleted user was removed; 0 = unchanged
	Type     string
	User     string // sender; User and Device identify the sending session (No Local)
	Device   string
	JSON     []byte // delivered form, the same bytes for every client
}

// Message reports whether the entry counts as a message. System entries, edits, deletes and reactions do not.
func (e *Entry) Message() bool { return countsAsMessage(e.Type) }

func countsAsMessage(typ string) bool {
	switch typ {
	case TypeSystem, "edit", "delete", "reaction":
		return false
	}
	return true
}

// target returns the message that an edit, a reaction or a delete refers to; 0 if the entry names none.
func (e *Entry) target() uint64 {
	seq, _ := strconv.ParseUint(string(text.Member(e.JSON, "target")), 10, 64) // 0 after an error
	return seq
}

// Types of entries. Other types are those of messages, which apps choose.
const (
	TypeSystem = "system" // written by the broker, such as joined and left
	TypeText   = "text"   // a message whose data is {"text":"..."}
)

// Stubs, messages with a collapse_key and entries of deleted users are rare. Their additional fields need other
// versions.
const (
	entryVersion     = 1
	entryVersionMore = 2
	entryVersionWas  = 3
)

// ErrEntry is returned for a stored record that cannot be decoded.
var ErrEntry = kv.ErrDamaged

// appendTo appends the stored value: version, uvarints pos n ts total expiry, then type, user and device with their
// lengths, then the JSON. Versions 2 and 3 have erased and the collapse_key with its length before the type. Version 3
// also has was before erased.
func (e *Entry) appendTo(b []byte) []byte {
	version := byte(entryVersion)
	if e.Erased > 0 || e.Collapse != "" {
		version = entryVersionMore
	}
	if e.Was > 0 {
		version = entryVersionWas
	}
	b = append(b, version)
	for _, v := range [...]uint64{e.Pos, e.N, uint64(e.TS), e.Total, uint64(e.Expiry)} {
		b = binary.AppendUvarint(b, v)
	}
	if version == entryVersionWas {
		b = binary.AppendUvarint(b, e.Was)
	}
	if version != entryVersion {
		b = wire.AppendSized(binary.AppendUvarint(b, e.Erased), e.Collapse)
	}
	for _, s := range [...]string{e.Type, e.User, e.Device} {
		b = wire.AppendSized(b, s)
	}
	return append(b, e.JSON...)
}

// decodeEntry decodes a stored value. The result does not alias b.
func decodeEntry(seq uint64, b []byte) (*Entry, error) {
	r := readRecord(b, versionOfEntry(b))
	e := &Entry{
		Seq: seq, Pos: r.Uvarint(), N: r.Uvarint(), TS: int64(r.Uvarint()), Total: r.Uvarint(), Expiry: int64(r.Uvarint()),
	}
	if versionOfEntry(b) == entryVersionWas {
		e.Was = r.Uvarint()
	}
	if versionOfEntry(b) != entryVersion {
		e.Erased, e.Collapse = r.Uvarint(), string(r.Sized())
	}
	e.Type, e.User, e.Device = string(r.Sized()), string(r.Sized()), string(r.Sized())
	if r.Bad {
		return nil, fmt.Errorf("%w: seq %d", r.Fault(ErrEntry), seq)
	}
	e.JSON = bytes.Clone(r.Rest)
	return e, nil
}

// readEntry decodes a stored value for a reader. JSON of the first release can have halves of surrogate pairs, which
// strict parsers refuse; the repaired JSON has the same size. Apply uses decodeEntry, since all nodes must store the same.
func readEntry(seq uint64, b []byte) (*Entry, error) {
	e, err := decodeEntry(seq, b)
	if err == nil {
		e.JSON = text.WholeJSON(e.JSON)
		e.addSystemUser()
	}
	return e, err
}

// SystemUser is the sender of system entries that no user has caused, such as restored.
const SystemUser = command.ServicePrefix + "madang"

// addSystemUser completes the JSON of an entry that is stored without a sender, since clients rely on "from".
// The entries of an inbox never have a sender.
func (e *Entry) addSystemUser() {
	if e.User != "" || bytes.HasPrefix(e.JSON, []byte(`{"user":`)) {
		return
	}
	systemType := []byte(`,"type":"` + TypeSystem + `"`)
	if before, after, isSystem := bytes.Cut(e.JSON, systemType); isSystem {
		from := appendFrom(nil, command.Actor{User: SystemUser}, "", "")
		e.JSON = slices.Concat(before, systemType, from, after)
	}
}

func versionOfEntry(b []byte) byte {
	if len(b) > 0 && (b[0] == entryVersionMore || b[0] == entryVersionWas) {
		return b[0]
	}
	return entryVersion
}

// entryPos decodes only the position of a stored entry.
func entryPos(seq uint64, b []byte) (uint64, error) {
	r := readRecord(b, versionOfEntry(b))
	pos := r.Uvarint()
	if r.Bad {
		return 0, fmt.Errorf("%w: seq %d", r.Fault(ErrEntry), seq)
	}
	return pos, nil
}

// appendJSON appends the delivered form. Only the display name and the device are escaped, because the other names
// never need it. tail has the remaining JSON members, each with a leading comma.
func appendJSON(dst []byte, r RoomKey, e *Entry, from command.Actor, role Role, tail []byte) []byte {
	dst = appendLogName(dst, r)
	dst = strconv.AppendUint(dst, e.Seq, 10)
	dst = append(dst, `,"n":`...)
	dst = strconv.AppendUint(dst, e.N, 10)
	dst = append(dst, `,"ts":`...)
	dst = strconv.AppendInt(dst, e.TS, 10)
	dst = append(dst, `,"type":"`...)
	dst = append(dst, e.Type...)
	dst = append(dst, '"')
	dst = appendFrom(dst, from, role, e.Device)
	dst = append(dst, tail...)
	return append(dst, '}')
}

// appendFrom appends the member "from" with a leading comma, or nothing if there is no user.
func appendFrom(dst []byte, from command.Actor, role Role, device string) []byte {
	if from.User == "" {
		return dst
	}
	dst = append(dst, `,"from":{"user":"`...)
	dst = append(dst, from.User...)
	dst = append(dst, '"')
	if from.Name != "" {
		dst = append(dst, `,"name":`...)
		dst = command.AppendString(dst, from.Name)
	}
	if role != "" && from.User != DeletedUser {
		dst = append(dst, `,"role":"`...)
		dst = append(dst, role...)
		dst = append(dst, '"')
	}
	if from.Level != nil {
		dst = append(dst, `,"level":`...)
		dst = strconv.AppendInt(dst, *from.Level, 10)
	}
	if device != "" {
		dst = append(dst, `,"device":`...)
		dst = command.AppendString(dst, device)
	}
	if from.User == DeletedUser {
		dst = append(dst, `,"deleted":true`...)
	}
	return append(dst, '}')
}

// appendLogName appends the beginning of the delivered form of an entry: with the room, with the user of the inbox, or
// with neither for a broadcast.
func appendLogName(dst []byte, k RoomKey) []byte {
	name, inbox := k.InboxUser()
	switch {
	case inbox:
		dst = append(append(dst, `{"user":"`...), name...)
	case k.IsBroadcast():
		return append(dst, `{"seq":`...)
	default:
		dst = append(append(dst, `{"room":"`...), k.Room...)
	}
	return append(dst, `","seq":`...)
}

// size returns the bytes that the entry adds to the total of the room.
func (e *Entry) size() uint64 {
	if e.Erased > 0 {
		return e.Erased
	}
	if e.Was > 0 {
		return e.Was
	}
	return uint64(len(e.JSON))
}
