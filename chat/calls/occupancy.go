package calls

import (
	"context"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Page sizes of PresentUsers and OccupiedRooms.
const (
	defaultPresent  = 100
	maxPresent      = 1000
	defaultOccupied = 100
	maxOccupied     = 1000
)

// PresentUsersInput are the params of PresentUsers.
type PresentUsersInput struct {
	Room  string `json:"room" doc:"id of the room"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"users per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// PresentUsersPage is a page of the users who are present in a room, in byte order. Guests have no names and are not
// listed.
type PresentUsersPage struct {
	Online  []OnlineUser `json:"online"`
	Missing []string     `json:"missing,omitempty"` // nodes that did not answer
	Next    string       `json:"next,omitempty"`    // the "after" of the next page, if there is one
	More    bool         `json:"more"`
}

// PresentUsers returns the users who are present in a room that the caller may read. RoomPresence lists them only while
// they are few.
func (c *Calls) PresentUsers(ctx context.Context, id auth.Identity, in PresentUsersInput) (PresentUsersPage, error) {
	limit, err := rpc.PageLimit(in.Limit, defaultPresent, maxPresent)
	if err != nil {
		return PresentUsersPage{}, err
	}
	room, online, err := c.onlineIn(id, in.Room)
	if err != nil {
		return PresentUsersPage{}, err
	}
	if c.Visibility().HidesViewers(id, room) {
		return PresentUsersPage{}, c.RefuseIfBackendOnly(id, "list the viewers of a public room")
	}
	page := PresentUsersPage{Online: []OnlineUser{}}
	users, more, missing := online.RoomUsers(ctx, room.Key, in.After, limit)
	n := rpc.CountFitting(users, in.Bytes())
	page.Online, page.Missing = append(page.Online, users[:n]...), missing
	if page.More = more || n < len(users); page.More {
		page.Next = users[n-1].User
	}
	return page, nil
}

// OccupiedRoomsInput are the params of OccupiedRooms.
type OccupiedRoomsInput struct {
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"rooms per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// OccupiedRoom is a room with the number of its users and connections, guests included.
type OccupiedRoom struct {
	Room        string `json:"room"`
	Kind        string `json:"kind"`
	Name        string `json:"name"`
	Users       uint64 `json:"users"`
	Connections uint64 `json:"connections"`
}

// OccupiedRoomsPage is a page of rooms, in byte order of their ids.
type OccupiedRoomsPage struct {
	Rooms []OccupiedRoom `json:"rooms"`
	Next  string         `json:"next,omitempty"` // the "after" of the next page, if there is one
	More  bool           `json:"more"`
}

// OccupiedRooms returns the rooms of the namespace in which somebody is present. Like a subscription to $all/ it is for
// admins and auditors.
func (c *Calls) OccupiedRooms(_ context.Context, id auth.Identity, in OccupiedRoomsInput) (OccupiedRoomsPage, error) {
	if !id.Admin && !id.Auditor {
		return OccupiedRoomsPage{}, problem.New(problem.Forbidden, "Only admins and auditors see the occupancy of all rooms.")
	}
	limit, err := rpc.PageLimit(in.Limit, defaultOccupied, maxOccupied)
	if err != nil {
		return OccupiedRoomsPage{}, err
	}
	page := OccupiedRoomsPage{Rooms: []OccupiedRoom{}}
	for _, name := range c.cfg.Online.Occupied(id.Namespace, in.After) {
		k := storage.RoomKey{NS: id.Namespace, Room: name}
		if !k.IsRoom() { // Inboxes and broadcasts have readers too.
			continue
		}
		if len(page.Rooms) == limit {
			page.More = true
			break
		}
		r, err := c.cfg.Store.Room(k)
		if err != nil {
			return OccupiedRoomsPage{}, c.StoreError(err)
		}
		if r == nil { // it was deleted, and its readers have not gone yet
			continue
		}
		p := c.cfg.Online.RoomPresence(k)
		page.Rooms = append(page.Rooms, OccupiedRoom{Room: name, Kind: r.Kind.String(), Name: r.Name, Users: p.Users, Connections: p.Connections})
	}
	if n := rpc.CountFitting(page.Rooms, in.Bytes()); n < len(page.Rooms) {
		page.Rooms, page.More = page.Rooms[:n], true
	}
	if page.More {
		page.Next = page.Rooms[len(page.Rooms)-1].Room
	}
	return page, nil
}
