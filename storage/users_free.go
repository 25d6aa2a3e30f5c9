package storage

import (
	"cmp"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// maxNamesakes limits the users whose id or display name is read for one name. With more, the name counts as taken.
const maxNamesakes = 1000

// IsNameFree reports whether a new person can get a name without getting anything of another person. No record may
// have the name, and no user may have it in another case. A user of an issuer can have rooms without an account.
//
// With a slackID, an account also counts as free if an import has created it for that id, and nobody has used it.
func (s *Store) IsNameFree(k UserKey, slackID string) (isFree bool, err error) {
	u, err := s.User(k.NS, k.User)
	if u != nil || err != nil {
		return err == nil && u.isUnusedImport(slackID), err
	}
	err = s.snapshot(func(r pebble.Reader) (err error) {
		isFree = !isNameInRecords(k, func(prefix []byte, n int) (names []string) {
			err = cmp.Or(err, kv.Scan(r, prefix, nil, func(k, _ []byte) (bool, error) {
				names = append(names, string(k[len(prefix):]))
				return len(names) < n, nil
			}))
			return names
		})
		return err
	})
	return isFree, err
}

// isNameFree is Store.IsNameFree for a command. rec may be nil. It must see the earlier commands of its batch, so no
// command may write the rows of isNameInRecords with setUncached or delUncached.
func (t *tx) isNameFree(c *command.PutUser, rec *userRecord) bool {
	if rec != nil {
		return rec.asUser(c.Key).isUnusedImport(slackIDIn(c.Set))
	}
	return !isNameInRecords(c.Key, t.firstNames)
}

func (u *User) isUnusedImport(slackID string) bool {
	return slackID != "" && slackIDIn(u.Attributes) == slackID && u.Hash == "" && u.Seen == nil && !u.Disabled
}

// isNameInRecords searches for a name that has no record of a user. firstNames returns the rest of the first n keys
// with a prefix.
func isNameInRecords(k UserKey, firstNames func(prefix []byte, n int) []string) bool {
	for _, prefix := range []byte{prefixNamingRoom, prefixUserRoom, prefixInvitation, prefixRelation, prefixSession} {
		if len(firstNames(key(prefix, k.NS, k.User), 1)) > 0 {
			return true
		}
	}
	for _, prefix := range []byte{prefixActive, prefixUserSettings, prefixUserSummary, prefixPush, prefixDeviceKeys} {
		if slices.Contains(firstNames(appendName(key(prefix, k.NS), k.User), 1), "") {
			return true
		}
	}
	fold := foldID(k.User)
	users := firstNames(key(prefixUserIndex, k.NS, fold), maxNamesakes)
	return len(users) == maxNamesakes || slices.ContainsFunc(users, func(id string) bool { return foldID(id) == fold })
}
