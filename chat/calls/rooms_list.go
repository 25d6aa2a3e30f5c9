package calls

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Page sizes of RoomsList.
const (
	defaultRooms = 100
	maxRooms     = 1000
)

// RoomsListInput are the params of RoomsList.
type RoomsListInput struct {
	Limit  int    `json:"limit,omitempty" minimum:"0" maximum:"1000000" doc:"rooms per page, 100 by default, at most 1000"`
	After  string `json:"after,omitempty" doc:"next of the previous page"`
	Sort   string `json:"sort,omitempty" enum:"id,newest" doc:"newest: your own rooms, those with the newest messages first; id: by id, the default"`
	Public bool   `json:"public,omitempty" doc:"list public rooms instead of your own"`
	Query  string `json:"q,omitempty" doc:"with public or all: only rooms whose id or name contains this, ignoring case and accents"`
	All    bool   `json:"all,omitempty" doc:"list all rooms of the namespace, busiest first, as an admin or auditor"`

	rpc.PageSize
}

// ListedRoom is a room in a list. Read, Unread and Role belong to the caller, and are absent if the caller is not a
// member.
type ListedRoom struct {
	Room    string       `json:"room"`
	Kind    string       `json:"kind"`
	Name    string       `json:"name"`
	Role    storage.Role `json:"role,omitempty"`
	Members uint64       `json:"members"`
	Head    uint64       `json:"head"`
	N       uint64       `json:"n"`
	Read    *uint64      `json:"read,omitempty"`   // seq
	Unread  *uint64      `json:"unread,omitempty"` // messages of others after it that can still be read
	Last    *LastMessage `json:"last,omitempty"`   // absent if no message is stored

	Attributes map[string]json.RawMessage `json:"attributes,omitempty"`
	Peer       *Peer                      `json:"peer,omitempty"` // the other user of a one-to-one room
	Managed    bool                       `json:"managed,omitempty"`
	Recent     uint64                     `json:"recent,omitempty" doc:"entries of the last five minutes; only in the list of all rooms"`

	Frozen    bool   `json:"frozen,omitempty" doc:"only owners and operators can write"`
	MaxLength uint32 `json:"max_length,omitempty" doc:"the most characters of a message's text; absent = no limit"`
	NoFiles   bool   `json:"no_files,omitempty" doc:"the room refuses uploads, and messages with files"`
	Hold      bool   `json:"hold,omitempty" doc:"the room is on hold, so messages cannot be edited or deleted"`

	GroupSettings
	OwnFields
}

// LastMessage is the newest message of a room, shortened for lists.
type LastMessage struct {
	Seq  uint64  `json:"seq"`
	TS   int64   `json:"ts"` // ms since the epoch
	Type string  `json:"type"`
	From *Sender `json:"from,omitempty"`
	Text string  `json:"text,omitempty"` // its first 80 characters
	File string  `json:"file,omitempty" doc:"media type of its first file"`

	ExpiresAt int64 `json:"expires_at,omitempty" doc:"when the message expires, in ms since the epoch; absent without a ttl"`
}

// RoomsPage is a page of rooms.
type RoomsPage struct {
	Rooms  []ListedRoom `json:"rooms"`
	Unread *uint64      `json:"unread,omitempty"` // the sum for all rooms of the caller; first page only
	Next   string       `json:"next,omitempty"`   // the "after" of the next page, if there is one
	More   bool         `json:"more"`
	Badge  *uint64      `json:"badge,omitempty" doc:"unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page"`
}

// RoomsList returns the rooms of which the caller is a member, or the public rooms. Guests are members of no room.
// An API key without rooms of its own gets all rooms.
func (c *Calls) RoomsList(_ context.Context, id auth.Identity, in RoomsListInput) (RoomsPage, error) {
	limit, err := rpc.PageLimit(in.Limit, defaultRooms, maxRooms)
	if err != nil {
		return RoomsPage{}, err
	}
	isOfKey := !in.Public && c.isKeyWithoutRooms(id)
	if isOfKey && in.Sort == sortNewest {
		return RoomsPage{}, refuseOwnRoomsOfKey("leave out sort to list all rooms")
	}
	if in.All || isOfKey {
		return c.allRooms(id, in, limit)
	}
	var from *newestPlace
	switch {
	case in.Sort != "" && in.Sort != sortID && in.Sort != sortNewest:
		return RoomsPage{}, problem.New(problem.BadPayload, "sort must be id or newest, not %.40q.", in.Sort)
	case in.Public && id.Visitor:
		return RoomsPage{}, access.RefuseVisitor(id, "list the public rooms")
	case in.Sort == sortNewest && in.Public:
		return RoomsPage{}, problem.New(problem.BadPayload, "Public rooms are sorted by id; sort=newest is for your own rooms.")
	case in.Sort == sortNewest && in.After != "":
		at, err := parseNewestPlace(in.After)
		if err != nil {
			return RoomsPage{}, err
		}
		from = &at
	}
	page := RoomsPage{Rooms: []ListedRoom{}}
	l := &roomLister{c: c, id: id, page: &page, limit: limit, left: in.Bytes()}
	switch {
	case in.Public:
		err = l.public(in)
	case !guest.AllowsRooms(id):
	case in.Sort == sortNewest:
		err = l.newest(from)
	default:
		err = l.addOwnRooms(in.After)
	}
	if err != nil {
		return RoomsPage{}, c.StoreError(err)
	}
	if !page.More {
		page.Next = ""
	}
	return page, nil
}

