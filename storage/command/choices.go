package command

import "slices"

// Notify says which messages of a room notify a member.
type Notify byte

// Values of Notify. The zero value is no choice: the room's setting or its size decides.
const (
	NotifyDefault Notify = iota
	NotifyAll
	NotifyMentions
	NotifyNone
)

var notifyNames = [...]string{"default", "all", "mentions", "none"}

// Known reports whether this build has the value.
func (n Notify) Known() bool { return int(n) < len(notifyNames) }

// String returns the name used in JSON.
func (n Notify) String() string { return nameOf(notifyNames[:], n) }

// ParseNotify parses a name used in JSON; ok is false for any other text.
func ParseNotify(s string) (n Notify, ok bool) {
	i := slices.Index(notifyNames[:], s)
	return Notify(max(i, 0)), i >= 0
}

// SetChoices changes what a member has chosen for one room of their list; nil leaves a choice unchanged. Result.TS is the
// log time.
type SetChoices struct {
	Room RoomKey `cbor:"1,keyasint"`
	User string  `cbor:"2,keyasint"`

	Notify  *Notify `cbor:"3,keyasint,omitempty"`
	Seconds uint32  `cbor:"4,keyasint,omitempty"` // how long Notify holds; 0 = no end

	Pinned       *bool `cbor:"5,keyasint,omitempty"`
	Archived     *bool `cbor:"6,keyasint,omitempty"`
	Hidden       *bool `cbor:"7,keyasint,omitempty"`
	MarkedUnread *bool `cbor:"8,keyasint,omitempty"`
}

func (c *SetChoices) valid() bool { return isRoom(c.Room) && ValidName(c.User) }

// Actor returns the member.
func (c *SetChoices) Actor() UserKey { return UserKey{NS: c.Room.NS, User: c.User} }
