package storage

import (
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/kv"
)

// findMembersWork limits the members that are looked at for one page. Each may cost a read of the user's record.
const findMembersWork = 5000

// FindMembers returns at most limit members whose id or name contains part, without regard to case and accents. They come in byte
// order, starting after the given name. next is where the next page begins, "" = at the end. A page can have few or no
// members although more follow, since the work for one page is limited.
func (s *Store) FindMembers(k RoomKey, part, after string, limit int) (found []RoomMember, next string, err error) {
	return s.findMembers(k, text.Fold(part), after, limit, findMembersWork)
}

func (s *Store) findMembers(k RoomKey, fold, after string, limit, work int) (found []RoomMember, next string, err error) {
	prefix, last := key(prefixMember, k.NS, k.Room), after
	err = s.snapshot(func(r pebble.Reader) error {
		return kv.Scan(r, prefix, append(memberKey(k, after), separator), func(key, v []byte) (bool, error) {
			if work--; work < 0 {
				next = last
				return false, nil
			}
			m := RoomMember{User: string(key[len(prefix):])}
			last = m.User
			matches, err := s.userContains(r, UserKey{NS: k.NS, User: m.User}, fold)
			if !matches || err != nil {
				return true, err
			}
			if err := decodeRecord(v, &m.Member); err != nil {
				return false, fmt.Errorf("member %q of room %q: %w", m.User, k.Room, err)
			}
			switch {
			case m.Role == "": // muted or banned, but not a member
			case len(found) == limit:
				next = found[limit-1].User
				return false, nil
			default:
				found = append(found, m)
			}
			return true, nil
		})
	})
	return found, next, err
}

// userContains reports whether the id or the name of a user contains a folded text. It adds no user to the cache, where
// the members of a large room would replace the users who are online.
func (s *Store) userContains(r pebble.Reader, k UserKey, fold string) (bool, error) {
	if strings.Contains(foldID(k.User), fold) {
		return true, nil
	}
	if u, cached, _ := s.users.get(k); cached {
		return u != nil && strings.Contains(text.Fold(u.Name), fold), nil
	}
	var rec userRecord
	err := viewRecord(r, userKey(k), &rec)
	return strings.Contains(text.Fold(rec.shownName()), fold), err
}
