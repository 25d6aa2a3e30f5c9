package calls

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"hash/fnv"
	"io"
	"strconv"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/search"
)

// Page sizes of Search.
const (
	defaultFound = 20
	maxFound     = 100
	SearchWork   = 10_000 // entries read for one page, or steps of equal cost; see also mergeWork
)

// SearchInput are the params of Search. Query or From must be set.
type SearchInput struct {
	Query   string `json:"q,omitempty" doc:"words that a message must contain, the last one as a prefix; in quotes: this exact text"`
	Room    string `json:"room,omitempty" doc:"only this room; by default all rooms of which you are a member"`
	Desk    bool   `json:"desk,omitempty" doc:"without room: the conversations and the room desk of a support desk, for its operators"`
	From    string `json:"from,omitempty" doc:"only messages of this user; q is then optional"`
	FromTS  int64  `json:"from_ts,omitempty" minimum:"0" doc:"only messages since this time, in ms since the epoch"`
	UntilTS int64  `json:"until_ts,omitempty" minimum:"0" doc:"only messages before this time, in ms since the epoch"`
	Limit   int    `json:"limit,omitempty" minimum:"0" doc:"messages per page, 20 by default, at most 100"`
	Cursor  string `json:"cursor,omitempty" maxLength:"1024" doc:"next of the previous page"`

	Children bool `json:"children,omitempty" doc:"with room: also the rooms that have it as their parent"`

	rpc.PageSize
	work int // entries read; 0 = the default
}

// Found is a page of messages, newest first, in their current form. A page may have few or no messages although more
// follow, because the work for one page is limited.
type Found struct {
	Messages []json.RawMessage `json:"messages"`
	More     bool              `json:"more"`
	Next     string            `json:"next,omitempty"` // the "cursor" of the next page, if there is one
}

// AppendJSON appends the page as JSON. The messages keep their bytes.
func (f Found) AppendJSON(dst []byte) []byte { return appendPage(dst, &f, &f.Messages) }

// searchPosition is the position at which a search continues, encoded in the cursor. It grants no access: rights are
// checked for every page.
type searchPosition struct {
	For         uint32 `json:"f"`           // hash of the search
	Seq         uint64 `json:"s,omitempty"` // in one room: below this seq
	searchOrder        // in all rooms: from here on; the zero value = from the newest
}

