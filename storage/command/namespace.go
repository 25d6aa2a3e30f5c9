package command

import (
	"slices"
)

// Rule is the value of a rule of a namespace. Its name is that of the API. "" is the default of each rule.
type Rule string

// Values of rules other than their defaults.
const (
	OnlyAdmins     Rule = "admins"     // CreateRooms
	AllMembers     Rule = "members"    // Invite
	OnlyOwners     Rule = "owners"     // Invite
	OnlyContacts   Rule = "contacts"   // WriteToStrangers
	FindRegistered Rule = "registered" // FindUsers: only users who were registered
	FindNone       Rule = "none"       // FindUsers: only admins search
	Mask           Rule = "mask"       // OnForbidden
)

// SetRules changes rules of a namespace; nil leaves a rule unchanged. Only admins may do so.
type SetRules struct {
	NS string `cbor:"1,keyasint"`
	By Actor  `cbor:"2,keyasint"`

	CreateRooms       *Rule `cbor:"3,keyasint,omitempty"`
	Invite            *Rule `cbor:"4,keyasint,omitempty"`
	WriteToStrangers  *Rule `cbor:"5,keyasint,omitempty"`
	AcceptInvitations *bool `cbor:"6,keyasint,omitempty"`
	FindUsers         *Rule `cbor:"7,keyasint,omitempty"`

	ForbiddenWords *List `cbor:"8,keyasint,omitempty"`
	ForbiddenLinks *List `cbor:"9,keyasint,omitempty"`
	OnForbidden    *Rule `cbor:"10,keyasint,omitempty"`
	AllowedWords   *List `cbor:"11,keyasint,omitempty"` // from level 4
	StreamWriters  *List `cbor:"12,keyasint,omitempty"` // from level 4

	EditWindow *int64 `cbor:"13,keyasint,omitempty"` // seconds; from level 8
}

// PutNamespace creates a namespace, or changes it for the operator; nil leaves a setting unchanged. Result.Created is
// true for the first one.
type PutNamespace struct {
	NS    string   `cbor:"1,keyasint"`
	Rules SetRules `cbor:"2,keyasint"` // without NS and By

	MaxUsers     *int64 `cbor:"3,keyasint,omitempty"`
	MaxFileBytes *int64 `cbor:"4,keyasint,omitempty"`
	IsSuspended  *bool  `cbor:"5,keyasint,omitempty"`
}

func (c *PutNamespace) valid() bool { return c.NS != "" && ValidName(c.NS) }

// CountUsage adds the next page of records from before level 8 to the counters of their namespaces. After the last page
// it changes nothing.
type CountUsage struct{}

func (c *CountUsage) valid() bool { return true }

// List is a new list of texts. It is a struct, so that an empty list differs from none.
type List struct {
	Items []string `cbor:"1,keyasint,omitempty"`
}

func (c *SetRules) valid() bool { return c.NS != "" && ValidName(c.NS) && ValidName(c.By.User) }

// Actor returns the admin who changes the rules.
func (c *SetRules) Actor() UserKey { return UserKey{NS: c.NS, User: c.By.User} }

// Known reports whether each rule in the command has one of its values.
func (c *SetRules) Known() bool {
	is := func(r *Rule, values ...Rule) bool { return r == nil || *r == "" || slices.Contains(values, *r) }
	return is(c.CreateRooms, OnlyAdmins) && is(c.Invite, AllMembers, OnlyOwners) && is(c.WriteToStrangers, OnlyContacts) &&
		is(c.FindUsers, FindRegistered, FindNone) && is(c.OnForbidden, Mask) &&
		(c.EditWindow == nil || (*c.EditWindow >= 0 && *c.EditWindow <= MaxEditWindow))
}

// MaxEditWindow is the largest value of the rule edit_window, in seconds: ten years.
const MaxEditWindow = 10 * 365 * 24 * 60 * 60

// Decline ends the invitation of a user to a room, at the user's request.
type Decline struct {
	Room RoomKey `cbor:"1,keyasint"`
	By   Actor   `cbor:"2,keyasint"`
}

func (c *Decline) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }
