package command

import (
	"slices"

	"github.com/madang-chat/madang/storage/since"
)

// ChangeMembers invites or removes the first of Users, as far as the limit of one command allows. Only admins may do
// so. Result.Count has the number of users that it has handled, and Result.Refusals names those that it has refused.
type ChangeMembers struct {
	Room       RoomKey  `cbor:"1,keyasint"`
	By         Actor    `cbor:"2,keyasint"`
	Act        Act      `cbor:"3,keyasint"` // ActInvite or ActKick
	Users      []string `cbor:"4,keyasint"`
	Reason     string   `cbor:"5,keyasint,omitempty"`
	MaxMembers uint64   `cbor:"6,keyasint,omitempty"` // limit of members of the room; 0 = no limit
}

func (c *ChangeMembers) valid() bool {
	return isRoom(c.Room) && ValidName(c.By.User) && validNames(c.Users) && (c.Act == ActInvite || c.Act == ActKick)
}

// Actor returns the admin or service key that changes the members.
func (c *ChangeMembers) Actor() UserKey { return c.By.in(c.Room) }

// FillChild copies the next page of a parent's users to its new child. After the last page it changes nothing.
type FillChild struct {
	Room RoomKey `cbor:"1,keyasint"` // the child
}

func (c *FillChild) valid() bool { return isRoom(c.Room) }

// Annotate replaces the annotations of a message, and appends no entry. Only admins may do so. Result.Seq has the
// version of the message's text, and Result.Index the raft index at which a node shows the annotations.
type Annotate struct {
	Room  RoomKey `cbor:"1,keyasint"`
	By    Actor   `cbor:"2,keyasint"`
	Seq   uint64  `cbor:"3,keyasint"`
	Data  []byte  `cbor:"4,keyasint,omitempty"` // a JSON object; nil removes the annotations
	IfVer uint64  `cbor:"5,keyasint,omitempty"` // required version of the text; 0 = any
}

func (c *Annotate) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }

// Actor returns the admin or service key that annotates.
func (c *Annotate) Actor() UserKey { return c.By.in(c.Room) }

// Everybody is the mention of a whole room. No user can have this name.
const Everybody = "all~"

// MentionAll says who may mention a whole room, besides its moderators, admins and service keys.
type MentionAll byte

// Values of MentionAll. By default, members may in a small room.
const (
	MentionAllDefault MentionAll = iota
	MentionAllMembers
	MentionAllOperators
)

var mentionAllNames = [...]string{"default", "members", "operators"}

// Known reports whether this build has the value.
func (m MentionAll) Known() bool { return int(m) < len(mentionAllNames) }

// String returns the name used in JSON.
func (m MentionAll) String() string { return nameOf(mentionAllNames[:], m) }

// ParseMentionAll parses a name used in JSON; ok is false for any other text.
func ParseMentionAll(s string) (m MentionAll, ok bool) {
	return parseName[MentionAll](mentionAllNames[:], s)
}

func (c *Append) hasNewerField(level int) bool {
	return level < since.Communities && slices.Contains(c.Mentions, Everybody)
}

func (c *RoomSet) hasNewerField(level int) bool {
	return level < since.Communities && c.MentionAll != nil
}

func (c *RoomPut) hasNewerField(level int) bool {
	return level < since.Communities && (c.IsQuiet != nil || c.Parent != "" || c.MentionAll != nil)
}

func (c *Import) hasNewerField(level int) bool {
	return level < since.Communities && slices.ContainsFunc(c.Lines, func(l ImportLine) bool {
		return l.Room.isOfCommunity() || l.Annotation != nil || (l.Member != nil && l.Member.Member.IsQuiet)
	})
}

// isOfCommunity reports whether the room has a setting of since.Communities. r may be nil.
func (r *ImportRoom) isOfCommunity() bool {
	return r != nil && (r.IsQuiet || r.Parent != "" || r.MentionAll != MentionAllDefault)
}
