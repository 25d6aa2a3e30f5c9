package storage

import (
	"strings"
	"sync"
)

// userCache has the users that readers have asked for. Each receipt and each row of a direct room shows a user's name.
type userCache struct {
	mu      sync.RWMutex
	users   map[UserKey]*User // nil = there is no such user
	changes uint64            // incremented when Apply changes users, so that readers cache no old ones
}

// Limits of the cache. When it is full it has about 40 MB, and a new user replaces a random one.
const (
	usersKept     = 1 << 16
	keptUserBytes = 1 << 10 // of a stored record; larger ones are read each time
)

// get returns a cached user, and the number of changes so far.
func (c *userCache) get(k UserKey) (u *User, cached bool, changes uint64) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	u, cached = c.users[k]
	return u, cached, c.changes
}

// put caches a user that was read from the disk, unless Apply has changed users since before.
func (c *userCache) put(k UserKey, u *User, before uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changes != before {
		return
	}
	if len(c.users) >= usersKept {
		for other := range c.users {
			delete(c.users, other)
			break
		}
	}
	c.users[k] = u
}

// forget removes the users that a batch has changed.
func (c *userCache) forget(changed map[UserKey]UserChange) {
	if len(changed) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changes++
	for k := range changed {
		delete(c.users, k)
	}
}

// User returns the data of a user, or nil for an unknown user. The result is shared and must not be changed.
func (s *Store) User(ns, user string) (*User, error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return nil, ErrClosed
	}
	u, cached, before := s.users.get(UserKey{NS: ns, User: user})
	if cached {
		return u, nil
	}
	k := UserKey{NS: strings.Clone(ns), User: strings.Clone(user)}
	b, err := s.get(userKey(k))
	if b != nil {
		u, err = decodeUser(k, b)
	}
	if err == nil && len(b)+len(user) <= keptUserBytes {
		s.users.put(k, u, before)
	}
	return u, err
}
