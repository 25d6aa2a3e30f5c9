package storage

import "github.com/madang-chat/madang/storage/kv"

// The sender of pushes asks for each message whether a member has a push token. A filter in memory answers for most users
// who have none. It keeps a user whose tokens were removed until the node starts again.

// loadPushUsers fills a new filter from the store.
func (s *Store) loadPushUsers() error {
	s.pushUsers = newKeyFilter()
	return kv.Scan(s.db, []byte{prefixPush}, nil, func(k, _ []byte) (bool, error) {
		s.addPushUser(k)
		return true, nil
	})
}

// addPushUser adds the key of a user's tokens to the filter, before they are written.
func (s *Store) addPushUser(key []byte) {
	s.pushUsers.add(key)
	s.hasPushUsers.Store(true)
}

// AnyoneMayHavePush returns false only if no user has a push token. It takes no lock.
func (s *Store) AnyoneMayHavePush() bool { return s.hasPushUsers.Load() }

// MayHavePush returns false only if the user has no push token. It reads only memory.
func (s *Store) MayHavePush(ns, user string) bool {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	return s.db != nil && s.pushUsers.mayHave(pushKey(ns, user))
}

// UsersWithPush returns the users with a record in the room for whom MayHavePush is true. It decodes no record, so banned
// users are among them.
func (s *Store) UsersWithPush(k RoomKey) (users []string, err error) {
	prefix, tokens := key(prefixMember, k.NS, k.Room), pushKey(k.NS, "")
	start := len(tokens)
	err = s.scan(prefix, nil, func(member, _ []byte) (bool, error) {
		user := member[len(prefix):]
		if tokens = append(tokens[:start], user...); s.pushUsers.mayHave(tokens) {
			users = append(users, string(user))
		}
		return true, nil
	})
	return users, err
}
