package storage

import (
	"cmp"
	"encoding/json"
	"math"

	"github.com/madang-chat/madang/internal/text"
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
)

// Undone is a change that a later state of the same data has, and a restored store lacks.
type Undone struct {
	Kind           UndoneKind
	NS, Room, User string

	Seq   uint64             // of a deleted message
	Mode  command.DeleteMode // of a deleted account
	Until int64              // log time at which a ban ends
}

const undonePage = 1024 // entries that are read at once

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
	c.fail(s.eachUser(c.user))
	var rooms []RoomKey
	c.fail(s.headKeys(func(k RoomKey) { rooms = append(rooms, k) }))
	for _, k := range rooms {
		c.room(k)
	}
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
}

func (c *undoneSearch) user(k UserKey, own *userRecord) {
	if c.isGone[k.NS] || own.Deleted != "" {
		return
	}
	var later userRecord
	_, err := c.later.getRecord(userKey(k), &later)
	c.fail(err)
	isDeleted := later.Deleted != "" && later.Updated >= own.Created
	if isDeleted || (own.Created != 0 && later.Created > own.Created) {
		c.add(Undone{Kind: DeletedAccount, NS: k.NS, User: k.User, Mode: cmp.Or(later.Deleted, command.Erase)})
		return
	}
	if later.Hash != own.Hash && later.Updated > own.Updated {
		c.add(Undone{Kind: ChangedPassword, NS: k.NS, User: k.User})
	}
	if later.Disabled && !own.Disabled {
		c.add(Undone{Kind: DisabledAccount, NS: k.NS, User: k.User})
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
	if !later.exists() || later.MadePos != own.MadePos {
		c.add(Undone{Kind: DeletedRoom, NS: k.NS, Room: k.Room})
		return
	}
	if own.Kind == command.Public && later.Kind == command.Private {
		c.add(Undone{Kind: ClosedRoom, NS: k.NS, Room: k.Room})
	}
	if later.Restricted > 0 {
		c.bans(k)
	}
	for from := own.Head.Seq + 1; from <= later.Head.Seq; {
		entries, err := c.later.EntriesAsSent(k, from, later.Head.Seq, undonePage, math.MaxInt)
		c.fail(err)
		from = later.Head.Seq + 1
		for _, e := range entries {
			c.entry(own, e)
			from = e.Seq + 1
		}
	}
}

func (c *undoneSearch) member(s *Store, k RoomKey, user string) command.Member {
	m, err := s.Member(k, user)
	c.fail(err)
	return m
}

func (c *undoneSearch) bans(k RoomKey) {
	prefix, now := memberKey(k, ""), c.later.Now()
	c.fail(c.later.scan(prefix, nil, decodeEach(func(key []byte, m *command.Member) bool {
		if user := string(key[len(prefix):]); m.Banned > now && m.Banned > c.member(c.own, k, user).Banned {
			c.add(Undone{Kind: BannedMember, NS: k.NS, Room: k.Room, User: user, Until: m.Banned})
		}
		return true
	})))
}

// entry examines an entry that follows the head of a restored room.
func (c *undoneSearch) entry(own *Room, e *Entry) {
	k := own.Key
	if e.Type == TypeDelete && e.target() <= own.Head.Seq {
		c.add(Undone{Kind: DeletedMessage, NS: k.NS, Room: k.Room, Seq: e.target()})
	}
	var data struct {
		Event string `json:"event"`
		User  string `json:"user"`
	}
	if e.Type != TypeSystem || json.Unmarshal(text.Member(e.JSON, "data"), &data) != nil || data.Event != "removed" {
		return
	}
	if c.member(c.own, k, data.User).Role != "" && c.member(c.later, k, data.User).Role == "" {
		c.add(Undone{Kind: RemovedMember, NS: k.NS, Room: k.Room, User: data.User})
	}
}