// isKeyWithoutRooms reports whether the caller is an API key that has neither created nor joined a room, as most have
// not. After a failed read it is false, and the call itself reports the failure.
func (c *Calls) isKeyWithoutRooms(id auth.Identity) bool {
	if !id.Service {
		return false
	}
	rooms, err := c.cfg.Store.UserRooms(id.Namespace, id.User, "", 1)
	return err == nil && len(rooms) == 0
}

// refuseOwnRoomsOfKey refuses a call about the caller's rooms. otherwise says what a key can ask instead.
func refuseOwnRoomsOfKey(otherwise string) error {
	return problem.New(problem.BadPayload,
		"This API key is a member of no room; %s, or make the call for a user with the header Madang-As.", otherwise)
}

// RoomSearchInput are the params of RoomSearch.
type RoomSearchInput struct {
	Query string `json:"q,omitempty" doc:"only rooms whose id or name contains this, ignoring case and accents"`
	Limit int    `json:"limit,omitempty" doc:"rooms per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// RoomSearch returns public rooms.
func (c *Calls) RoomSearch(ctx context.Context, id auth.Identity, in RoomSearchInput) (RoomsPage, error) {
	return c.RoomsList(ctx, id, RoomsListInput{Public: true, Query: in.Query, Limit: in.Limit, After: in.After, PageSize: in.PageSize})
}

// roomLister fills a page.
type roomLister struct {
	c     *Calls
	id    auth.Identity
	page  *RoomsPage
	limit int
	left  int // bytes
}

// add adds a room to the page. It returns false if the page is full.
func (l *roomLister) add(r *storage.Room, m command.Member) (bool, error) {
	peer, err := l.c.peerIn(l.id, r)
	if err != nil {
		return false, err
	}
	if l.left -= listedBytes(r, peer); l.left < 0 || len(l.page.Rooms) == l.limit {
		l.page.More = true
		return false, nil
	}
	row, err := l.c.listRow(r)
	if err != nil {
		return false, err
	}
	out, err := row.forUser(l.id, m, peer)
	if err != nil {
		return false, err
	}
	l.page.Rooms = append(l.page.Rooms, out)
	l.page.Next = r.Key.Room
	return true, nil
}

// addOwnRooms adds the caller's rooms by id.
func (l *roomLister) addOwnRooms(after string) error {
	if after == "" {
		sum := totals{now: l.c.cfg.Store.Now()}
		err := l.c.cfg.Store.MarkedRooms(l.id.Namespace, l.id.User, func(r storage.MarkedRoom) bool {
			sum.add(&r)
			return true
		})
		if err != nil {
			return err
		}
		l.setTotals(&sum)
	}
	list, err := l.c.cfg.Store.UserRooms(l.id.Namespace, l.id.User, after, l.limit+1)
	if err != nil {
		return err
	}
	for _, ur := range list {
		if more, err := l.addOwn(ur.Room); !more || err != nil {
			return err
		}
	}
	if len(list) > l.limit { // some rooms were skipped
		l.page.More, l.page.Next = true, list[len(list)-1].Room
	}
	return nil
}

// addOwn adds a room of the caller, unless the caller has lost it. It returns false if the page is full.
func (l *roomLister) addOwn(name string) (bool, error) {
	r, err := l.c.cfg.Store.Room(storage.RoomKey{NS: l.id.Namespace, Room: name})
	if r == nil || err != nil { // a deleted room disappears from the list with a short delay
		return true, err
	}
	at, err := l.c.cfg.Store.Member(r.Key, l.id.User)
	if err != nil || !l.c.lists(l.id, at) { // the list is updated with a short delay
		return true, err
	}
	return l.add(r, at)
}

// lists reports whether a user's list has a room in which the user has the state m.
func (c *Calls) lists(id auth.Identity, m command.Member) bool {
	return m.Role != "" && !c.isBanned(id, m)
}

// publicLook limits how many rooms are read for one page.
const publicLook = 10_000

func (l *roomLister) public(in RoomsListInput) error {
	query := text.Fold(in.Query)
	looked, err := l.c.cfg.Store.PublicRooms(l.id.Namespace, in.After, publicLook, func(name, title string) bool {
		return query == "" || strings.Contains(text.Fold(name), query) || strings.Contains(text.Fold(title), query)
	}, l.limit+1)
	if err != nil {
		return err
	}
	for _, name := range looked.Rooms {
		k := storage.RoomKey{NS: l.id.Namespace, Room: name}
		r, err := l.c.cfg.Store.Room(k)
		if err != nil {
			return err
		}
		if r == nil || l.id.Guest && !guest.MayRead(r) {
			continue
		}
		m, err := l.c.cfg.Store.Member(k, l.id.User)
		if err != nil {
			return err
		}
		if l.c.isBanned(l.id, m) {
			continue
		}
		if more, err := l.add(r, m); !more || err != nil {
			return err
		}
	}
	if looked.Next != "" {
		l.page.More, l.page.Next = true, looked.Next
	}
	return nil
}

// listedBytes returns an upper bound for the size of a room in the list.
func listedBytes(r *storage.Room, peer *Peer) int {
	const most = 1450 // keys, kind, role, numbers, own fields, and writer and text of the newest message
	n := most + len(r.Key.Room) + 6*len(r.Name)
	for _, a := range r.Attributes {
		n += len(a.Name) + len(a.Value) + len(`"":,`)
	}
	if peer != nil {
		n += len(peer.User) + 6*(len(peer.Name)+len(peer.Avatar))
	}
	return n
}
