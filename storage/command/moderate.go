package command

import "slices"

// Act is a moderation action on a room or on a user in it. The names are those of the calls (mod.freeze).
type Act string

// Moderation actions. Each appends a system entry and an audit record, unless it changes nothing.
const (
	ActFreeze   Act = "freeze"
	ActUnfreeze Act = "unfreeze"
	ActSlow     Act = "slow" // sets the Seconds between two messages of a member; 0 disables slow mode
	ActMute     Act = "mute" // for Seconds, 0 = until unmuted; the same for a ban
	ActUnmute   Act = "unmute"
	ActBan      Act = "ban" // also ends the membership and stops the user from reading
	ActUnban    Act = "unban"
	ActKick     Act = "kick"     // ends the membership or the invitation
	ActPin      Act = "pin"      // pins the message Target
	ActUnpin    Act = "unpin"    // unpins the message Target
	ActAnnounce Act = "announce" // publishes Data, also in a frozen room
	ActRole     Act = "role"     // gives a member the role Role
	ActInvite   Act = "invite"   // makes User a member, or asks them if the namespace has AcceptInvitations

	// These actions exist from level 7 on.
	ActMinLevel     Act = "min_level"     // sets the lowest user Level that may write; 0 lets everybody write
	ActNoRepeats    Act = "no_repeats"    // refuses a viewer's recent texts
	ActAllowRepeats Act = "allow_repeats" // undoes ActNoRepeats
	ActClear        Act = "clear"         // deletes the viewers' messages of the last DeleteSeconds
)

// IsAgainstRaids reports whether the action is one of those that level 7 has added.
func (a Act) IsAgainstRaids() bool {
	return a == ActMinLevel || a == ActNoRepeats || a == ActAllowRepeats || a == ActClear
}

// RepeatsAct returns the action that gives the setting no_repeats a value.
func RepeatsAct(noRepeats bool) Act {
	if noRepeats {
		return ActNoRepeats
	}
	return ActAllowRepeats
}

// Moderate performs a moderation action. Owners, operators and admins of the namespace may do so. Only admins may act
// on a user of the same or a higher role. Only owners and admins change roles; an owner may change their own.
type Moderate struct {
	Room       RoomKey `cbor:"1,keyasint"`
	By         Actor   `cbor:"2,keyasint"`
	Act        Act     `cbor:"3,keyasint"`
	User       string  `cbor:"4,keyasint,omitempty"`
	Seconds    int64   `cbor:"5,keyasint,omitempty"`
	Role       Role    `cbor:"6,keyasint,omitempty"`
	Target     uint64  `cbor:"7,keyasint,omitempty"`  // seq
	Reason     string  `cbor:"8,keyasint,omitempty"`  // free text; shown in the room and kept in its audit log
	Data       []byte  `cbor:"9,keyasint,omitempty"`  // a JSON value
	MaxMembers uint64  `cbor:"10,keyasint,omitempty"` // limit of members of the room, for an invitation; 0 = no limit

	// DeleteSeconds lets a mute or ban also delete the user's messages of that many last seconds.
	// It exists from level 6 on.
	DeleteSeconds int64 `cbor:"11,keyasint,omitempty"`

	Level int64 `cbor:"12,keyasint,omitempty"` // user level of ActMinLevel
}

func (c *Moderate) valid() bool {
	return isRoom(c.Room) && ValidName(c.By.User) && ValidName(c.User) && ValidName(string(c.Role))
}

// Actor returns the user who moderates.
func (c *Moderate) Actor() UserKey { return c.By.in(c.Room) }

// EndRestrictions removes the mutes and bans of some users, as far as they have ended. They count for the room's limit
// until then.
type EndRestrictions struct {
	Room  RoomKey  `cbor:"1,keyasint"`
	Users []string `cbor:"2,keyasint,omitempty"`
}

func (c *EndRestrictions) valid() bool { return isRoom(c.Room) && validNames(c.Users) }

// DeleteMessages deletes one page of the messages that a mute, ban or clear covers. Apply leaves other entries as
// they are.
type DeleteMessages struct {
	Room   RoomKey  `cbor:"1,keyasint"`
	Action uint64   `cbor:"2,keyasint"` // This seq names the entry of the action.
	Seqs   []uint64 `cbor:"3,keyasint,omitempty"`
	Before uint64   `cbor:"4,keyasint,omitempty"` // The next page looks below this seq. The last page has 0.

	Reactions []ReactionOf `cbor:"5,keyasint,omitempty"` // reactions that have no entry; from level 7 on
}

// ReactionOf identifies one reaction.
type ReactionOf struct {
	Seq   uint64 `cbor:"1,keyasint"` // of the message
	User  string `cbor:"2,keyasint"`
	Emoji string `cbor:"3,keyasint"`
}

func (c *DeleteMessages) valid() bool {
	return isRoom(c.Room) && !slices.ContainsFunc(c.Reactions, func(r ReactionOf) bool { return !ValidName(r.User) })
}

// PublishDeletions appends an entry of type delete for each message that one page of a clear has erased.
type PublishDeletions struct {
	Room RoomKey `cbor:"1,keyasint"`
	Page uint64  `cbor:"2,keyasint"` // seq of the page's newest message
}

func (c *PublishDeletions) valid() bool { return isRoom(c.Room) }
