package storage

import (
	"iter"
	"maps"
	"strings"
	"sync"
)

// userCache has one kind of record of the users that readers have asked for. Each receipt and each row of a direct room
// shows a user's name, and each push needs their tokens.
type userCache[V any] struct {
	mu      sync.RWMutex
	limit   int
	records map[UserKey]V // the zero value = the user has no such record
	changes uint64        // incremented when Apply changes records, so that readers cache no old ones
}

// Limits of the caches. Full ones have about 40 and 15 MB, and a new user replaces a random one.
const (
	usersKept     = 1 << 16
	pushUsersKept = 1 << 14
	keptUserBytes = 1 << 10 // of a stored record; larger ones are read each time
)

// reset empties the cache.
func (c *userCache[V]) reset(limit int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit, c.records = limit, map[UserKey]V{}
}

// get returns a cached record, and the number of changes so far.
func (c *userCache[V]) get(k UserKey) (v V, cached bool, changes uint64) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	v, cached = c.records[k]
	return v, cached, c.changes
}

// put caches a record that was read from the disk, unless Apply has changed records since before.
func (c *userCache[V]) put(k UserKey, v V, before uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changes != before {
		return
	}
	if len(c.records) >= c.limit {
		for other := range c.records {
			delete(c.records, other)
			break
		}
	}
	c.records[k] = v
}

// forget removes the records that a batch has changed.
func (c *userCache[V]) forget(changed iter.Seq[UserKey]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changes++
	for k := range changed {
		delete(c.records, k)
	}
}

// forgetNamespace removes the records of all users of a namespace.
func (c *userCache[V]) forgetNamespace(ns string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changes++
	maps.DeleteFunc(c.records, func(k UserKey, _ V) bool { return k.NS == ns })
}

// read returns the record of a user from the cache, or else from the store.
func (c *userCache[V]) read(s *Store, k UserKey, keyOf func(UserKey) []byte, decode func(UserKey, []byte) (V, error)) (v V, err error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return v, ErrClosed
	}
	v, cached, before := c.get(k)
	if cached {
		return v, nil
	}
	own := UserKey{NS: strings.Clone(k.NS), User: strings.Clone(k.User)}
	b, err := s.get(keyOf(own))
	if b != nil {
		v, err = decode(own, b)
	}
	if err == nil && len(b)+len(k.User) <= keptUserBytes {
		c.put(own, v, before)
	}
	return v, err
}

// User returns the data of a user, or nil for an unknown user. The result is shared and must not be changed.
func (s *Store) User(ns, user string) (*User, error) {
	return s.users.read(s, UserKey{NS: ns, User: user}, userKey, decodeUser)
}
