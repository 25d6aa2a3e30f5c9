package walk

import (
	"maps"
	"slices"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// model is what the walk knows about the data of one cluster. Its rights are upper bounds: a node may refuse more.
type model struct {
	spaces          map[string]*space
	endings         map[*item]cause
	isTenantDeleted bool
}

// space is one life of a namespace.
type space struct {
	id        int
	accounts  map[string]account // by user name
	rooms     map[string]*room
	texts     map[string]text     // by mark
	sessions  map[*item]session   // by token
	deletions map[string]deletion // by user name; those that wait for a hold

	archive     session // on $all/
	retention   retention
	editWindow  uint64 // seconds; 0 = no limit
	maxUsers    uint64 // 0 = no limit
	users       uint64 // at the last check of maxUsers
	admins      uint64 // those among them who are admins
	isSuspended bool
}

// deletion is the deletion of a user.
type deletion struct {
	owner     person
	isErasure bool
}

// person is a human. Several people have the same user name, one after the other or in different clusters.
type person int

type account struct {
	owner        person
	password     string
	isFromSlack  bool // an import has created it
	isSlackGuest bool // an import has handed it to a guest of Slack
}

// room is one life of a room.
type room struct {
	id          int
	creator     string
	isPublic    bool
	isManaged   bool
	maxLength   uint64
	hasNoFiles  bool
	members     map[string]bool // with the invited users
	bannedUntil map[string]time.Time
	messages    []message

	parent            string // a child shares the maps members, bannedUntil and mutedUntil with it
	isQuiet           bool
	quietAfter        uint64 // the head when the room became quiet
	mentionAll        string // the setting; "" = it was never set
	hasHadRoomMention bool

	isHeld    bool
	heldLines []string // of the export, when the hold began

	isFrozen     bool
	hasMinLevel  bool // No user of the walk has a level.
	hasNoRepeats bool
	slowMode     time.Duration     // 0 = off
	mutedUntil   map[string]bounds // by user name
	lastTurn     map[string]bounds // time of each writer's newest message in slow mode
}

type message struct {
	seq        uint64
	writer     string
	file       string // id
	ts         uint64 // ms since the epoch; 0 = unknown
	isStream   bool
	isOpen     bool   // a stream
	streamed   string // its text so far
	isReported bool
	isOld      bool // It was imported with a time of years ago.
	expiresAt  time.Time

	mentionsAll  bool
	wasAnnotated bool
}

// cause says why an item or a text has ended.
type cause string

const (
	loggedOut        cause = "the end of its login"
	used             cause = "its use"
	replaced         cause = "a change of its account"
	makerDeleted     cause = "the deletion of its maker"
	userDeleted      cause = "the deletion of its user"
	erased           cause = "the erasure of its writer"
	messageDeleted   cause = "the deletion of its message"
	edited           cause = "an edit of its message"
	reannotated      cause = "the next annotation of its message"
	roomDeleted      cause = "the deletion of its room"
	namespaceDeleted cause = "the deletion of its namespace"
	expired          cause = "its expiry"
	denied           cause = "a denial by the hook"
)

// moment is a time to which a restore can return.
type moment struct {
	at    time.Time
	model model
}

func (m model) clone() model {
	m.spaces, m.endings = maps.Clone(m.spaces), maps.Clone(m.endings)
	for ns, old := range m.spaces {
		own := *old
		own.accounts, own.texts, own.rooms = maps.Clone(old.accounts), maps.Clone(old.texts), map[string]*room{}
		own.sessions, own.deletions = maps.Clone(old.sessions), maps.Clone(old.deletions)
		m.spaces[ns] = &own
		for name, r := range old.rooms {
			m.spaces[ns].rooms[name] = r.clone()
		}
		for _, r := range own.rooms {
			if isChild(r) {
				r.shareMembers(own.rooms[r.parent])
			}
		}
	}
	return m
}

func (r room) clone() *room {
	r.members, r.bannedUntil, r.messages = maps.Clone(r.members), maps.Clone(r.bannedUntil), slices.Clone(r.messages)
	r.mutedUntil, r.lastTurn = maps.Clone(r.mutedUntil), maps.Clone(r.lastTurn)
	return &r
}

func (s scene) space() *space {
	if s.spaces[s.ns] == nil {
		s.spaces[s.ns] = &space{
			id: s.newID(), accounts: map[string]account{}, rooms: map[string]*room{}, texts: map[string]text{},
			sessions: map[*item]session{}, deletions: map[string]deletion{},
		}
	}
	return s.spaces[s.ns]
}

func (s scene) in(ns string) scene {
	s.ns = ns
	return s
}

// ownerOf returns the person who has a user name. A free name goes to a new person.
func (s scene) ownerOf(user string) person {
	accounts := s.space().accounts
	if accounts[user].owner == 0 {
		accounts[user] = account{owner: person(s.newID())}
	}
	return accounts[user].owner
}

func (s scene) changeAccount(user string, change func(*account)) {
	s.ownerOf(user)
	a := s.space().accounts[user]
	change(&a)
	s.space().accounts[user] = a
	s.hasChangedRights = true
}

// stored returns the node's records of a room and of a user in it. The room is nil if it does not exist.
func (s scene) stored(room, user string) (*storage.Room, command.Member) {
	key, store := storage.RoomKey{NS: s.ns, Room: room}, s.nodes[0].Store()
	r, err := store.Room(key)
	s.must(err)
	member, err := store.Member(key, user)
	s.must(err)
	return r, member
}

// roomNamed returns a room that the node has, and adds it to the model if it is new.
func (s scene) roomNamed(name string) *room {
	rooms := s.space().rooms
	if rooms[name] == nil {
		rooms[name] = &room{
			id: s.newID(), members: map[string]bool{}, bannedUntil: map[string]time.Time{},
			mutedUntil: map[string]bounds{}, lastTurn: map[string]bounds{},
		}
	}
	return rooms[name]
}
