package calls

import (
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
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
		Attributes: AttributesOf(r.Attributes), Managed: r.IsManaged, GroupSettings: GroupSettingsOf(r),
		Frozen: r.Frozen, MaxLength: r.MaxLength, NoFiles: r.NoFiles, Hold: r.IsOnHold(),
	}}
	last, edit, err := c.cfg.Store.LastMessage(r.Key)
	if err != nil {
		return nil, err
	}
	if last != nil {
		h := HeadOf(r.Head, last, edit)
		row.Last = &LastMessage{Seq: last.Seq, TS: last.TS, Type: last.Type, From: h.From, Text: h.Text, File: h.File, ExpiresAt: h.ExpiresAt}
	}
	return row, nil
}

// forUser returns the row for a user who has the state m in the room. peer is the other user of a one-to-one room.
func (row *listRow) forUser(id auth.Identity, m command.Member, peer *Peer) (out ListedRoom, err error) {
	out = row.ListedRoom
	out.Role, out.Peer = m.Role, peer
	x := reader{room: row.room.From(access.VisibleFrom(id, row.room, m)), user: id.User, isAdmin: id.Admin, member: m}
	if out.Last != nil && out.Last.Seq < x.room.VisibleFrom || !getsPreviews(id) {
		out.Last = nil
	}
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

// getsPreviews reports whether rows have the newest message. A service key needs the scope read, also when it acts for a user.
func getsPreviews(id auth.Identity) bool {
	return !rpc.LacksScope(id, auth.ScopeRead)
}

// ownRow returns a room as the caller's list shows it, for the result of a write.
func (c *Calls) ownRow(id auth.Identity, k storage.RoomKey) (ListedRoom, error) {
	change, err := c.RoomChange(k)
	if err != nil {
		return ListedRoom{}, c.StoreError(err)
	}
	out, isListed, err := change.listedFor(id)
	switch {
	case err != nil:
		return ListedRoom{}, c.StoreError(err)
	case !isListed:
		return ListedRoom{}, problem.New(problem.NotMember, "The room is no longer in your list; join it first.")
	}
	return out, nil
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
	BanEnd int64  // log time at which a ban runs out that keeps a member's room from the list; 0 = none
}

// For returns the payload for a user. It may use the capacity of buf for it.
func (x *RoomChange) For(id auth.Identity, buf []byte) (out UserRow, err error) {
	room, isListed, err := x.listedFor(id)
	if err != nil {
		return out, err
	}
	if out.Listed = isListed; isListed {
		out.JSON, err = encodeRow(&room, buf)
		return out, err
	}
	m, err := x.c.cfg.Store.Member(x.key, id.User)
	if err != nil {
		return out, err
	}
	if x.row != nil && m.Role != "" && m.Banned != command.Forever {
		out.BanEnd = m.Banned
	}
	out.JSON, err = rpc.Encode(UnlistedRoom{Room: x.key.Room, Removed: true})
	return out, err
}

// listedFor returns the room as the list of a user has it.
func (x *RoomChange) listedFor(id auth.Identity) (room ListedRoom, isListed bool, err error) {
	if x.row == nil {
		return room, false, nil
	}
	m, err := x.c.cfg.Store.Member(x.key, id.User)
	if err != nil || !x.c.lists(id, m) {
		return room, false, err
	}
	peer, err := x.c.peerIn(id, x.row.room)
	if err != nil {
		return room, false, err
	}
	room, err = x.row.forUser(id, m, peer)
	return room, true, err
}
