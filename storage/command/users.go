package command

import (
	"slices"
	"strings"
)

// Contact adds a user to the contacts of another user, or removes them. For the added user this is a request: a
// FollowUp updates their inbox and their list. Two users who have added each other are mutual contacts. Repeating the
// command changes nothing.
type Contact struct {
	NS    string `cbor:"1,keyasint"`
	User  string `cbor:"2,keyasint"`
	Name  string `cbor:"3,keyasint,omitempty"` // display name of the user, shown with the request
	Other string `cbor:"4,keyasint"`
	On    bool   `cbor:"5,keyasint"`
	Max   int    `cbor:"6,keyasint,omitempty"` // limit of contacts of one user, 0 = no limit

	PerDay int `cbor:"7,keyasint,omitempty"` // limit of contacts added per day, 0 = no limit
}

func (c *Contact) valid() bool { return ValidName(c.NS) && validPerson(c.User) && validPerson(c.Other) }

// Actor returns the user whose contacts change.
func (c *Contact) Actor() UserKey { return UserKey{NS: c.NS, User: c.User} }

// Block makes a user block another user, or unblock them. Commands check the record of the pair, which is stored by the
// name of their direct room even if that room does not exist. A FollowUp updates the user's own list. Repeating the
// command changes nothing.
type Block struct {
	NS    string `cbor:"1,keyasint"`
	User  string `cbor:"2,keyasint"`
	Other string `cbor:"3,keyasint"`
	On    bool   `cbor:"4,keyasint"`
}

func (c *Block) valid() bool { return ValidName(c.NS) && validPerson(c.User) && validPerson(c.Other) }

// Actor returns the user who blocks.
func (c *Block) Actor() UserKey { return UserKey{NS: c.NS, User: c.User} }

// InboxRead moves the read position of an inbox forward. A position beyond the head is set to the head.
type InboxRead struct {
	NS   string `cbor:"1,keyasint"`
	User string `cbor:"2,keyasint"`
	Seq  uint64 `cbor:"3,keyasint"`
}

func (c *InboxRead) valid() bool { return ValidName(c.NS) && validPerson(c.User) }

// Actor returns the user of the inbox.
func (c *InboxRead) Actor() UserKey { return UserKey{NS: c.NS, User: c.User} }

// HasInbox reports whether a user can have an inbox. Guests and service keys have none.
func HasInbox(user string) bool { return user != "" && !strings.Contains(user, "~") }

// UserKey identifies a user.
type UserKey struct {
	NS   string `cbor:"1,keyasint"`
	User string `cbor:"2,keyasint"`
}

// Attribute is one attribute of a user.
type Attribute struct {
	Name  string `cbor:"1,keyasint"`
	Value []byte `cbor:"2,keyasint,omitempty"` // a JSON value; in a PutUser, nil removes the attribute
}

// PutUser creates or changes a user. Users may change themselves, and admins any user. The proposer checks passwords,
// and which attributes a user may change; the command has only the hash of a password.
//
// With Register, the user must not exist. Only an admin can assign the name of a deleted user again, with Again,
// because rooms and other users may still refer to it.
type PutUser struct {
	Key      UserKey `cbor:"1,keyasint"`
	By       Actor   `cbor:"2,keyasint"`
	Register bool    `cbor:"3,keyasint,omitempty"`
	Again    bool    `cbor:"4,keyasint,omitempty"`
	Name     *string `cbor:"5,keyasint,omitempty"` // display name
	Fold     string  `cbor:"6,keyasint,omitempty"` // lower-case form of the display name, for searches
	Hash     *string `cbor:"7,keyasint,omitempty"` // of the password; "" removes it
	// IfHash is the hash that the user must have now. The old password was checked against it.
	IfHash   *string     `cbor:"8,keyasint,omitempty"`
	Set      []Attribute `cbor:"9,keyasint,omitempty"`
	Disabled *bool       `cbor:"10,keyasint,omitempty"` // the user can neither log in nor write

	If *Condition `cbor:"53,keyasint,omitempty"` // from level 3 on

	// Login is the user's own login, which stays when Hash ends all others. Since level 3.
	Login *Login `cbor:"11,keyasint,omitempty"`

	// Since level 4.
	Link    []byte `cbor:"12,keyasint,omitempty"` // hash of a new password link
	LinkTTL int64  `cbor:"13,keyasint,omitempty"` // ms
	IfLink  []byte `cbor:"14,keyasint,omitempty"` // hash of the link that the user must have now

	// Since level 5.
	LinkMaker *LinkMaker `cbor:"58,keyasint,omitempty"` // with Link
	IsNew     bool       `cbor:"59,keyasint,omitempty"` // the name must be free, as Store.IsNameFree defines it
}

