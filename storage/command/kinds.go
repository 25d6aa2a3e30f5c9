package command

import "slices"

// RoomKind says who may read and write a room.
type RoomKind byte

// Kinds of rooms. The zero value is not a kind.
const (
	Public  RoomKind = iota + 1 // any user reads and writes without joining
	Private                     // members only
	Direct                      // two users
)

var kindNames = [...]string{"", "public", "private", "direct"}

// String returns the name used in JSON, "" for an unknown kind.
func (k RoomKind) String() string { return nameOf(kindNames[:], k) }

// ParseRoomKind parses a name used in JSON; ok is false for any other text.
func ParseRoomKind(s string) (k RoomKind, ok bool) { return parseName[RoomKind](kindNames[:], s) }

// Known reports whether k is a kind of room that users can create.
func (k RoomKind) Known() bool { return k >= Public && k <= Direct }

// GuestAccess says what guests may do in a room.
type GuestAccess byte

// Levels of guest access. With GuestDefault, guests read public rooms and have no access to other rooms. From cluster
// level 8 on, the only public rooms that get it are managed ones.
const (
	GuestDefault GuestAccess = iota
	GuestNone
	GuestRead
	GuestWrite
)

var guestNames = [...]string{"", "none", "read", "write"}

// String returns the name used in JSON, "" for the default.
func (g GuestAccess) String() string { return nameOf(guestNames[:], g) }

// ParseGuestAccess parses a name used in JSON; ok is false for any other text.
func ParseGuestAccess(s string) (g GuestAccess, ok bool) {
	return parseName[GuestAccess](guestNames[:], s)
}

// Known reports whether g is a valid value.
func (g GuestAccess) Known() bool { return g <= GuestWrite }

// StateBy says who may set the state keys of a room.
type StateBy byte

// Values of StateBy. The zero value allows every member.
const (
	StateByMembers StateBy = iota
	StateByOperators
)

var stateByNames = [...]string{"members", "operators"}

// String returns the name used in JSON.
func (s StateBy) String() string { return nameOf(stateByNames[:], s) }

// ParseStateBy parses a name used in JSON; ok is false for any other text.
func ParseStateBy(s string) (by StateBy, ok bool) { return parseName[StateBy](stateByNames[:], s) }

// BeforeSend says whether the before-send hook checks the messages of a room, and what happens if it does not answer.
type BeforeSend byte

// Values of BeforeSend. The zero value uses the configuration.
const (
	BeforeSendDefault BeforeSend = iota
	BeforeSendOff
	BeforeSendOpen   // without an answer, the message is accepted
	BeforeSendClosed // without an answer, the message is refused
)

var beforeSendNames = [...]string{"default", "off", "open", "closed"}

// String returns the name used in JSON.
func (b BeforeSend) String() string { return nameOf(beforeSendNames[:], b) }

// Loosens reports whether b can let a message pass that the configuration would refuse.
func (b BeforeSend) Loosens() bool { return b == BeforeSendOff || b == BeforeSendOpen }

// ParseBeforeSend parses a name used in JSON; ok is false for any other text.
func ParseBeforeSend(s string) (b BeforeSend, ok bool) {
	return parseName[BeforeSend](beforeSendNames[:], s)
}

// nameOf returns the name of a value; "" = unknown.
func nameOf[T ~byte](names []string, value T) string {
	if int(value) < len(names) {
		return names[value]
	}
	return ""
}

// parseName returns the value that has a name. No value has the empty name.
func parseName[T ~byte](names []string, name string) (value T, ok bool) {
	if i := slices.Index(names, name); i >= 0 && name != "" {
		return T(i), true
	}
	return 0, false
}

// Role is the role of a user in a room.
type Role string

// Roles of users in rooms.
const (
	RoleOwner    Role = "owner"
	RoleOperator Role = "operator"
	RoleMember   Role = "member"
	RoleGuest    Role = "guest"
)

// Member is the state of a user in a room: the membership, and mutes and bans. Muted and Banned are the log times (ms)
// at which they end: Forever = no end, 0 = not muted or banned. Users who are not members can have them too.
type Member struct {
	Role   Role   `cbor:"1,keyasint"`
	Since  uint64 `cbor:"2,keyasint"` // seq of the entry that announced the membership; the head if it began with the room
	At     int64  `cbor:"3,keyasint"` // log time, ms
	Muted  int64  `cbor:"4,keyasint,omitempty"`
	Banned int64  `cbor:"5,keyasint,omitempty"`

	Cleared uint64 `cbor:"95,keyasint,omitempty"` // seq up to which the member has cleared the history; from level 3 on

	IsManaged bool `cbor:"105,keyasint,omitempty"` // only in a user's list: the room is managed; from level 5 on

	MuteSeq uint64 `cbor:"115,keyasint,omitempty"` // seq of the entry with the reason of the mute; from level 7 on

	Consent Consent `cbor:"144,keyasint,omitempty"` // from cluster level 8 on

	// From cluster level 9 on.
	IsQuiet  bool `cbor:"145,keyasint,omitempty"` // the membership has begun without an entry, after Since
	IsHidden bool `cbor:"146,keyasint,omitempty"` // with IsQuiet: the room was hiding its history at that time
}

// First returns the seq of the first entry of a membership.
func (m Member) First() uint64 {
	if m.IsQuiet {
		return m.Since + 1
	}
	return m.Since
}

// Consent says whether a member has accepted a room, which then shows their presence.
type Consent uint8

// States of a member's consent.
const (
	ConsentUnknown Consent = iota // not recorded
	ConsentPending                // another user has added the member
	ConsentGiven                  // the member has written in the room, or has joined it
)

// Forever is a time that never comes. It is below 2^53, so that JSON clients can represent it exactly.
const Forever = 1<<53 - 1

// Restricted reports whether the user has a mute or a ban, including ended ones.
func (m Member) Restricted() bool { return m.Muted != 0 || m.Banned != 0 }

// Silenced returns Banned, Muted or Done for a user at a log time, and the remaining time in ms, 0 = no end.
func (m Member) Silenced(now int64) (is Outcome, ms int64) {
	until := m.Banned
	switch {
	case m.Banned > now:
		is = Banned
	case m.Muted > now:
		is, until = Muted, m.Muted
	default:
		return Done, 0
	}
	if until == Forever {
		return is, 0
	}
	return is, until - now
}

// Known reports whether the member has any state to store.
func (m Member) Known() bool { return m.Role != "" || m.Muted != 0 || m.Banned != 0 }
