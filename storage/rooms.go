package storage

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// makeRoom creates the room. If a room of that name existed before, the numbers continue after the old head.
func (t *tx) makeRoom(
	d *draft, owner string, kind command.RoomKind, name string, guest command.GuestAccess, attributes ...command.Attribute,
) (outbox uint64) {
	st := d.changeSettings()
	*st = settings{Kind: kind, Name: name, Guest: guest, Owner: owner, Made: t.now, MadePos: t.meta.Pos, Attributes: attributes}
	d.head.Seq = max(d.head.Seq, t.meta.Floor)
	d.head.First, d.head.Holes = d.head.Seq+1, nil
	d.head.Gone = d.head.Total
	if t.has(since.UnreadCounts) {
		d.head.Said, d.head.SaidTS = max(t.meta.Pos, 1), st.Made
	}
	d.headChanged, d.accessChanged = true, true
	if owner == "" {
		if kind != command.Direct { // makeDirect adds it after its two users
			t.appendFeedChange(d, FeedCreated, "")
		}
		return 0
	}
	t.appendFeedChange(d, FeedCreated, owner)
	t.indexName(d.key, owner, 0)
	st.Members = 1
	m := command.Member{Role: command.RoleOwner, Since: d.head.Seq, At: t.now}
	t.setMember(d, owner, m)
	return t.queueMembership(d.key, owner, m, nil)
}

// directPair returns the two users of a direct room. The name of such a room is dm~{a}~{b}, in byte order.
func directPair(room string) (a, b string, ok bool) {
	rest, ok := strings.CutPrefix(room, "dm~")
	if !ok {
		return "", "", false
	}
	a, b, ok = strings.Cut(rest, "~")
	return a, b, ok && a != "" && a < b && !strings.Contains(b, "~")
}

// directUsers returns the members of a direct room, or nil for any other name. From level 3 on, dm~{a}~{a} is a user's room with
// themselves.
func (t *tx) directUsers(room string) []string {
	if a, b, ok := directPair(room); ok {
		return []string{a, b}
	} else if a != "" && a == b && t.has(since.SelfRooms) {
		return []string{a}
	}
	return nil
}

// otherUser returns the user of a and b that is not user.
func otherUser(a, b, user string) string {
	if a == user {
		return b
	}
	return a
}

// makeDirect creates a direct room. Its users are members from its first entry on.
func (t *tx) makeDirect(d *draft, by string) command.Result {
	users := t.directUsers(d.key.Room)
	t.makeRoom(d, "", command.Direct, "", command.GuestDefault)
	st := d.changeSettings()
	st.Members, st.Owner = uint64(len(users)), by
	t.indexName(d.key, by, 0)
	t.appendFeedChange(d, FeedCreated, by)
	for _, u := range users {
		m := command.Member{Role: command.RoleMember, Since: d.head.Seq, At: t.now, Consent: t.consentOf(d, by, u)}
		t.setMember(d, u, m)
		t.queueMembership(d.key, u, m, nil)
	}
	return command.Result{}
}

// mayChangeRoom reports whether the actor may change the settings of the room or delete it.
func (t *tx) mayChangeRoom(d *draft, by command.Actor) bool {
	return by.Admin || !by.Guest && t.member(d, by.User).Role == command.RoleOwner
}

func noRoom(k RoomKey) command.Result {
	return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("room %q does not exist", k.Room)}
}

