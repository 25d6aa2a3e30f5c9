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

// withoutEnded returns a member without a mute or ban that has ended.
func withoutEnded(m command.Member, now int64) command.Member {
	if m.Muted <= now {
		m.Muted = 0
	}
	if m.Banned <= now {
		m.Banned = 0
	}
	return m
}

func (t *tx) removeEndedRestrictions(d *draft, users []string) {
	for _, u := range users {
		if old := t.member(d, u); withoutEnded(old, t.now) != old {
			t.setMember(d, u, withoutEnded(old, t.now))
		}
	}
}

func (t *tx) endRestrictions(c *command.EndRestrictions) command.Result {
	d := t.room(c.Room)
	switch {
	case !d.exists():
		return noRoom(c.Room)
	case d.settings.Parent != "":
		return d.hasMembersOfParent()
	case len(c.Users) > MaxPageUsers:
		return tooManyUsers()
	case len(c.Users) < d.settings.usersPerCommand(): // the room has no others
		d.changeSettings().Swept = t.now
	}
	t.removeEndedRestrictions(d, c.Users[:min(len(c.Users), d.settings.usersPerCommand())])
	return command.Result{}
}

// EndedRestrictions returns the command that frees places in a room at its limit of mutes and bans, or nil. It reads all
// members, so it returns nil for an hour after it has found too few.
func (s *Store) EndedRestrictions(k RoomKey) (*command.EndRestrictions, error) {
	r, err := s.Room(k)
	now := s.Now()
	if r == nil || r.Restricted < maxRestricted || (r.Swept <= now && now < r.Swept+sweepEach) {
		return nil, err
	}
	c, prefix := &command.EndRestrictions{Room: k}, key(prefixMember, k.NS, k.Room)
	return c, s.scan(prefix, nil, func(k, v []byte) (bool, error) {
		var m command.Member
		err := decodeRecord(v, &m)
		if left := withoutEnded(m, now); m.Restricted() && !left.Restricted() {
			c.Users = append(c.Users, string(k[len(prefix):]))
		}
		return len(c.Users) < MaxPageUsers, err
	})
}
