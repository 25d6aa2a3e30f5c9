package auth

import (
	"fmt"
	"hash/maphash"
	"log/slog"
	"slices"
	"strings"
)

// userTable is a parsed users file for lookups. It is immutable.
type userTable struct {
	byLogin   map[string]*passwordHash // "ns/user"
	spellings map[string]string        // of the escaped names, by "ns/user"
	dummies   []*passwordHash          // one per user, with the cost of that user's hash
	seed      maphash.Seed

	firstHashes map[string]string // see Chain.FirstPasswords
}

// skippedShown is how many ignored lines get a warning of their own.
const skippedShown = 20

// loadUsers reads and checks the users file. The error names the file and line of every fault.
func loadUsers(path, namespace string, log *slog.Logger) (*userTable, error) {
	f, err := LoadUsersFile(path)
	if err != nil {
		return nil, err
	}
	f.skipLines(log)
	if err := f.Check(); err != nil {
		return nil, err
	}
	t := &userTable{byLogin: make(map[string]*passwordHash, len(f.byName)), spellings: map[string]string{}, seed: maphash.MakeSeed()}
	byCost := map[cost]*passwordHash{}
	t.firstHashes = map[string]string{}
	for i, l := range f.lines {
		if l.firstHash != "" && f.byName[l.name] == i {
			t.firstHashes[l.name] = l.firstHash
		}
		if l.hash == nil {
			continue
		}
		ns, user, err := splitFileName(l.name, namespace)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, i+1, err)
		}
		login := ns + "/" + user
		if t.byLogin[login] != nil {
			return nil, fmt.Errorf("%s:%d: user %q is on an earlier line already, with and without its namespace",
				path, i+1, l.name)
		}
		t.byLogin[login] = l.hash
		if l.name != user && l.name != login {
			t.spellings[login] = strings.TrimPrefix(l.name, namespace+"/")
		}
		if byCost[l.hash.cost] == nil {
			byCost[l.hash.cost] = l.hash.dummyHash()
		}
		t.dummies = append(t.dummies, byCost[l.hash.cost])
	}
	if len(t.dummies) == 0 {
		t.dummies = []*passwordHash{defaultCost.dummyHash()}
	}
	return t, nil
}

// WeakUsers returns the users of a users file whose passwords can be guessed quickly from their hashes. It returns none
// if the file is unreadable.
func WeakUsers(path string) (names []string) {
	f, err := LoadUsersFile(path)
	if err != nil {
		return nil
	}
	for _, l := range f.lines {
		if l.hash != nil && l.hash.isWeak() {
			names = append(names, l.name)
		}
	}
	return names
}

// skipLines accepts the lines that mosquitto ignores, with a warning for each. A file without any valid line is probably
// the wrong file, so its faults stay.
func (f *UsersFile) skipLines(log *slog.Logger) {
	if !slices.ContainsFunc(f.lines, func(l usersLine) bool { return l.hash != nil }) {
		return
	}
	skipped := 0
	for i := range f.lines {
		if l := &f.lines[i]; l.skippable {
			if skipped++; skipped <= skippedShown {
				log.Warn("a line of the users file is ignored; correct or remove it", "file", f.path, "line", i+1, "reason", l.problem)
			}
			l.problem = nil
		}
	}
	if skipped > skippedShown {
		log.Warn("more lines of the users file are ignored", "file", f.path, "count", skipped-skippedShown)
	}
}

// lookup returns the hash to check a password against. For an unknown user it returns a hash that never matches, with
// the cost of some user in the file. It is always the same for a name, so that repeated attempts do not reveal that the
// user is unknown.
func (t *userTable) lookup(login string) (hash *passwordHash, known bool) {
	if h := t.byLogin[login]; h != nil {
		return h, true
	}
	return t.dummies[maphash.String(t.seed, login)%uint64(len(t.dummies))], false
}

// mostCosts is the maximal number of different costs for which a failed login is hashed once per cost. If a users file
// has more, a failed login costs one hash.
const mostCosts = 4

// dummyHashes returns a hash for each cost in the file, none of which matches a password.
func (t *userTable) dummyHashes() (all []*passwordHash) {
	for _, d := range t.dummies {
		if !slices.ContainsFunc(all, func(h *passwordHash) bool { return h.cost == d.cost }) {
			all = append(all, d)
		}
	}
	if len(all) > mostCosts {
		return nil
	}
	return all
}

// has reports whether the user exists. A nil table has no users.
func (t *userTable) has(login string) bool { return t != nil && t.byLogin[login] != nil }
