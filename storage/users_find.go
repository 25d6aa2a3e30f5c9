package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// findWork limits the index keys that are looked at for one page of users. A user has one or two.
const findWork = 500_000

// readWork is the work for the record of a user who is left out, in index keys.
const readWork = 25

// FoundUsers is a page of users. Next is the position at which the next page begins; "" = no more users.
type FoundUsers struct {
	Users     []*User
	Positions []string // position of each user, to continue after them
	Next      string
}

// FindUsers returns at most limit users whose id or name contains fold, in lower case; "" finds all. Those whose id or
// name begins with it come first. Accents matter only for this order. Each user appears once, sorted by the text that was found. after is Next of the
// previous page. A page can have few or no users although more follow, since the work for one page is limited.
// The rule FindRegistered leaves out users without a stored profile.
func (s *Store) FindUsers(ns, fold, after string, limit int) (FoundUsers, error) {
	return s.findUsers(ns, fold, after, limit, findWork)
}

func (s *Store) findUsers(ns, fold, after string, limit, work int) (out FoundUsers, err error) {
	if limit <= 0 || ns == "" {
		return out, nil
	}
	recent, count := s.names.recent() // before the snapshot, which therefore has these keys
	err = s.snapshot(func(r pebble.Reader) error {
		f := &userFinder{
			r: r, ns: ns, prefix: key(prefixUserIndex, ns), fold: []byte(fold), part: []byte(text.Fold(fold)), limit: limit, work: work, out: &out,
			onlyRegistered: s.Rules(ns).FindUsers == command.FindRegistered,
		}
		found, user, isPosition := strings.CutLast(after, "/")
		if !isPosition {
			found = ""
		}
		user, inner := strings.CutPrefix(user, inside)
		if !inner {
			if err := f.addByPrefix(found, user); err != nil || out.Next != "" {
				return err
			}
			found, user = "", ""
		}
		if len(f.part) == 0 {
			return nil
		}
		rows, added, err := s.names.rowsOf(r, ns, recent, count)
		if err != nil {
			return err
		}
		return f.addBySubstring(rows, added, found, user)
	})
	return out, err
}

// A position is the text in the index and the user, with a slash between them. Users whose id or name does not begin with
// the text, but contains it, have inside before the user. No id contains it.
const inside = "~"

// userFinder collects a page of users.
type userFinder struct {
	r      pebble.Reader
	ns     string
	prefix []byte // of the index
	fold   []byte // what is searched, in lower case
	part   []byte // the same without accents
	limit  int
	work   int // index keys that may still be read
	out    *FoundUsers

	onlyRegistered bool
}

// after returns the key that follows the one of a user in the index.
func (f *userFinder) after(found, user string) []byte {
	if user == "" {
		return f.prefix
	}
	return append(userIndexKey(UserKey{NS: f.ns, User: user}, found), separator)
}

// contains reports whether a text of the index contains what is searched.
func (f *userFinder) contains(found []byte) bool {
	if bytes.Contains(found, f.part) {
		return true
	}
	for _, b := range found {
		if b >= utf8.RuneSelf {
			return strings.Contains(text.Fold(string(found)), string(f.part))
		}
	}
	return false
}

// addByPrefix adds the users whose id or name begins with f.fold, after a key of the index.
func (f *userFinder) addByPrefix(found, user string) error {
	low := append(bytes.Clone(f.prefix), f.fold...)
	from := f.after(found, user)
	if bytes.Compare(from, low) < 0 {
		from = low
	}
	return f.scan(from, kv.End(low), f.collect("", func(found, id []byte) (bool, error) {
		own := bytes.ToLower(id)
		return bytes.Equal(found, own) || !bytes.HasPrefix(own, f.fold), nil // otherwise the id lists the user
	}))
}