func (t *tx) roomSet(c *command.RoomSet) command.Result {
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	if !t.mayChangeRoom(d, c.By) {
		return command.Result{Outcome: command.Forbidden, Detail: "only owners of the room and admins can change its settings"}
	}
	if r := t.checkConditionBy(c.If, d.version, withoutHead); r.Outcome != command.Done {
		return r
	}
	if c.Kind != nil && *c.Kind != d.settings.Kind && (d.settings.Kind == command.Direct || *c.Kind == command.Direct) {
		return command.Result{Outcome: command.Conflict, Detail: "the kind of a direct room cannot change, and no other room can become one"}
	}
	if c.Kind != nil && *c.Kind != d.settings.Kind && d.settings.IsManaged {
		return keepsItsKind(d)
	}
	if c.Kind != nil && !c.Kind.Known() || c.Guest != nil && !c.Guest.Known() {
		return command.Result{Outcome: command.Conflict, Detail: "unknown kind of room or guest access"}
	}
	if c.BeforeSend != nil && *c.BeforeSend > command.BeforeSendClosed {
		return command.Result{Outcome: command.Conflict, Detail: "unknown value of before_send"}
	}
	if c.StateBy != nil && *c.StateBy > command.StateByOperators || c.StateMS != nil && *c.StateMS < 0 || c.LiveMS != nil && *c.LiveMS < 0 {
		return command.Result{Outcome: command.Conflict, Detail: "unknown setting for state keys"}
	}
	if c.Notify != nil && !c.Notify.Known() {
		return unknownNotify()
	}
	if c.MentionAll != nil && !c.MentionAll.Known() {
		return unknownMentionAll()
	}
	kind, guest := d.settings.Kind, d.settings.Guest
	if c.Kind != nil {
		kind = *c.Kind
	}
	if c.Guest != nil {
		guest = *c.Guest
		if r := t.checkGuestAccess(kind, guest); r.Outcome != command.Done {
			return r
		}
	} else if t.has(since.PublicGuests) && kind != d.settings.Kind && guest != command.GuestNone {
		guest = t.guestOrNone(kind, command.GuestDefault) // the owner chose these rights for the old kind
	}
	historyFrom, r := historyFromAfter(d, c, kind)
	if r.Outcome != command.Done {
		return r
	}
	attributes, r := t.attributesAfter(d, c.Attributes)
	if r.Outcome != command.Done {
		return r
	}
	t.endUnusedAvatar(d.key, AttributePicture, d.settings.Attributes, attributes)
	st := d.changeSettings()
	st.Attributes, d.described = attributes, true
	t.stampRoom(d)
	if historyFrom != st.HistoryFrom {
		st.HistoryFrom, d.accessChanged = historyFrom, true
	}
	if c.StateBy != nil {
		st.StateBy = *c.StateBy
	}
	if c.Notify != nil {
		st.Notify = *c.Notify
	}
	if c.StateMS != nil {
		st.StateMS = *c.StateMS
	}
	if c.LiveMS != nil {
		st.LiveMS = *c.LiveMS
	}
	if c.Name != nil {
		st.Name = *c.Name
	}
	if c.Guest != nil || guest != st.Guest {
		st.Guest, d.accessChanged = guest, true
	}
	if c.Kind != nil {
		d.kindChanged = d.kindChanged || st.Kind != *c.Kind
		st.Kind, d.accessChanged = *c.Kind, true
	}
	if c.BeforeSend != nil {
		st.BeforeSend, st.BeforeSendByAdmin = *c.BeforeSend, t.has(since.AdminBeforeSend) && c.By.Admin
	}
	setIfGiven(&st.MaxLength, c.MaxLength)
	setIfGiven(&st.NoFiles, c.NoFiles)
	setIfGiven(&st.MentionAll, c.MentionAll)
	t.appendFeedChange(d, FeedUpdated, c.By.User)
	return command.Result{Seq: d.head.Seq}
}

// attributesAfter returns the attributes of a room after changes. A new picture would delete the uploaded one, which a
// hold refuses.
func (t *tx) attributesAfter(d *draft, changes []command.Attribute) ([]command.Attribute, command.Result) {
	was := d.settings.Attributes
	next, r := mergeAttributes("room", was, changes)
	isNewPicture := !bytes.Equal(valueOf(was, AttributePicture), valueOf(next, AttributePicture))
	if r.Outcome == command.Done && d.isOnHold() && isNewPicture && t.roomFiles(d.key).Avatar != "" {
		r = d.checkHold("its picture cannot be replaced")
	}
	return next, r
}

