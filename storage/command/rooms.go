package command

import (
	"slices"
	"strings"
)

// RoomCreate creates a room with its first owner. It appends an entry only for each further member.
type RoomCreate struct {
	Room  RoomKey     `cbor:"1,keyasint"`
	By    Actor       `cbor:"2,keyasint"` // becomes the owner; without a user the room has none
	Kind  RoomKind    `cbor:"3,keyasint"`
	Name  string      `cbor:"4,keyasint,omitempty"`
	Guest GuestAccess `cbor:"5,keyasint,omitempty"`

	// These fields exist from level 3 on.
	Members    []string    `cbor:"100,keyasint,omitempty"` // invited by the owner, all or none
	MaxMembers uint64      `cbor:"101,keyasint,omitempty"` // limit of members of the room; 0 = no limit
	Attributes []Attribute `cbor:"102,keyasint,omitempty"`
}

func (c *RoomCreate) valid() bool {
	return isRoom(c.Room) && ValidName(c.By.User) && !slices.ContainsFunc(c.Members, func(user string) bool { return !validPerson(user) })
}

// Actor returns the user who creates the room.
func (c *RoomCreate) Actor() UserKey { return c.By.in(c.Room) }

// RoomSet changes settings of a room; nil leaves a setting unchanged. Only owners and admins may do so.
type RoomSet struct {
	Room  RoomKey      `cbor:"1,keyasint"`
	By    Actor        `cbor:"2,keyasint"`
	Name  *string      `cbor:"3,keyasint,omitempty"`
	Guest *GuestAccess `cbor:"4,keyasint,omitempty"`
	Kind  *RoomKind    `cbor:"5,keyasint,omitempty"`

	Notify *Notify `cbor:"90,keyasint,omitempty"` // from level 3 on

	StateBy *StateBy `cbor:"6,keyasint,omitempty"`
	StateMS *int64   `cbor:"7,keyasint,omitempty"`
	LiveMS  *int64   `cbor:"8,keyasint,omitempty"`

	Attributes []Attribute `cbor:"9,keyasint,omitempty"` // changes of attributes; from level 2 on

	BeforeSend *BeforeSend `cbor:"70,keyasint,omitempty"`

	HideHistory *bool `cbor:"95,keyasint,omitempty"` // new members read nothing from before their joining; from level 3 on

	If *Condition `cbor:"53,keyasint,omitempty"` // from level 3 on

	// These fields exist from level 6 on.
	MaxLength *uint32 `cbor:"110,keyasint,omitempty"`
	NoFiles   *bool   `cbor:"111,keyasint,omitempty"`

	MentionAll *MentionAll `cbor:"125,keyasint,omitempty"` // from level 9 on
}

func (c *RoomSet) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }

// Actor returns the user who changes the settings.
func (c *RoomSet) Actor() UserKey { return c.By.in(c.Room) }

// RoomDelete deletes a room with its entries and members. Its head stays, so that a new room of the same name continues
// the numbers.
type RoomDelete struct {
	Room RoomKey `cbor:"1,keyasint"`
	By   Actor   `cbor:"2,keyasint"`

	If *Condition `cbor:"53,keyasint,omitempty"` // from level 3 on
}

func (c *RoomDelete) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }

// Actor returns the user who deletes the room.
func (c *RoomDelete) Actor() UserKey { return c.By.in(c.Room) }

// RemoveMembers ends the memberships, restrictions and invitations of some users in a large room that was deleted.
type RemoveMembers struct {
	Room  RoomKey  `cbor:"1,keyasint"`
	Users []string `cbor:"2,keyasint"`
}

func (c *RemoveMembers) valid() bool { return isRoom(c.Room) && validNames(c.Users) }

// Join makes a user a member of a public room and appends a system entry. Admins and invited users can join private rooms
// too. Joining twice changes nothing.
type Join struct {
	Room       RoomKey `cbor:"1,keyasint"`
	By         Actor   `cbor:"2,keyasint"`
	MaxMembers uint64  `cbor:"3,keyasint,omitempty"` // limit of members of the room; 0 = no limit
}

func (c *Join) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }

// Actor returns the user who joins.
func (c *Join) Actor() UserKey { return c.By.in(c.Room) }

// Leave ends a membership and appends a system entry. Leaving twice changes nothing.
type Leave struct {
	Room RoomKey `cbor:"1,keyasint"`
	By   Actor   `cbor:"2,keyasint"`
}

func (c *Leave) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }

// FollowUp delivers one item of the outbox to the user it concerns. Items are applied once and in the order of their
// numbers. An item that is not the next is a Conflict, an earlier one a Duplicate.
type FollowUp struct {
	ID uint64 `cbor:"1,keyasint"`
}

func (c *FollowUp) valid() bool { return true }

