package calls

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// listRow is a room as all lists show it. It is read once, and forUser adds what belongs to one user.
type listRow struct {
	c    *Calls
	room *storage.Room
	ListedRoom
}

func (c *Calls) listRow(r *storage.Room) (*listRow, error) {
	row := &listRow{c: c, room: r, ListedRoom: ListedRoom{
		Room: r.Key.Room, Kind: r.Kind.String(), Name: r.Name, Members: r.Members, Head: r.Head.Seq, N: r.Head.N,
		Attributes: attributesOf(r.Attributes),
	}}
	last, edit, err := c.cfg.Store.LastMessage(r.Key)
	if err != nil {
		return nil, err
	}
	if last != nil {
		h := HeadOf(r.Head, last, edit)
		row.Last = &LastMessage{Seq: last.Seq, TS: last.TS, Type: last.Type, From: h.From, Text: h.Text}
	}
	return row, nil
}

// forUser returns the row for a user who has the state m in the room. peer is the other user of a direct room.
func (row *listRow) forUser(id auth.Identity, m command.Member, peer *Peer) (out ListedRoom, err error) {
	out = row.ListedRoom
	out.Role, out.Peer = m.Role, peer
	x := reader{room: row.room, user: id.User, isAdmin: id.Admin, member: m}
	if m.Role != "" {
		var counts struct{ read, unread uint64 }
		if x.mark, counts.unread, err = row.c.cfg.Store.Unread(row.room.Key, id.User); err != nil {
			return out, err
		}
		counts.read = x.mark.Read
		out.Read, out.Unread = &counts.read, &counts.unread
	}
	out.OwnFields, err = row.c.ownFields(&x)
	return out, err
}

// UnlistedRoom is sent on me/rooms for a room that has gone from the user's list.
type UnlistedRoom struct {
	Room    string `json:"room"`
	Removed bool   `json:"removed"` // always true
}

// RoomChange makes the payloads of me/rooms after a change of one room. It reads only once what all users share.
type RoomChange struct {
	c   *Calls
	key storage.RoomKey
	row *listRow // nil = there is no such room
}

// RoomChange returns the payloads of me/rooms for a room in its present state.
func (c *Calls) RoomChange(k storage.RoomKey) (*RoomChange, error) {
	out := &RoomChange{c: c, key: k}
	r, err := c.cfg.Store.Room(k)
	if r != nil && err == nil {
		out.row, err = c.listRow(r)
	}
	if err != nil {
		return nil, err
	}
	return out, nil
}

// UserRow is the payload of me/rooms for one user.
type UserRow struct {
	JSON   []byte // a ListedRoom or an UnlistedRoom
	Listed bool   // the user's list has the room
}

// For returns the payload for a user.
func (x *RoomChange) For(id auth.Identity) (out UserRow, err error) {
	var m command.Member
	if x.row != nil {
		if m, err = x.c.cfg.Store.Member(x.key, id.User); err != nil {
			return out, err
		}
	}
	if out.Listed = x.c.lists(id, m); !out.Listed {
		out.JSON, err = encode(UnlistedRoom{Room: x.key.Room, Removed: true})
		return out, err
	}
	peer, err := x.c.peerIn(id, x.key)
	if err != nil {
		return out, err
	}
	room, err := x.row.forUser(id, m, peer)
	if err != nil {
		return out, err
	}
	out.JSON, err = encode(room)
	return out, err
}
