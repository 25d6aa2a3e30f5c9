package calls

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// GroupSettings are the settings of large groups that rows, meta and room.get share.
type GroupSettings struct {
	Parent     string `json:"parent,omitempty" doc:"the room whose members, roles, mutes and bans this one has"`
	MentionAll string `json:"mention_all,omitempty" enum:"operators" doc:"who may mention all~; absent = all members"`
}

// GroupSettingsOf returns the settings with their defaults applied.
func GroupSettingsOf(r *storage.Room) GroupSettings {
	out := GroupSettings{Parent: r.Parent}
	if !r.MembersMentionAll() {
		out.MentionAll = command.MentionAllOperators.String()
	}
	return out
}

// ReadMentionAll reads the setting mention_all; nil stays nil.
func ReadMentionAll(name *string) (*command.MentionAll, error) {
	if name == nil {
		return nil, nil
	}
	who, ok := command.ParseMentionAll(*name)
	if !ok {
		return nil, problem.New(problem.BadPayload, "mention_all must be members, operators or default, not %.40q.", *name)
	}
	return &who, nil
}

// RosterOf returns the room that has the moderation of a room's users: its parent, or else the room itself.
func (c *Calls) RosterOf(k storage.RoomKey) storage.RoomKey {
	if r, _ := c.cfg.Store.Room(k); r != nil { // The caller's next read or write reports a broken store.
		return r.Roster()
	}
	return k
}

// withChildren returns a room, and those of its children that the caller may read.
func (c *Calls) withChildren(id auth.Identity, parent *storage.Room) []*storage.Room {
	rooms := []*storage.Room{parent}
	for _, name := range parent.Children {
		if child, _, err := c.Readable(id, name); err == nil { // It may be deleted by now, or still be filling.
			rooms = append(rooms, child)
		}
	}
	return rooms
}
