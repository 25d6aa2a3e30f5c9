package command

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/madang-chat/madang/internal/wire"
)

// Append puts a message at the end of a room's log.
type Append struct {
	Room   RoomKey  `cbor:"1,keyasint"`
	From   Actor    `cbor:"2,keyasint"`
	Device string   `cbor:"3,keyasint,omitempty"` // client id; delivered as from.device
	Type   string   `cbor:"4,keyasint"`
	Tail   []byte   `cbor:"5,keyasint"` // JSON members that follow "from", each with a leading comma
	CID    string   `cbor:"6,keyasint,omitempty"`
	Hash   [16]byte `cbor:"7,keyasint,omitempty"` // of type and content; identifies repeats by cid or DUP
	TTL    int64    `cbor:"8,keyasint,omitempty"` // seconds, 0 = for ever

	// Epoch is the epoch of the stored session that sends, 0 = none. A message with an outdated epoch is not appended.
	Epoch    uint64 `cbor:"9,keyasint,omitempty"`
	Dup      bool   `cbor:"10,keyasint,omitempty"` // the PUBLISH had DUP=1
	PacketID uint16 `cbor:"11,keyasint,omitempty"`

	// AutoCreate is the kind of the room to create if it does not exist, 0 = refuse the message. Broadcast means that
	// the sender may broadcast.
	AutoCreate  RoomKind `cbor:"12,keyasint,omitempty"`
	RoomsPerDay int      `cbor:"13,keyasint,omitempty"` // limit of rooms created this way per user and day, 0 = no limit
	// GuestsRead opens a public room that the message creates to guests. From level 8 on.
	GuestsRead bool `cbor:"160,keyasint,omitempty"`
	// ByService means that a service key sends for the user. It is set only under the rule OnlyContacts, and so from level 3 on.
	ByService bool `cbor:"100,keyasint,omitempty"`

	Target   uint64 `cbor:"14,keyasint,omitempty"` // seq of the message that an edit, a delete or a reaction refers to
	Reason   string `cbor:"15,keyasint,omitempty"` // of a delete by a moderator; kept in the room's audit log
	ReplyTo  uint64 `cbor:"16,keyasint,omitempty"` // seq of the message that this one answers
	Collapse string `cbor:"20,keyasint,omitempty"`
	Emoji    string `cbor:"18,keyasint,omitempty"` // of a reaction
	Off      bool   `cbor:"19,keyasint,omitempty"` // of a reaction: remove it
	Many     bool   `cbor:"31,keyasint,omitempty"` // of a reaction: many users are online, so count it without an entry

	Mentions []string `cbor:"30,keyasint,omitempty"` // users; members among them get a notification in their inbox

	Files []string `cbor:"140,keyasint,omitempty"` // ids of the sender's uploads to the room; from level 3 on

	// Fingerprint is a hash of the text as screens show it, for the setting no_repeats; 0 = no text. From level 7 on.
	Fingerprint uint64 `cbor:"150,keyasint,omitempty"`
}

// SilentTail begins the tail of a silent message.
const SilentTail = `,"silent":true`

func (c *Append) valid() bool {
	return c.hasValidNames() && ValidName(c.From.User) && !slices.ContainsFunc(c.Files, func(id string) bool { return !ValidFileID(id) })
}

// validWill is valid for an Append that is stored as a will. It does not check the sender, which is the user of the
// session.
func (c *Append) validWill() bool { return c.hasValidNames() && len(c.Files) == 0 }

func (c *Append) hasValidNames() bool {
	for _, u := range c.Mentions {
		if !ValidName(u) {
			return false
		}
	}
	return (isRoom(c.Room) || validRoom(c.Room) && c.Room.IsBroadcast()) && ValidName(c.Type)
}

// Nearly all commands in the log are an Append, so it has its own compact encoding. After version and kind follow
//
//	flags          1 admin, 2 guest, 4 dup, 8 level present, 16 hash present, 32 refers to messages, 64 reaction removed,
//	               128 more flags
//	sized x 7      namespace, room, user, name, device, type, cid (uvarint length, bytes)
//	varints        ttl, rooms per day, level (if present)
//	uvarints       epoch, packet id, kind of room to make
//	hash           16 bytes (if present)
//	target, reply to (uvarints), reason, emoji, collapse key (sized; all if one is present)
//	more flags     uvarint: 1 mentions, 2 many are online, 16 by a service, 32 files, 64 fingerprint,
//	               128 guests read (if present)
//	mentions       uvarint count, names with length (if present)
//	files          uvarint count, ids with length (if present)
//	fingerprint    uvarint (if present)
//	the rest       tail
//
// A Will contains the same struct as CBOR.
const (
	appendAdmin = 1 << iota
	appendGuest
	appendDup
	appendLevel
	appendHash
	appendRefers
	appendOff
	appendMore
	appendFlagsKnown = 1<<iota - 1
)

const (
	moreMentions = 1 << iota
	moreMany
	moreFlagsKnown  = 1<<iota - 1 | moreByService | moreFiles | moreFingerprint | moreGuestsRead
	moreByService   = 16
	moreFiles       = 32
	moreFingerprint = 64
	moreGuestsRead  = 128
)

