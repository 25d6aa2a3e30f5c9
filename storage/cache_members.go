package storage

import (
	"fmt"
	"slices"
	"strings"
	"unique"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// cachedMember is what memory has of one user in one room. Its two parts are read when they are first needed.
type cachedMember struct {
	user   string
	member command.Member // Role "" = not a member
	mark   Mark

	knowsMember, knowsMark bool
	hasMark                bool // only members have a mark
}

// membersPerRoom limits the members cached per room. The list is cleared when it is full, or when it would grow while
// the cache is far above its limit in bytes.
const membersPerRoom = 4096

// findMember returns the index of a user in c.members, or the index at which to insert the user. Callers hold c.mu.
func (c *cachedRoom) findMember(user string) (at int, found bool) {
	c.unpackLocked()
	from, to := 0, len(c.members)
	for from < to { // slices.BinarySearchFunc would copy each member that it compares
		at = (from + to) / 2
		switch strings.Compare(c.members[at].user, user) {
		case 0:
			return at, true
		case -1:
			from = at + 1
		default:
			to = at
		}
	}
	return from, false
}

// cacheMember returns the place of a user in the cache, and adds it if it is new. Callers hold c.mu while they use it.
func (c *cachedRoom) cacheMember(user string) *cachedMember {
	at, found := c.findMember(user)
	if !found {
		if len(c.members) >= membersPerRoom || c.total.exceeds(125) {
			c.members, at = nil, 0
		}
		if n := len(c.members); n == cap(c.members) { // append would leave up to half of a short list unused
			c.members = append(slices.Grow([]cachedMember(nil), n+1+n/4), c.members...)
		}
		c.members = slices.Insert(c.members, at, cachedMember{user: c.ownName(user)})
		c.countLocked()
	}
	return &c.members[at]
}

// ownName returns a user's name in memory that keeps nothing else alive.
func (c *cachedRoom) ownName(user string) string {
	if i := strings.Index(c.key.Room, user); i >= 0 { // the name of a direct room has both users
		return c.key.Room[i : i+len(user)]
	}
	return strings.Clone(user)
}

// known returns what the cache has of a user, and the number of changes so far.
func (c *cachedRoom) known(user string) (m cachedMember, changes uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at, found := c.findMember(user); found {
		m = c.members[at]
	}
	return m, c.changes
}

// remember lets set store what was read from the disk, unless Apply has changed members or marks since before.
func (c *cachedRoom) remember(user string, before uint64, set func(*cachedMember)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changes == before {
		set(c.cacheMember(user))
	}
}

// member returns the state of a user in the room. Callers hold dbMu or applyMu.
func (c *cachedRoom) member(s *Store, user string) (command.Member, error) {
	known, before := c.known(user)
	if known.knowsMember {
		return known.member, nil
	}
	var m command.Member
	if err := viewRecord(s.db, memberKey(c.key, user), &m); err != nil {
		return command.Member{}, fmt.Errorf("member %q of room %q: %w", user, c.key.Room, err)
	}
	m.Role = unique.Make(m.Role).Value() // members share the few roles
	c.remember(user, before, func(x *cachedMember) { x.member, x.knowsMember = m, true })
	return m, nil
}

// mark returns the mark of a member; ok is false for other users. Callers hold dbMu or applyMu.
func (c *cachedRoom) mark(s *Store, user string) (m Mark, ok bool, err error) {
	known, before := c.known(user)
	if known.knowsMark {
		return known.mark, known.hasMark, nil
	}
	if err := kv.View(s.db, markKey(c.key.NS, user, c.key.Room), func(b []byte) (err error) {
		ok = true
		m, err = decodeMark(b)
		return err
	}); err != nil {
		return Mark{}, false, fmt.Errorf("mark of %q in room %q: %w", user, c.key.Room, err)
	}
	c.remember(user, before, func(x *cachedMember) { x.mark, x.hasMark, x.knowsMark = m, ok, true })
	return m, ok, nil
}

// publishMembers caches the members and marks that a batch has changed. Callers hold c.mu.
func (c *cachedRoom) publishMembers(d *draft) {
	if len(d.members) > 0 || len(d.marks) > 0 {
		c.changes++
	}
	for user, m := range d.members {
		x := c.cacheMember(user)
		x.member, x.knowsMember = m, true
	}
	for _, m := range d.marks {
		x := c.cacheMember(m.user)
		x.mark, x.hasMark, x.knowsMark = m.Mark, m.exists, true
	}
}

// Member returns the state of a user in the room. Role is "" if the user is not a member.
func (s *Store) Member(k RoomKey, user string) (command.Member, error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return command.Member{}, ErrClosed
	}
	c := s.rooms.forReader(k)
	m, err := c.member(s, user)
	if !m.Known() {
		return m, err
	}
	if r, err := c.load(s); err != nil || r != nil && r.isBeingDeleted() {
		return command.Member{}, err
	}
	return m, nil
}

// storedMark returns the mark of a member; ok is false for other users.
func (s *Store) storedMark(k RoomKey, user string) (m Mark, ok bool, err error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return m, false, ErrClosed
	}
	return s.rooms.forReader(k).mark(s, user)
}
