package storage

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// User is the data of a user as the log knows it.
type User struct {
	Key           UserKey
	There         bool // has a stored profile; otherwise only data of logins, logouts or a deletion
	IsNameClaimed bool // Name is that of Seen
	Name          string
	Seen          *Seen         // nil = no login is recorded
	Hash          string        // of the password, "" = none
	Link          *PasswordLink // nil = none
	SSO           *SSOAccount   // nil = never logged in by single sign-on
	Attributes    []command.Attribute
	Level         *int64
	Created       int64    // ms
	Updated       int64    // ms; for a deleted user, the time of the deletion
	Creation      Creation // 0 = no account, or one from below level 5
	Privacy       command.Privacy
	Lapses        uint64 // see PasswordLink.MakerLapses
	EndedAhead    int64  // See userRecord.
	KeysVer       uint64 // number of changes of the published keys
	Disabled      bool
	Deleted       command.DeleteMode
	Deletion      *Deletion // nil unless a deletion is in progress
	Removed       *Removed  // what the deletion removed until now; nil = not known

	Logouts   uint64         // number of logouts
	EndedAll  uint64         // value of Logouts after the last logout from everything
	NotBefore int64          // log time (ms) of that logout
	Spared    *command.Login // the login that it did not end; nil = none
	Endings   []Ending

	stamp  uint64
	former formerOwners
}

// Deletion is an unfinished deletion.
type Deletion struct {
	Key  UserKey
	Mode command.DeleteMode
	Run  uint64 // distinguishes deletions of the same name
	To   command.DeletedTo
}

// InactiveReason returns why the user may neither log in nor do anything, or "" if they may.
func (u *User) InactiveReason() string {
	switch {
	case u.Deleted != "":
		return "the user was deleted"
	case u.Disabled:
		return "the user is disabled"
	}
	return ""
}

func decodeUser(k UserKey, b []byte) (*User, error) {
	var rec userRecord
	if err := decodeRecord(b, &rec); err != nil {
		return nil, fmt.Errorf("user %q: %w", k.User, err)
	}
	return rec.asUser(k), nil
}

func (rec *userRecord) asUser(k UserKey) *User {
	u := &User{
		Key: k, There: rec.Created != 0, Name: rec.shownName(), Hash: rec.Hash, Attributes: rec.Attributes, Level: levelOf(rec.Attributes),
		Lapses: rec.Lapses, EndedAhead: rec.EndedAhead,
		Created: rec.Created, Updated: rec.Updated, Disabled: rec.Disabled, Deleted: rec.Deleted, Removed: rec.Removed,
		Logouts: rec.Logouts, EndedAll: rec.EndedAll, NotBefore: rec.NotBefore, Spared: rec.Spared, Endings: rec.Endings,
		Seen: rec.Seen, Privacy: rec.Privacy, IsNameClaimed: rec.shownName() != rec.Name, stamp: rec.Stamp, Link: rec.Link, KeysVer: rec.KeysVer,
		Creation: rec.Creation, SSO: rec.SSO, former: rec.formerOwners(),
	}
	if rec.Page != nil {
		u.Deletion = &Deletion{Key: k, Mode: rec.Deleted, Run: rec.Logouts, To: *rec.Page}
	}
	return u
}

// Deletions returns at most limit unfinished deletions of each namespace, so that namespaces take turns.
func (s *Store) Deletions(limit int) (out []Deletion, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		return scanEachNamespace(r, key(prefixUserIndex, ""), limit, func(k []byte) error {
			n := splitKey(k, 2)
			if n == nil {
				return fmt.Errorf("%w: deletion %q", ErrEntry, k)
			}
			id := UserKey{NS: n[1], User: n[2]}
			b, err := kv.Get(r, userKey(id))
			if err != nil {
				return err
			}
			u, err := decodeUser(id, b)
			if err == nil && u.Deletion != nil {
				out = append(out, *u.Deletion)
			}
			return err
		})
	})
	return out, err
}

// ClientsOf returns the client ids of at most limit stored sessions of a user.
func (s *Store) ClientsOf(ns, user string, limit int) (out []string, err error) {
	prefix := key(prefixSession, ns, user)
	if limit <= 0 {
		return nil, nil
	}
	err = s.scan(prefix, nil, func(k, _ []byte) (bool, error) {
		out = append(out, unescapeName(string(k[len(prefix):])))
		return len(out) < limit, nil
	})
	return out, err
}

// UserIDs returns at most limit users of a namespace who are not deleted, in byte order after the given one.
func (s *Store) UserIDs(ns, after string, limit int) (users []string, err error) {
	prefix, start := key(prefixUser, ns), append(userKey(UserKey{NS: ns, User: after}), 0)
	err = s.scan(prefix, start, decodeEach(func(k []byte, rec *userRecord) bool {
		if rec.exists() {
			users = append(users, string(k[len(prefix):]))
		}
		return len(users) < limit
	}))
	return users, err
}

// CountPasswords returns how many active users with a stored password match. It reads all users, with rests.
func (s *Store) CountPasswords(ctx context.Context, matches func(ns, user string) bool) (n int64, err error) {
	err = s.pagesWithRests(prefixUser, func(_ pebble.Reader, k, v []byte) (func() bool, error) {
		var rec userRecord
		names, err := splitNames(k, 1)
		err = cmp.Or(err, decodeRecord(v, &rec), ctx.Err())
		if err == nil && rec.Hash != "" && !rec.Disabled && matches(names[0], names[1]) {
			n++
		}
		return nil, err
	})
	return n, err
}
