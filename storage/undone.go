package storage

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/madang-chat/madang/storage/command"
)

// UndoneKind is a kind of change that takes something away, and may be the accident that a restore undoes.
type UndoneKind int

// The kinds of Undone.
const (
	DeletedNamespace UndoneKind = iota
	DeletedAccount
	DisabledAccount
	ChangedPassword
	DeletedRoom
	ClosedRoom // a public room became private
	BannedMember
	RemovedMember
	DeletedMessage
	DemotedMember
	MutedMember
	BlockedUser
	ExcludedGuests // a room no longer admits guests
	HeldRoom
	SuspendedNamespace
)

// Undone is a change that a later state of the same data has, and a restored store lacks.
type Undone struct {
	Kind           UndoneKind
	NS, Room, User string

	Seq   uint64             // of a deleted message
	Mode  command.DeleteMode // of a deleted account; "" = the name has another account, and no deletion is known
	Until int64              // log time at which a ban or mute expires
	Role  Role               // of a demoted member
	By    string             // the user who has blocked User

	IsApplied bool // see Store.Reapply
}

const (
	undonePage = 1024 // entries that are read at once
	auditPage  = 16   // small, because most rooms have no later action
)

// UndoneSince compares a restored store with a later one. Call it before NewEra. No cluster may use either store.
//
// The later store can come from a restore of an earlier moment. Records that it has never had do not count
// as deleted.
func (s *Store) UndoneSince(later *Store) ([]Undone, error) {
	c := undoneSearch{own: s, later: later, isGone: map[string]bool{}}
	namespaces, err := s.Namespaces()
	c.fail(err)
	for _, ns := range namespaces {
		c.namespace(ns)
	}
	c.fail(later.scan([]byte{prefixBlockPair}, nil, decodeEach(c.blocks)))
	var rooms []RoomKey
	c.fail(s.headKeys(func(k RoomKey) { rooms = append(rooms, k) }))
	for _, k := range rooms {
		c.room(k)
	}
	c.fail(s.eachUser(c.user)) // last, because a disabled user cannot block anybody
	c.fail(later.eachUser(c.unrecordedUser))
	return c.found, c.err
}

type undoneSearch struct {
	own, later *Store
	isGone     map[string]bool // namespaces whose users and rooms are not compared
	found      []Undone
	err        error
}

func (c *undoneSearch) fail(err error) { c.err = cmp.Or(c.err, err) }
func (c *undoneSearch) add(u Undone)   { c.found = append(c.found, u) }

func (c *undoneSearch) namespace(ns string) {
	own, later := c.own.Placement(ns), c.later.Placement(ns)
	isDeleted := later.State == command.NamespaceDeleted || (!later.IsGone() && later.Creation > own.Creation)
	c.isGone[ns] = own.IsGone() || later.IsGone() || isDeleted
	if isDeleted && !own.IsGone() {
		c.add(Undone{Kind: DeletedNamespace, NS: ns})
	}
	if !c.isGone[ns] && c.later.IsSuspended(ns) && !c.own.IsSuspended(ns) {
		c.add(Undone{Kind: SuspendedNamespace, NS: ns})
	}
}

func (c *undoneSearch) user(k UserKey, own *userRecord) {
	if c.isGone[k.NS] || own.Deleted != "" {
		return
	}
	var later userRecord
	_, err := c.later.getRecord(userKey(k), &later)
	c.fail(err)
	isDeleted := later.Deleted != "" && later.Updated >= own.Created
	_, now := c.own.Applied()
	mode := cmp.Or(later.Former.deletionSince(max(now, 1)), later.Deleted)
	if isDeleted || (later.Deleted == "" && mode != "") || (own.Created != 0 && later.Created > own.Created) {
		c.add(Undone{Kind: DeletedAccount, NS: k.NS, User: k.User, Mode: mode})
		return
	}
	if later.Hash != own.Hash && later.Updated > own.Updated {
		c.add(Undone{Kind: ChangedPassword, NS: k.NS, User: k.User})
	}
	if later.Disabled && !own.Disabled {
		c.add(Undone{Kind: DisabledAccount, NS: k.NS, User: k.User})
	}
}

// unrecordedUser finds the deletion of a user who had no record before it, such as a visitor.
func (c *undoneSearch) unrecordedUser(k UserKey, later *userRecord) {
	if _, now := c.own.Applied(); later.Deleted == "" || later.Updated < now || c.isGone[k.NS] {
		return
	}
	isRecorded, err := c.own.getRecord(userKey(k), new(userRecord))
	c.fail(err)
	if !isRecorded {
		c.add(Undone{Kind: DeletedAccount, NS: k.NS, User: k.User, Mode: later.Deleted})
	}
}

