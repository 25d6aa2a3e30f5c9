package calls

import (
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// OwnFields are the fields of a room that differ between its readers. Lists and RoomGet show the same. A command that
// changes one calls Changes.list of package storage, so that the user's devices get the room on me/rooms.
type OwnFields struct{}

// reader is the state of one user in one room. The store caches all of it.
type reader struct {
	room   *storage.Room
	user   string
	member command.Member
	mark   storage.Mark // zero if the user is not a member
}

// ownFields returns the fields of one reader. It runs for each read mark, so it must not read the disk for most users.
func (c *Calls) ownFields(x *reader) (own OwnFields, err error) {
	return own, err
}

// infoFor returns a room as RoomGet shows it to a user.
func (c *Calls) infoFor(r *storage.Room, user string, role storage.Role) (info RoomInfo, err error) {
	x := reader{room: r, user: user}
	if x.member, err = c.cfg.Store.Member(r.Key, user); err != nil {
		return info, err
	}
	if role != "" {
		if x.mark, err = c.cfg.Store.Mark(r.Key, user); err != nil {
			return info, err
		}
	}
	info = infoOf(r, role)
	info.OwnFields, err = c.ownFields(&x)
	return info, err
}