// addBySubstring adds the users whose id or name contains f.fold, without those of addByPrefix. It looks at the whole index, in
// memory unless rows is nil.
func (f *userFinder) addBySubstring(rows *nameRows, added []indexedUser, found, user string) error {
	collect := f.collect(inside, func(found, id []byte) (bool, error) {
		if !f.contains(found) || bytes.HasPrefix(found, f.fold) {
			return false, nil
		}
		own := bytes.ToLower(id)
		if !bytes.Equal(found, own) && f.contains(own) { // the id lists the user
			return false, nil
		}
		k, there := UserKey{NS: f.ns, User: string(id)}, false // rows can be older or newer than the snapshot
		err := kv.View(f.r, userIndexKey(k, string(found)), func([]byte) error { there = true; return nil })
		if !there || err != nil || !bytes.Equal(found, own) {
			return there, err
		}
		var rec userRecord
		err = viewRecord(f.r, userKey(k), &rec)
		return !strings.HasPrefix(rec.shownFold(), string(f.fold)), err
	})
	if rows == nil {
		return f.scan(f.after(found, user), kv.End(f.prefix), collect)
	}
	return f.merge(rows, added, indexedUser{found: found, user: user}, collect)
}

// merge calls collect for the matching rows and added keys after a key, in the order of the index.
func (f *userFinder) merge(rows *nameRows, added []indexedUser, after indexedUser, collect func(found, user []byte) (bool, error)) error {
	var waiting []indexedUser
	for _, k := range added {
		if k.ns == f.ns && k.compare(after) > 0 && f.contains([]byte(k.found)) {
			waiting = append(waiting, k)
		}
	}
	slices.SortFunc(waiting, indexedUser.compare)
	waiting = slices.Compact(waiting)
	more := true
	err := rows.each(f.part, after.found, after.user, func(found, user []byte) (_ bool, err error) {
		for ; more && err == nil && len(waiting) > 0; waiting = waiting[1:] {
			order := waiting[0].compare(indexedUser{found: string(found), user: string(user)})
			if order > 0 {
				break
			}
			if order < 0 {
				more, err = collect([]byte(waiting[0].found), []byte(waiting[0].user))
			}
		}
		if more && err == nil {
			more, err = collect(found, user)
		}
		return more, err
	})
	for ; more && err == nil && len(waiting) > 0; waiting = waiting[1:] {
		more, err = collect([]byte(waiting[0].found), []byte(waiting[0].user))
	}
	return err
}

// scan calls collect for a part of the index.
func (f *userFinder) scan(from, to []byte, collect func(found, user []byte) (more bool, err error)) error {
	return kv.ScanRange(f.r, from, to, func(k, _ []byte) (bool, error) {
		found, user, ok := bytes.Cut(k[len(f.prefix):], []byte{separator})
		if !ok {
			return false, fmt.Errorf("%w: user index %q", ErrEntry, k)
		}
		return collect(found, user)
	})
}

// collect returns a function that adds the users for whom matches returns true, until the page is full. kind stands before
// the user in positions.
func (f *userFinder) collect(
	kind string, matches func(found, id []byte) (bool, error),
) func(found, user []byte) (more bool, err error) {
	last := "/" + kind // position of the last user or key, where the next page begins
	return func(found, user []byte) (bool, error) {
		if f.work--; f.work < 0 {
			f.out.Next = last
			return false, nil
		}
		is, err := matches(found, user)
		var u *User
		if is && err == nil {
			u, err = readUser(f.r, UserKey{NS: f.ns, User: string(user)})
		}
		if err != nil {
			return false, err
		}
		if is && f.onlyRegistered && !u.There {
			is, f.work = false, max(f.work-readWork, 0)
		}
		if is && len(f.out.Users) == f.limit {
			f.out.Next = f.out.Positions[f.limit-1]
			return false, nil
		}
		if is || f.work == 0 {
			last = string(found) + "/" + kind + string(user)
		}
		if !is {
			return true, nil
		}
		f.out.Users, f.out.Positions = append(f.out.Users, u), append(f.out.Positions, last)
		return true, nil
	}
}

// readUser returns a user whom the index names.
func readUser(r pebble.Reader, k UserKey) (*User, error) {
	b, err := kv.Get(r, userKey(k))
	if err == nil && b == nil {
		err = fmt.Errorf("%w: user %q is missing", ErrEntry, k.User)
	}
	if err != nil {
		return nil, err
	}
	return decodeUser(k, b)
}
