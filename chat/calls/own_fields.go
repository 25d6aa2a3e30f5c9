package calls

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// OwnFields are the fields of a room that differ between its readers. Lists and RoomGet show the same. A command that
// changes one calls changeRow of package storage, so that the user's devices get the room on me/rooms and me/changes.
type OwnFields struct {
	VisibleFrom uint64 `json:"visible_from,omitempty" doc:"the first seq that you can read, if the room hides its history or you have cleared it"`

	OwnMute
	Notify   string `json:"notify,omitempty" enum:"mentions,none" doc:"which messages notify you now; absent = all"`
	Mentions uint64 `json:"mentions,omitempty" doc:"unread messages that mention you, at most 100"`
	ListChoices
}

// reader is the state of one user in one room. The store caches all of it.
type reader struct {
	room    *storage.Room
	user    string
	isAdmin bool
	member  command.Member
	mark    storage.Mark // zero if the user is not a member
}

// ownFields returns the fields of one reader. It runs for each read mark, so it must not read the disk for most users.
func (c *Calls) ownFields(x *reader) (own OwnFields, err error) {
	own.VisibleFrom = x.room.VisibleFrom
	own.OwnMute = c.ownMute(x)
	err = c.addChoices(&own, x)
	return own, err
}

// infoFor returns a room as RoomGet shows it to a user.
func (c *Calls) infoFor(r *storage.Room, id auth.Identity, role storage.Role) (info RoomInfo, err error) {
	x := reader{room: r, user: id.User, isAdmin: id.Admin}
	if x.member, err = c.cfg.Store.Member(r.Key, id.User); err != nil {
		return info, err
	}
	if role != "" {
		if x.mark, err = c.cfg.Store.Mark(r.Key, id.User); err != nil {
			return info, err
		}
	}
	info = c.infoOf(r, role)
	info.OwnFields, err = c.ownFields(&x)
	if info.Muted {
		info.MuteReason = c.muteReason(&x)
	}
	return info, err
}