func (c *undoneSearch) room(k RoomKey) {
	own, err := c.own.Room(k)
	c.fail(err)
	if own == nil || !k.IsRoom() || c.isGone[k.NS] {
		return
	}
	later, err := c.later.storedRoom(k)
	c.fail(err)
	if later == nil {
		return
	}
	isDeleted := !later.exists() || later.MadePos != own.MadePos
	if own.Parent == "" { // A child follows its parent.
		c.members(own, later, isDeleted)
	}
	if isDeleted {
		c.add(Undone{Kind: DeletedRoom, NS: k.NS, Room: k.Room})
		return
	}
	if later.IsOnHold() && !own.IsOnHold() {
		c.add(Undone{Kind: HeldRoom, NS: k.NS, Room: k.Room})
	}
	if own.Kind == command.Public && later.Kind == command.Private {
		c.add(Undone{Kind: ClosedRoom, NS: k.NS, Room: k.Room})
	} else if own.Guest != command.GuestNone && later.Guest == command.GuestNone {
		c.add(Undone{Kind: ExcludedGuests, NS: k.NS, Room: k.Room})
	}
	for from := own.Head.Seq + 1; from <= later.Head.Seq; {
		entries, err := c.later.EntriesAsSent(k, from, later.Head.Seq, undonePage, math.MaxInt)
		c.fail(err)
		from = later.Head.Seq + 1
		for _, e := range entries {
			if e.Type == TypeDelete && e.target() <= own.Head.Seq {
				c.add(Undone{Kind: DeletedMessage, NS: k.NS, Room: k.Room, Seq: e.target()})
			}
			from = e.Seq + 1
		}
	}
}

func (c *undoneSearch) member(s *Store, k RoomKey, user string) command.Member {
	m, err := s.Member(k, user)
	c.fail(err)
	return m
}

// members compares the users of a room whom moderators have acted on since the restored moment. The audit log names
// them, also if retention has removed the entries. If the room was deleted, it also gives their last state.
func (c *undoneSearch) members(own, later *Room, isDeleted bool) {
	k, next, now := own.Key, map[string]command.Member{}, c.later.Now()
	for _, r := range slices.Backward(c.actsSince(k)) {
		m, isKnown := next[r.User]
		if !isKnown {
			m = c.member(c.own, k, r.User)
		}
		next[r.User] = r.after(m)
	}
	if !isDeleted {
		for user := range next {
			next[user] = c.member(c.later, k, user)
		}
	}
	if !isDeleted && later.Restricted > 0 { // an earlier restore has stored its bans with the time of its moment
		prefix := memberKey(k, "")
		c.fail(c.later.scan(prefix, nil, decodeEach(func(key []byte, m *command.Member) bool {
			if user := string(key[len(prefix):]); max(m.Banned, m.Muted) > now {
				next[user] = *m
			}
			return true
		})))
	}
	for _, user := range slices.Sorted(maps.Keys(next)) {
		was, is := c.member(c.own, k, user), next[user]
		add := func(kind UndoneKind, until int64) {
			c.add(Undone{Kind: kind, NS: k.NS, Room: k.Room, User: user, Until: until, Role: is.Role})
		}
		switch {
		case is.Banned > max(now, was.Banned):
			add(BannedMember, is.Banned)
		case own.Kind == command.Direct:
		case was.Role != "" && is.Role == "":
			add(RemovedMember, 0)
		case rankOf(is.Role) < rankOf(was.Role):
			add(DemotedMember, 0)
		}
		if is.Muted > max(now, was.Muted) {
			add(MutedMember, is.Muted)
		}
	}
}

// actsSince returns the later actions on users in a room, newest first.
func (c *undoneSearch) actsSince(k RoomKey) (acts []AuditRecord) {
	_, since := c.own.Applied()
	for before := uint64(0); ; {
		page, err := c.later.Audit(k, before, auditPage)
		c.fail(err)
		for _, r := range page {
			if r.At < since {
				return acts
			}
			if r.User != "" && r.Act != TypeDelete && r.Act != AuditResolve {
				acts = append(acts, r)
			}
			before = r.Pos
		}
		if len(page) < auditPage {
			return acts
		}
	}
}

// after returns the role and the restrictions that an action leaves its user.
func (r *AuditRecord) after(m command.Member) command.Member {
	switch command.Act(r.Act) {
	case command.ActBan:
		m.Role, m.Banned = "", r.Until
	case command.ActUnban:
		m.Banned = 0
	case command.ActMute:
		m.Muted = r.Until
	case command.ActUnmute:
		m.Muted = 0
	case command.ActKick:
		m.Role = ""
	case command.ActInvite:
		m.Role = command.RoleMember
	case command.ActRole:
		m.Role = r.Role
	default:
	}
	return m
}

// blocks examines the later blocks between two users.
func (c *undoneSearch) blocks(key []byte, later *blockPair) bool {
	names := splitKey(key, 1)
	if names == nil || c.isGone[names[0]] {
		return true
	}
	var own blockPair
	_, err := c.own.getRecord(key, &own)
	c.fail(err)
	first, second, _ := strings.Cut(strings.TrimPrefix(names[1], "dm~"), "~")
	if later.First != 0 && own.First == 0 {
		c.add(Undone{Kind: BlockedUser, NS: names[0], User: second, By: first})
	}
	if later.Second != 0 && own.Second == 0 {
		c.add(Undone{Kind: BlockedUser, NS: names[0], User: first, By: second})
	}
	return true
}
