package storage

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/kv"
)

// UsersInAnyCase returns the users with a stored profile whose id differs from id at most in case.
func (s *Store) UsersInAnyCase(ns, id string) ([]string, error) {
	return s.usersInAnyCase(ns, id, isRegistered)
}

// KnownInAnyCase is like UsersInAnyCase, but includes the users who have only logged in.
func (s *Store) KnownInAnyCase(ns, id string) ([]string, error) {
	return s.usersInAnyCase(ns, id, func(u *User) bool { return u.Deleted == "" })
}

func isRegistered(u *User) bool { return u.There }

func (s *Store) usersInAnyCase(ns, id string, counts func(*User) bool) (ids []string, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		ids, err = usersWithFold(r, ns, foldID(id), counts)
		return err
	})
	return ids, err
}

// usersWithFold returns the indexed users who have this id in lower case, and who count.
func usersWithFold(r pebble.Reader, ns, fold string, counts func(*User) bool) (ids []string, err error) {
	err = kv.Scan(r, key(prefixUserIndex, ns, fold), nil, func(k, _ []byte) (bool, error) {
		n := splitKey(k, 2)
		if n == nil {
			return false, fmt.Errorf("%w: user index %q", ErrEntry, k)
		}
		if foldID(n[2]) != fold { // it is the display name
			return true, nil
		}
		u, err := readUser(r, UserKey{NS: ns, User: n[2]})
		if err == nil && counts(u) {
			ids = append(ids, n[2])
		}
		return true, err
	})
	return ids, err
}

// UserLike returns a user whose id people can take for id, or "" if no id is similar. The user with this id does not count.
func (s *Store) UserLike(ns, id string) (like string, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		folds := []string{""} // beginnings of ids that look like the beginning of id
		look := text.Skeleton(id)
		for i := range len(look) {
			all := text.LowerLooks(look[i])
			var longer []string
			for _, fold := range folds {
				for _, c := range all {
					there := len(all) == 1
					if !there {
						if there, err = hasKey(r, appendName(key(prefixUserIndex, ns), fold+c)); err != nil {
							return err
						}
					}
					if there {
						longer = append(longer, fold+c)
					}
				}
			}
			folds = longer
		}
		for _, fold := range append(folds, foldID(id)) {
			ids, err := usersWithFold(r, ns, fold, isRegistered)
			if err != nil {
				return err
			}
			for _, other := range ids {
				if other != id && text.SameID(other, id) {
					like = other
					return nil
				}
			}
		}
		return nil
	})
	return like, err
}

// hasKey reports whether a key begins with prefix.
func hasKey(r pebble.Reader, prefix []byte) (has bool, err error) {
	err = kv.Scan(r, prefix, nil, func(_, _ []byte) (bool, error) {
		has = true
		return false, nil
	})
	return has, err
}