// Trim removes the entries up to and including Upto if a limit allows it: they are older than MaxAge (ms), or outside
// the newest MaxCount entries or MaxBytes. 0 disables a limit. Apply checks the limits again.
type Trim struct {
	Room     RoomKey `cbor:"1,keyasint"`
	Upto     uint64  `cbor:"2,keyasint"`
	MaxAge   int64   `cbor:"3,keyasint,omitempty"`
	MaxCount uint64  `cbor:"4,keyasint,omitempty"`
	MaxBytes uint64  `cbor:"5,keyasint,omitempty"`

	ByRule bool `cbor:"170,keyasint,omitempty"` // The limits are those of the stored rule; from level 8 on.
}

func (c *Trim) valid() bool { return validRoom(c.Room) }

// ForgetCIDs deletes the cids of entries up to Upto. It keeps those that are younger than Window (ms of log time) or among
// the newest Keep entries of the room.
type ForgetCIDs struct {
	Room   RoomKey `cbor:"1,keyasint"`
	Upto   uint64  `cbor:"2,keyasint"`
	Window int64   `cbor:"3,keyasint"`
	Keep   uint64  `cbor:"4,keyasint"`
	// From is the first entry to look at. Without it, Apply steps over the tombstones of all earlier commands.
	From uint64 `cbor:"5,keyasint,omitempty"`
}

func (c *ForgetCIDs) valid() bool { return validRoom(c.Room) }

// Secret sets a secret of the cluster if it has no value yet. The first value wins.
type Secret struct {
	Name  string `cbor:"1,keyasint"`
	Value []byte `cbor:"2,keyasint"`
}

func (c *Secret) valid() bool { return true }

// Kinds of the broker's own logs. They never appear in JSON, and clients cannot create rooms of these kinds.
const (
	Inbox     RoomKind = iota + 64 // notifications for one user, who alone reads them
	Broadcast                      // messages to all users of a namespace
)

const (
	inboxPrefix   = "inbox~"
	broadcastName = "broadcast~"
)

// InboxLog returns the key of a user's inbox.
func InboxLog(ns, user string) RoomKey { return RoomKey{NS: ns, Room: inboxPrefix + user} }

// BroadcastLog returns the key of the broadcast log of a namespace.
func BroadcastLog(ns string) RoomKey { return RoomKey{NS: ns, Room: broadcastName} }

// InboxUser returns the user of an inbox; ok is false if the log is not an inbox.
func (k RoomKey) InboxUser() (user string, ok bool) { return strings.CutPrefix(k.Room, inboxPrefix) }

// IsBroadcast reports whether k is the broadcast log of its namespace.
func (k RoomKey) IsBroadcast() bool { return k.Room == broadcastName }

// IsRoom reports whether k is a room of users, not one of the broker's own logs.
func (k RoomKey) IsRoom() bool { return !k.IsBroadcast() && !strings.HasPrefix(k.Room, inboxPrefix) }

// MarkOf is the new read and delivery position of a member in a room. Zero leaves a position unchanged.
type MarkOf struct {
	Room      RoomKey `cbor:"1,keyasint"`
	User      string  `cbor:"2,keyasint"`
	Read      uint64  `cbor:"3,keyasint,omitempty"`
	Delivered uint64  `cbor:"4,keyasint,omitempty"`
}

// Marks moves read and delivery positions forward, those of many members in one command. Positions beyond the head are
// set to the head. Positions of users who are not members are ignored. The outcome is that of the last one.
type Marks struct {
	Marks []MarkOf `cbor:"1,keyasint"`
}

func (c *Marks) valid() bool {
	for i := range c.Marks {
		if !isRoom(c.Marks[i].Room) || !ValidName(c.Marks[i].User) {
			return false
		}
	}
	return true
}

// SetState sets or deletes a state key of a room. Its last value is replicated, but not part of the log. Members may
// set it, or only operators if the room says so. A user who may not send messages may not set state keys either.
type SetState struct {
	Room    RoomKey `cbor:"1,keyasint"`
	From    Actor   `cbor:"2,keyasint"`
	Key     string  `cbor:"3,keyasint"`
	Data    []byte  `cbor:"4,keyasint,omitempty"` // a JSON value; nil deletes the key
	Base64  bool    `cbor:"5,keyasint,omitempty"` // the string in Data is base64
	IfVer   *uint64 `cbor:"6,keyasint,omitempty"` // required current version; 0 = the key must not be set
	MaxKeys uint64  `cbor:"7,keyasint,omitempty"` // limit of keys of the room; 0 = no limit

	Session string `cbor:"8,keyasint,omitempty"` // client id of the device that sends
	Epoch   uint64 `cbor:"9,keyasint,omitempty"` // epoch of its stored session, 0 = none

	If *Condition `cbor:"53,keyasint,omitempty"` // from level 3 on
}

func (c *SetState) valid() bool {
	return isRoom(c.Room) && ValidName(c.From.User) && ValidName(c.Key) && c.Key != ""
}

// ExpireMessages removes the content of messages whose ttl has passed, as a deletion does. Apply leaves other entries as
// they are.
type ExpireMessages struct {
	Room RoomKey  `cbor:"1,keyasint"`
	Seqs []uint64 `cbor:"2,keyasint"`
}

func (c *ExpireMessages) valid() bool { return validRoom(c.Room) }