func (p searchPosition) String() string {
	b, err := json.Marshal(p)
	if err != nil { // cannot happen with numbers
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

func (in *SearchInput) hash() uint32 {
	h := fnv.New32a()
	for _, s := range []string{in.Query, in.Room, in.From, strconv.FormatInt(in.FromTS, 10), strconv.FormatInt(in.UntilTS, 10)} {
		_, _ = io.WriteString(h, s+"\x00")
	}
	if in.Desk {
		_, _ = io.WriteString(h, access.DeskRoom)
	}
	if in.Children {
		_, _ = io.WriteString(h, "children")
	}
	return h.Sum32()
}

// position decodes the cursor.
func (in *SearchInput) position() (p searchPosition, err error) {
	p.For = in.hash()
	if in.Cursor == "" {
		return p, nil
	}
	b, err := base64.RawURLEncoding.DecodeString(in.Cursor)
	if err == nil {
		err = rpc.StrictJSON(b, &p)
	}
	if err != nil || p.For != in.hash() || (p.TS == 0 && p.Pos != 0) {
		return p, problem.New(problem.BadPayload, "cursor must be the \"next\" of a page of the same search.")
	}
	return p, nil
}

func (in *SearchInput) check() (find storage.Find, err error) {
	switch {
	case in.Query == "" && in.From == "":
		return find, problem.New(problem.BadPayload, "Give q (words) or from (a user).")
	case in.Children && in.Room == "":
		return find, problem.New(problem.BadPayload, "children needs room, the id of their parent.")
	case in.From != "" && !topic.IsSender(in.From):
		return find, problem.New(problem.BadPayload, "from must be a user, not %.40q.", in.From)
	}
	if p := checkSpan(in.FromTS, in.UntilTS); p != nil {
		return find, p
	}
	find.From = in.From
	if in.Query != "" {
		if find.Query, err = search.Parse(in.Query); err != nil {
			return find, problem.New(problem.BadPayload, "q: %s.", err)
		}
	}
	return find, nil
}

// Search finds messages in a room that the caller may read, or in all rooms of which the caller is a member.
func (c *Calls) Search(_ context.Context, id auth.Identity, in SearchInput) (Found, error) {
	if c.cfg.NoSearch {
		return Found{}, problem.New(problem.Unsupported, "Search is disabled on this node (search.enabled).")
	}
	limit, err := rpc.PageLimit(in.Limit, defaultFound, maxFound)
	if err != nil {
		return Found{}, err
	}
	find, err := in.check()
	if err != nil {
		return Found{}, err
	}
	at, err := in.position()
	if err != nil {
		return Found{}, err
	}
	limit = min(limit, maxFound)
	find.Work = new(cmp.Or(in.work, SearchWork))
	s := &searcher{c: c, user: id.User, in: &in, find: find, limit: limit, left: in.Bytes(), page: Found{Messages: []json.RawMessage{}}}
	if in.Room != "" {
		room, _, err := c.Readable(id, in.Room)
		if err != nil {
			return Found{}, err
		}
		if in.Children {
			rooms := c.withChildren(id, room)
			err = s.mergeRooms(rooms, at.searchOrder, cmp.Or(in.work, mergeWork(len(rooms))))
		} else {
			err = s.inRoom(room, at)
		}
		return s.page, c.searchFailed(err)
	}
	if !guest.AllowsRooms(id) {
		return Found{}, problem.New(problem.GuestReadOnly, "Guests have no rooms; name the room to search in.")
	}
	if !in.Desk && c.isKeyWithoutRooms(id) {
		return Found{}, refuseOwnRoomsOfKey("name the room to search in")
	}
	if in.Desk {
		if id, err = c.asDesk(id); err != nil {
			return Found{}, err
		}
	}
	rooms, err := s.rooms(id)
	if err != nil {
		return Found{}, c.searchFailed(err)
	}
	err = s.mergeRooms(rooms, at.searchOrder, cmp.Or(in.work, mergeWork(len(rooms))))
	return s.page, c.searchFailed(err)
}

func (c *Calls) searchFailed(err error) error {
	if p := (*problem.Problem)(nil); err == nil || errors.As(err, &p) {
		return err
	}
	return c.StoreError(err)
}

// searcher collects a page of results.
type searcher struct {
	c     *Calls
	user  string // who searches
	in    *SearchInput
	find  storage.Find
	limit int
	left  int // bytes
	page  Found
}

// rooms returns the caller's rooms, in byte order of their names.
func (s *searcher) rooms(id auth.Identity) (out []*storage.Room, err error) {
	for after := ""; ; {
		list, err := s.c.cfg.Store.UserRooms(id.Namespace, id.User, after, maxRooms)
		if err != nil {
			return nil, err
		}
		for _, ur := range list {
			k := storage.RoomKey{NS: id.Namespace, Room: ur.Room}
			r, err := s.c.cfg.Store.Room(k)
			if err != nil {
				return nil, err
			}
			m, err := s.c.cfg.Store.Member(k, id.User)
			if err != nil {
				return nil, err
			}
			if r == nil || !s.c.lists(id, m) { // the list is updated with a short delay
				continue
			}
			out = append(out, r.From(access.VisibleFrom(id, r, m)))
		}
		if len(list) < maxRooms {
			return out, nil
		}
		after = list[len(list)-1].Room
	}
}

// within returns the search for one room. Times are converted to the seqs of that room.
func (s *searcher) within(room *storage.Room, limit int) (f storage.Find, empty bool, err error) {
	f = s.find
	f.Limit = limit
	if s.in.FromTS == 0 && s.in.UntilTS == 0 {
		return f, false, nil
	}
	w := s.c.windowOf(room, true, 0)
	if err := w.limitToTimes(&HistoryFilter{FromTS: s.in.FromTS, UntilTS: s.in.UntilTS}); err != nil {
		return f, false, err
	}
	f.Low, f.High = max(f.Low, w.low), w.high
	return f, w.low > w.high || w.high == 0, nil
}

// add adds a message to the page. It returns false if the message does not fit.
func (s *searcher) add(room *storage.Room, e *storage.Entry) (bool, error) {
	w := s.c.windowOf(room, true, s.in.Bytes())
	w.reader = s.user
	if err := w.fold([]*storage.Entry{e}); err != nil {
		return false, err
	}
	b := w.jsonOf(e)
	if w.err != nil {
		return false, w.err
	}
	if size := len(b) + 1; size <= s.left || len(s.page.Messages) == 0 {
		s.left -= size
		s.page.Messages = append(s.page.Messages, b)
		return true, nil
	}
	return false, nil
}

func (s *searcher) continueAt(at searchPosition) {
	at.For = s.in.hash()
	s.page.More, s.page.Next = true, at.String()
}

// full reports whether the page has as many messages as requested.
func (s *searcher) full() bool { return len(s.page.Messages) >= s.limit }

func (s *searcher) inRoom(room *storage.Room, at searchPosition) error {
	before := at.Seq
	if before == 0 {
		before = ^uint64(0)
	}
	f, empty, err := s.within(room, s.limit)
	if empty || err != nil {
		return err
	}
	found, next, err := s.c.cfg.Store.ViewOf(room).Search(f, before)
	if err != nil {
		return err
	}
	for _, e := range found {
		fits, err := s.add(room, e)
		if err != nil {
			return err
		}
		if !fits {
			next = e.Seq + 1
			break
		}
	}
	if next != 0 {
		s.continueAt(searchPosition{Seq: next})
	}
	return nil
}
