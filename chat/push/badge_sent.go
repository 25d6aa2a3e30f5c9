package push

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/storage"
)

const (
	// badgePause is the time between a phone's last push and a silent one that raises its badge. The user may read the
	// message meanwhile, and Apple and Google throttle frequent silent pushes.
	badgePause = 5 * time.Minute
	// maxBadgeUsers is the number of users whose badges the leader remembers; a further one replaces a random one.
	maxBadgeUsers = 200_000
	// maxPhones limits the badges of one user.
	maxPhones = 32
	// unknownBadge is the badge of a phone that this leader has not reached.
	unknownBadge = -1
)

// sentBadge is the badge in the last push to a phone.
type sentBadge struct {
	provider, device string
	badge            int
	at               time.Duration
}

func (b sentBadge) isOf(to *target) bool { return b.provider == to.provider && b.device == to.device }

// doubt is a set of the ways in which a badge may have changed.
type doubt uint8

const (
	mayBeHigher doubt = 1 << iota
	mayBeLower
)

// badgeDoubts are the users whose badges may have changed, and the rooms whose members are such users.
type badgeDoubts struct {
	users map[storage.UserKey]doubt
	rooms map[storage.RoomKey]roomDoubt
}

// roomDoubt says what has changed in a room.
type roomDoubt struct {
	messages bool // some have gone
	notify   bool // the owner may have chosen another default
}

// sentBadges remembers the badges of phones, and collects those that may be outdated. The zero value is empty. It is safe
// for concurrent use.
type sentBadges struct {
	mu     sync.Mutex
	byUser map[storage.UserKey][]sentBadge
	doubts badgeDoubts
}

// set records the badge of a phone.
func (s *sentBadges) set(to *target, badge int, now time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := to.userKey()
	if s.byUser == nil {
		s.byUser = map[storage.UserKey][]sentBadge{}
	}
	if len(s.byUser) >= maxBadgeUsers && s.byUser[k] == nil {
		for other := range s.byUser {
			delete(s.byUser, other)
			break
		}
	}
	others := slices.DeleteFunc(s.byUser[k], func(b sentBadge) bool { return b.isOf(to) })
	s.byUser[k] = append(others[max(0, len(others)-maxPhones+1):], sentBadge{to.provider, to.device, badge, now})
}

// get returns the last badge of a phone.
func (s *sentBadges) get(to *target) sentBadge {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.byUser[to.userKey()]
	if i := slices.IndexFunc(all, func(b sentBadge) bool { return b.isOf(to) }); i >= 0 {
		return all[i]
	}
	return sentBadge{badge: unknownBadge, at: -badgePause}
}

// forgetOthers removes the badges of the phones that a user no longer has.
func (s *sentBadges) forgetOthers(k storage.UserKey, devices []storage.PushOf) {
	s.mu.Lock()
	defer s.mu.Unlock()
	kept := slices.DeleteFunc(s.byUser[k], func(b sentBadge) bool {
		return !slices.ContainsFunc(devices, func(d storage.PushOf) bool {
			return d.Device == b.device && slices.ContainsFunc(d.Tokens, func(p storage.Push) bool { return p.Provider == b.provider })
		})
	})
	if len(kept) == 0 {
		delete(s.byUser, k)
	} else {
		s.byUser[k] = kept
	}
}

// highest returns the highest badge among the phones of a user. isKnown is false if this leader has reached none of them,
// or if the last push to one has failed.
func (s *sentBadges) highest(k storage.UserKey) (badge int, isKnown bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isKnown = s.byUser[k] != nil
	for _, b := range s.byUser[k] {
		badge, isKnown = max(badge, b.badge), isKnown && b.badge != unknownBadge
	}
	return badge, isKnown
}

// suspect queues the badges of a user for the next correction.
func (s *sentBadges) suspect(k storage.UserKey, d doubt) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.doubts.add(k, d)
}

func (b *badgeDoubts) add(k storage.UserKey, d doubt) {
	if b.users == nil {
		b.users = map[storage.UserKey]doubt{}
	}
	b.users[k] |= d
}

func (b *badgeDoubts) addRoom(k storage.RoomKey, messages, notify bool) {
	if b.rooms == nil {
		b.rooms = map[storage.RoomKey]roomDoubt{}
	}
	old := b.rooms[k]
	b.rooms[k] = roomDoubt{messages: old.messages || messages, notify: old.notify || notify}
}

// observe notes the badges that a batch may have changed; the rounds do that for new messages. Apply calls it, so it reads
// only memory.
func (s *sentBadges) observe(c *storage.Changes) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range c.Marks {
		if m := &c.Marks[i]; m.Read && m.Room.IsRoom() {
			s.doubts.add(storage.UserKey{NS: m.Room.NS, User: m.User}, mayBeLower)
		}
	}
	for _, l := range c.Lists {
		s.doubts.add(storage.UserKey{NS: l.Room.NS, User: l.User}, mayBeLower|mayBeHigher)
	}
	for k := range c.Indexed {
		s.doubts.addRoom(k, true, false)
	}
	for k, change := range c.Rooms {
		if change.Rewritten || change.Settings {
			s.doubts.addRoom(k, change.Rewritten, change.Described)
		}
	}
}

// take returns the doubts since the last call.
func (s *sentBadges) take() badgeDoubts {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.doubts
	s.doubts = badgeDoubts{}
	maps.DeleteFunc(taken.rooms, func(k storage.RoomKey, _ roomDoubt) bool { return !k.IsRoom() })
	return taken
}