// system records that the acting user has joined or left.
func (t *tx) system(d *draft, by command.Actor, role Role, event string) *Entry {
	tail := append([]byte(`,"data":{"event":"`), event...)
	tail = append(append(append(tail, `","user":"`...), by.User...), `"}`...)
	return t.pushMemberChange(d, by, role, tail)
}

// settings are the stored settings of a room.
type settings struct {
	Kind    command.RoomKind    `cbor:"1,keyasint"`
	Name    string              `cbor:"2,keyasint,omitempty"`
	Guest   command.GuestAccess `cbor:"3,keyasint,omitempty"` // as set; GuestMay applies the default
	Frozen  bool                `cbor:"4,keyasint,omitempty"`
	Owner   string              `cbor:"5,keyasint,omitempty"` // user who created the room
	Made    int64               `cbor:"6,keyasint"`           // log time, ms
	Members uint64              `cbor:"7,keyasint,omitempty"`
	Deleted bool                `cbor:"8,keyasint,omitempty"`
	Slow    int64               `cbor:"9,keyasint,omitempty"`  // seconds between two messages of a member, 0 = no slow mode
	Pinned  []uint64            `cbor:"10,keyasint,omitempty"` // seqs, newest pin first; immutable once stored

	Restricted uint64 `cbor:"11,keyasint,omitempty"` // number of users with a mute or ban, ended ones included

	States  uint64          `cbor:"12,keyasint,omitempty"` // number of state keys that are set
	Tombs   uint64          `cbor:"13,keyasint,omitempty"` // number of tombstones of deleted state keys
	StateBy command.StateBy `cbor:"14,keyasint,omitempty"`
	StateMS int64           `cbor:"15,keyasint,omitempty"` // minimum ms between two updates of a state key, 0 = no limit
	LiveMS  int64           `cbor:"16,keyasint,omitempty"` // the same for live values

	Notify command.Notify `cbor:"90,keyasint,omitempty"` // for members without a choice of their own

	MadePos uint64 `cbor:"17,keyasint,omitempty"` // position at which the room was created; earlier ones belong to an older room of that name
	Swept   int64  `cbor:"18,keyasint,omitempty"` // log time (ms) when ended mutes and bans were last removed

	HistoryFrom uint64 `cbor:"95,keyasint,omitempty"` // members who join at this seq or later read nothing earlier; 0 = all read everything
	Clears      uint64 `cbor:"96,keyasint,omitempty"` // how often Cleared of a member has changed

	Attributes []command.Attribute `cbor:"19,keyasint,omitempty"` // by name; immutable once stored

	BeforeSend command.BeforeSend `cbor:"70,keyasint,omitempty"`

	Invited uint64 `cbor:"100,keyasint,omitempty"` // number of invitations that wait for an answer; from level 3 on

	Announced  uint64 `cbor:"85,keyasint,omitempty"` // seq of the newest announcement, which may be trimmed; since level 3
	HasThreads bool   `cbor:"86,keyasint,omitempty"` // a message has named a thread since level 3; other rooms have no records of threads

	// Since level 5.
	IsManaged bool     `cbor:"105,keyasint,omitempty"`
	Pair      []string `cbor:"106,keyasint,omitempty"` // the members of a managed room that has two; immutable once stored

	// Since level 6.
	MaxLength uint32 `cbor:"110,keyasint,omitempty"` // A text has at most this many characters; 0 is no limit.
	NoFiles   bool   `cbor:"111,keyasint,omitempty"`

	// Since level 7.
	MinLevel   int64  `cbor:"115,keyasint,omitempty"` // lowest user level that may write; 0 = no limit
	NoRepeats  bool   `cbor:"116,keyasint,omitempty"`
	ClearSeq   uint64 `cbor:"117,keyasint,omitempty"` // entry of the newest clear by a moderator; 0 = none
	ClearSince int64  `cbor:"118,keyasint,omitempty"` // log time from which that clear deletes, in ms

	// Since level 8.
	BeforeSendByAdmin bool  `cbor:"71,keyasint,omitempty"`  // an admin has set BeforeSend
	HeldAt            int64 `cbor:"120,keyasint,omitempty"` // log time at which an admin put the room on hold; 0 = no hold

	Rewrites uint64 `cbor:"121,keyasint,omitempty"` // number of changes to stored entries that no later entry reports

	// Since level 9. The slices are immutable once stored.
	IsQuiet      bool               `cbor:"122,keyasint,omitempty"` // a change of members appends no entry
	Parent       string             `cbor:"123,keyasint,omitempty"` // the room whose members this one has
	Children     []string           `cbor:"124,keyasint,omitempty"` // in the order of their creation
	MentionAll   command.MentionAll `cbor:"125,keyasint,omitempty"`
	RoomMentions []roomMention      `cbor:"126,keyasint,omitempty"` // by seq
}

