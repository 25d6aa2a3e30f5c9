package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
)

// RestrictedUser is a user who is muted or banned.
type RestrictedUser struct {
	User  string
	Until int64 // log time, ms; command.Forever = no end
}

// RestrictedPage is a page of muted or banned users.
type RestrictedPage struct {
	Users []RestrictedUser
	Next  string // last user checked, after which the next page begins; "" = no more users
}

// RestrictedUsers returns at most limit users of a room whose restriction has not ended, in byte order, starting after the
// given name. until returns the end of the restriction. It checks at most look users, since they are stored among the members.
func (s *Store) RestrictedUsers(r *Room, until func(*command.Member) int64, after string, look, limit int) (out RestrictedPage, err error) {
	left := r.Restricted
	if left == 0 {
		return out, nil
	}
	prefix, now := key(prefixMember, r.Key.NS, r.Key.Room), s.Now()
	var m command.Member // one for all records, since it is on the heap
	err = s.scan(prefix, append(memberKey(r.Key, after), separator), func(k, v []byte) (bool, error) {
		user := k[len(prefix):]
		m = command.Member{}
		if err := decodeRecord(v, &m); err != nil {
			return false, fmt.Errorf("member %q of room %q: %w", user, r.Key.Room, err)
		}
		if end := until(&m); end > now {
			if len(out.Users) == limit {
				out.Next = out.Users[limit-1].User
				return false, nil
			}
			out.Users = append(out.Users, RestrictedUser{User: string(user), Until: end})
		}
		if left -= countIf(m.Restricted()); left == 0 {
			return false, nil
		}
		if look--; look == 0 {
			out.Next = string(user)
		}
		return look > 0, nil
	})
	return out, err
}
