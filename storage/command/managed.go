package command

import (
	"slices"
	"strings"
)

// RoomPut creates a managed room, or brings it to the given state; nil leaves a setting unchanged. Only admins may do
// so. It changes everything or nothing. Result.Index is the raft index at which a node shows the state.
type RoomPut struct {
	Room       RoomKey     `cbor:"1,keyasint"`
	By         Actor       `cbor:"2,keyasint"`
	Name       *string     `cbor:"3,keyasint,omitempty"`
	Attributes []Attribute `cbor:"4,keyasint,omitempty"` // changes of attributes

	SetsMembers bool        `cbor:"5,keyasint,omitempty"` // Members is the whole list, also if it is empty
	Members     []PutMember `cbor:"6,keyasint,omitempty"`

	// These fields exist from level 6 on. Kind must be that of the room, if the room exists.
	Kind        *RoomKind    `cbor:"7,keyasint,omitempty"`
	Guest       *GuestAccess `cbor:"8,keyasint,omitempty"`
	HideHistory *bool        `cbor:"9,keyasint,omitempty"`
	Frozen      *bool        `cbor:"10,keyasint,omitempty"`
	Slow        *int64       `cbor:"11,keyasint,omitempty"`
	MaxLength   *uint32      `cbor:"12,keyasint,omitempty"`
	NoFiles     *bool        `cbor:"13,keyasint,omitempty"`

	// These fields exist from level 7 on.
	MinLevel  *int64 `cbor:"14,keyasint,omitempty"`
	NoRepeats *bool  `cbor:"15,keyasint,omitempty"`

	// These fields exist from level 9 on. Parent must be that of the room, if the room exists.
	IsQuiet    *bool       `cbor:"16,keyasint,omitempty"`
	Parent     string      `cbor:"17,keyasint,omitempty"`
	MentionAll *MentionAll `cbor:"18,keyasint,omitempty"`
}

// PutMember is a member of a managed room. An empty name or picture leaves that of the user unchanged.
type PutMember struct {
	User    string `cbor:"1,keyasint"`
	Name    string `cbor:"2,keyasint,omitempty"`
	Fold    string `cbor:"3,keyasint,omitempty"` // Name in lower case, for searches
	Picture string `cbor:"4,keyasint,omitempty"`

	// These fields exist from level 6 on.
	Role     Role `cbor:"5,keyasint,omitempty"` // An empty role leaves that of a member unchanged.
	IsUnread bool `cbor:"6,keyasint,omitempty"` // A new member gets the readable history as unread.
}

func (c *RoomPut) valid() bool {
	isInvalid := func(m PutMember) bool { return !validPerson(m.User) || !ValidName(m.Fold) }
	return isRoom(c.Room) && !strings.Contains(c.Room.Room, "~") && ValidName(c.By.User) && ValidName(c.Parent) &&
		!slices.ContainsFunc(c.Members, isInvalid)
}

// Actor returns the admin or service key that sets the state.
func (c *RoomPut) Actor() UserKey { return c.By.in(c.Room) }

// ServicePrefix begins the name under which a service key acts.
const ServicePrefix = "svc~"

// IsService reports whether the actor is a service key that acts as itself.
func (a *Actor) IsService() bool { return strings.HasPrefix(a.User, ServicePrefix) }