func (c *Append) appendTo(b []byte) []byte {
	var flags byte
	for _, f := range [...]struct {
		on  bool
		bit byte
	}{
		{c.From.Admin, appendAdmin},
		{c.From.Guest, appendGuest},
		{c.Dup, appendDup},
		{c.From.Level != nil, appendLevel},
		{c.Hash != [16]byte{}, appendHash},
		{c.Target != 0 || c.ReplyTo != 0 || c.Reason != "" || c.Emoji != "" || c.Collapse != "", appendRefers},
		{c.Off, appendOff},
		{len(c.Mentions) > 0 || c.Many || c.ByService || len(c.Files) > 0 || c.Fingerprint != 0 || c.GuestsRead, appendMore},
	} {
		if f.on {
			flags |= f.bit
		}
	}
	b = append(b, flags)
	for _, s := range [...]string{c.Room.NS, c.Room.Room, c.From.User, c.From.Name, c.Device, c.Type, c.CID} {
		b = wire.AppendSized(b, s)
	}
	b = binary.AppendVarint(b, c.TTL)
	b = binary.AppendVarint(b, int64(c.RoomsPerDay))
	if c.From.Level != nil {
		b = binary.AppendVarint(b, *c.From.Level)
	}
	b = binary.AppendUvarint(b, c.Epoch)
	b = binary.AppendUvarint(b, uint64(c.PacketID))
	b = binary.AppendUvarint(b, uint64(c.AutoCreate))
	if flags&appendHash != 0 {
		b = append(b, c.Hash[:]...)
	}
	if flags&appendRefers != 0 {
		for _, v := range [...]uint64{c.Target, c.ReplyTo} {
			b = binary.AppendUvarint(b, v)
		}
		b = wire.AppendSized(wire.AppendSized(wire.AppendSized(b, c.Reason), c.Emoji), c.Collapse)
	}
	if flags&appendMore != 0 {
		b = c.appendMore(b)
	}
	return append(b, c.Tail...)
}

// decode fills c from b. All names share one newly allocated string; Tail aliases b.
func (c *Append) decode(b []byte) error {
	r := wire.Reader{Rest: b}
	flag := r.Fixed(1)
	if r.Bad || flag[0]&^byte(appendFlagsKnown) != 0 {
		return fmt.Errorf("%w (append)", r.Fault(ErrDamaged))
	}
	flags := flag[0]
	var sizes [7]int
	var names [7][]byte
	all := r.Rest
	for i := range names {
		names[i] = r.Sized()
		sizes[i] = len(all) - len(r.Rest) // end of the name in all
	}
	if r.Bad {
		return fmt.Errorf("%w (append)", r.Fault(ErrDamaged))
	}
	shared := string(all[:sizes[6]])
	name := func(i int) string { return shared[sizes[i]-len(names[i]) : sizes[i]] }
	*c = Append{
		Room:   RoomKey{NS: name(0), Room: name(1)},
		From:   Actor{User: name(2), Name: name(3), Admin: flags&appendAdmin != 0, Guest: flags&appendGuest != 0},
		Device: name(4), Type: name(5), CID: name(6), Dup: flags&appendDup != 0,
	}
	c.TTL = r.Varint()
	perDay := r.Varint()
	if flags&appendLevel != 0 {
		level := r.Varint()
		c.From.Level = &level
	}
	c.Epoch = r.Uvarint()
	packet, kind := r.Uvarint(), r.Uvarint()
	if flags&appendHash != 0 {
		copy(c.Hash[:], r.Fixed(uint64(len(c.Hash))))
	}
	if flags&appendRefers != 0 {
		c.Target, c.ReplyTo = r.Uvarint(), r.Uvarint()
		c.Reason, c.Emoji, c.Collapse = string(r.Sized()), string(r.Sized()), string(r.Sized())
	}
	c.Off = flags&appendOff != 0
	if flags&appendMore != 0 {
		c.decodeMore(&r)
	}
	if r.Bad || packet > math.MaxUint16 || kind > math.MaxUint8 || perDay < math.MinInt32 || perDay > math.MaxInt32 {
		return fmt.Errorf("%w (append)", r.Fault(ErrDamaged))
	}
	c.RoomsPerDay, c.PacketID, c.AutoCreate = int(perDay), uint16(packet), RoomKind(kind)
	c.Tail = r.Rest
	return nil
}

// appendMore writes the optional fields of the second flags field.
func (c *Append) appendMore(b []byte) []byte {
	var more uint64
	if len(c.Mentions) > 0 {
		more |= moreMentions
	}
	if c.Many {
		more |= moreMany
	}
	if c.ByService {
		more |= moreByService
	}
	if len(c.Files) > 0 {
		more |= moreFiles
	}
	if c.Fingerprint != 0 {
		more |= moreFingerprint
	}
	if c.GuestsRead {
		more |= moreGuestsRead
	}
	b = appendNames(appendNames(binary.AppendUvarint(b, more), c.Mentions), c.Files)
	if c.Fingerprint != 0 {
		b = binary.AppendUvarint(b, c.Fingerprint)
	}
	return b
}

// appendNames writes a list with its length, or nothing if it is empty.
func appendNames(b []byte, names []string) []byte {
	if len(names) > 0 {
		b = binary.AppendUvarint(b, uint64(len(names)))
	}
	for _, name := range names {
		b = wire.AppendSized(b, name)
	}
	return b
}

// decodeMore reads the optional fields of the second flags field.
func (c *Append) decodeMore(r *wire.Reader) {
	more := r.Uvarint()
	if more&^moreFlagsKnown != 0 {
		r.Bad, r.Newer = true, true
		return
	}
	c.Many = more&moreMany != 0
	c.ByService = more&moreByService != 0
	c.GuestsRead = more&moreGuestsRead != 0
	if more&moreMentions != 0 {
		c.Mentions = readNames(r)
	}
	if more&moreFiles != 0 {
		c.Files = readNames(r)
	}
	if more&moreFingerprint != 0 {
		c.Fingerprint = r.Uvarint()
	}
}

func readNames(r *wire.Reader) (names []string) {
	for n := r.Uvarint(); n > 0 && !r.Bad; n-- {
		names = append(names, string(r.Sized()))
	}
	return names
}