// LinkMaker is the admin or service key that has made a password link. It has the source of their role, and nothing
// of their login, since the link outlives a logout.
type LinkMaker struct {
	User        string `cbor:"1,keyasint"`
	Method      string `cbor:"2,keyasint"`           // of the authentication
	Key         string `cbor:"3,keyasint,omitempty"` // hash of the service key
	Signer      string `cbor:"4,keyasint,omitempty"` // fingerprint of the issuer's key that has signed the role
	AdminByHook bool   `cbor:"5,keyasint,omitempty"`
}

func (c *PutUser) valid() bool {
	for i := range c.Set {
		if !ValidName(c.Set[i].Name) {
			return false
		}
	}
	return validUser(c.Key) && ValidName(c.Fold)
}

// PutSettings changes private settings of a user. With IfVer it changes nothing if one of them was changed after that
// version. Result.Version is the version of the settings.
type PutSettings struct {
	Key   UserKey     `cbor:"1,keyasint"`
	Set   []Attribute `cbor:"2,keyasint"`
	IfVer *uint64     `cbor:"3,keyasint,omitempty"`

	If *Condition `cbor:"53,keyasint,omitempty"` // from level 3 on

	// Privacy is the meaning of the setting madang.privacy, if Set has it. Since level 3.
	Privacy *Privacy `cbor:"80,keyasint,omitempty"`
}

// Privacy is a set of things that a user hides from other users.
type Privacy uint8

// What a user can hide.
const (
	HideReceipts Privacy = 1 << iota // read and delivered marks
	HidePresence                     // whether the user is online, and the last activity
)

// Has reports whether the set has a flag.
func (p Privacy) Has(flag Privacy) bool { return p&flag != 0 }

func (c *PutSettings) valid() bool {
	return ValidName(c.Key.NS) && validPerson(c.Key.User) &&
		!slices.ContainsFunc(c.Set, func(a Attribute) bool { return a.Name == "" || !ValidName(a.Name) })
}

// Actor returns the user of the settings.
func (c *PutSettings) Actor() UserKey { return c.Key }

// DeleteMode says what happens to the messages of a deleted user.
type DeleteMode string

// Modes of a deletion. Both remove the name of the writer.
const (
	Anonymise DeleteMode = "anonymise" // the content of the messages stays
	Erase     DeleteMode = "erase"     // stubs replace the messages, as if they were deleted
)

// DeleteUser deletes a user: the name can no longer log in or do anything, and searches do not find it. DeletePage
// commands then remove the data in rooms, page by page, because there may be any number of rooms and messages.
type DeleteUser struct {
	Key  UserKey    `cbor:"1,keyasint"`
	By   Actor      `cbor:"2,keyasint"`
	Mode DeleteMode `cbor:"3,keyasint"`

	If *Condition `cbor:"53,keyasint,omitempty"` // from level 3 on
}

func (c *DeleteUser) valid() bool { return validUser(c.Key) }

// DeletePage is one step of a deletion. It ends memberships, or removes the name from entries and state keys of one
// room. The position reached is stored, so that another leader can continue. A page of an older deletion changes
// nothing. From level 4 on, a page without rooms deletes some of the user's contacts, requests and blocks.
type DeletePage struct {
	Key     UserKey   `cbor:"1,keyasint"`
	Run     uint64    `cbor:"2,keyasint"`           // Deletion.Run
	Leave   []string  `cbor:"3,keyasint,omitempty"` // rooms
	Room    string    `cbor:"4,keyasint,omitempty"` // the room of Entries and States
	Entries []uint64  `cbor:"5,keyasint,omitempty"`
	States  []string  `cbor:"8,keyasint,omitempty"` // state keys
	To      DeletedTo `cbor:"6,keyasint"`
	Done    bool      `cbor:"7,keyasint,omitempty"`
}

func (c *DeletePage) valid() bool {
	return validUser(c.Key) && !slices.ContainsFunc(c.States, func(s string) bool { return !ValidName(s) || s == "" })
}

// ForgetUser is a step of a deletion after the entries. It deletes or rewrites the records under Keys, as the table of
// records says. A record that does not name the user stays as it is.
type ForgetUser struct {
	Key  UserKey  `cbor:"1,keyasint"`
	Run  uint64   `cbor:"2,keyasint"` // Deletion.Run
	Keys [][]byte `cbor:"3,keyasint"` // of the store
}

func (c *ForgetUser) valid() bool {
	return validUser(c.Key) && !slices.ContainsFunc(c.Keys, func(k []byte) bool { return len(k) == 0 })
}

// DeletedTo is the position of a deletion. Rooms are processed in byte order, then the entries of each room.
type DeletedTo struct {
	Room string `cbor:"1,keyasint,omitempty"` // "" = the memberships have not ended yet
	Seq  uint64 `cbor:"2,keyasint,omitempty"`
}