// Room is an immutable snapshot of a room: its settings and its head. Its slices must not be changed.
type Room struct {
	Key RoomKey
	settings
	Head Head

	VisibleFrom uint64 // set by From: the first entry that one reader sees; 0 = the whole room
}

func (r *Room) exists() bool { return r != nil && !r.Deleted }

// GuestMay returns the access of guests to the room. They reach only public rooms, whatever is set for others.
func (st *settings) GuestMay() command.GuestAccess {
	switch {
	case st.Kind != command.Public:
		return command.GuestNone
	case st.Guest == command.GuestDefault:
		return command.GuestRead
	}
	return st.Guest
}

// guestMay is GuestMay for Apply. At level 1, a room that is not public can admit guests.
func (t *tx) guestMay(st *settings) command.GuestAccess {
	if !t.has(since.PublicGuests) && st.Guest != command.GuestDefault {
		return st.Guest
	}
	return st.GuestMay()
}

// checkGuestAccess refuses to admit guests to a room that is not public, since anybody who knows its name could read it.
func (t *tx) checkGuestAccess(kind command.RoomKind, guest command.GuestAccess) command.Result {
	if t.has(since.PublicGuests) && kind != command.Public && guest > command.GuestNone {
		return command.Result{Outcome: command.Conflict, Detail: "guests can only be admitted to public rooms"}
	}
	return command.Result{}
}

// RoomsPage is a page of rooms found by PublicRooms.
type RoomsPage struct {
	Rooms []string
	Next  string // last room checked, after which the next page begins; "" = no more rooms
}

// PublicRooms returns at most limit public rooms for which match returns true, in byte order, starting after the given
// id. It checks at most about look rooms.
func (s *Store) PublicRooms(ns, after string, look int, match func(room, name string) bool, limit int) (out RoomsPage, err error) {
	public := func(st *settings) bool { return !st.Deleted && st.Kind == command.Public }
	return s.roomsLike(ns, after, look, public, match, limit)
}

func (s *Store) roomsLike(
	ns, after string, look int, of func(*settings) bool, match func(room, name string) bool, limit int,
) (out RoomsPage, err error) {
	prefix := key(prefixRoom, ns)
	var start []byte
	if after != "" {
		start = append(key(prefixRoom, ns, after), 0)
	}
	for most := 10 * look; ; {
		jump := ""
		err = s.scan(prefix, start, func(k, v []byte) (bool, error) {
			room := string(bytes.TrimSuffix(k[len(prefix):], []byte{separator}))
			if !(RoomKey{NS: ns, Room: room}).IsRoom() { // skips all inboxes at once: there is one per user
				jump, _, _ = strings.Cut(room, "~")
				return false, nil
			}
			var st settings
			if err := decodeRecord(v, &st); err != nil {
				return false, fmt.Errorf("settings of room %q: %w", room, err)
			}
			is := of(&st)
			if is && match(room, st.Name) {
				out.Rooms = append(out.Rooms, room)
			}
			look--
			most--
			// The caller passes Next on to a client, so it should be a room that the client may know. Only a long run
			// of other rooms is an exception.
			if len(out.Rooms) >= limit || look <= 0 && is || most <= 0 {
				out.Next = room
				return false, nil
			}
			return true, nil
		})
		if jump == "" || err != nil {
			break
		}
		start = append(bytes.Clone(prefix), jump+"\x7f"...)
	}
	return out, err
}
