package storage

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// A login is recorded in the user's record, beside the profile. It lets searches find the user, and its claims stand in for a
// name and an avatar that the profile lacks. It creates no account: the name can still be registered.

// maxReplaced limits the changes of a user's claims within one second of the issuer.
const maxReplaced = 8

// Seen says that a user has logged in, and has the newest claims.
type Seen struct {
	Claims command.Claims `cbor:"1,keyasint"`
	Fold   string         `cbor:"2,keyasint,omitempty"` // Claims.Name in lower case

	// Replaced has digests of the earlier claims with the same time. Two tokens of one second could otherwise alternate for ever.
	Replaced []string `cbor:"3,keyasint,omitempty"`
}

// claims returns the stored claims. s may be nil.
func (s *Seen) claims() command.Claims {
	if s == nil {
		return command.Claims{}
	}
	return s.Claims
}

func compareAge(a, b *command.Claims) int {
	return cmp.Or(cmp.Compare(a.Issued, b.Issued), cmp.Compare(a.Expires, b.Expires))
}

func digestClaims(c *command.Claims) string { return digest("%x %x", c.Name, c.Picture) }

// IsChangedBy reports whether a login with these claims must be recorded. s may be nil. Claims without a name keep the stored
// name, and empty ones keep the picture too.
func (s *Seen) IsChangedBy(c command.Claims) bool {
	if s == nil {
		return true
	}
	if c.Name == "" && c.Picture == "" {
		return false
	}
	if c.Name = cmp.Or(c.Name, s.Claims.Name); c.Name == s.Claims.Name && c.Picture == s.Claims.Picture {
		return false
	}
	if order := compareAge(&c, &s.Claims); order != 0 {
		return order > 0
	}
	return len(s.Replaced) < maxReplaced && !slices.Contains(s.Replaced, digestClaims(&c))
}

// after returns the record that follows s, which may be nil.
func (s *Seen) after(u *command.SeenUser) *Seen {
	next := &Seen{Claims: u.Claims, Fold: u.Fold}
	if s == nil {
		return next
	}
	if u.Claims.Name == "" {
		next.Claims.Name, next.Fold = s.Claims.Name, s.Fold
	}
	if compareAge(&u.Claims, &s.Claims) == 0 {
		next.Replaced = append(slices.Clone(s.Replaced), digestClaims(&s.Claims))
	}
	return next
}

func (t *tx) seeUsers(c *command.SeeUsers) command.Result {
	for i := range c.Users {
		if u := &c.Users[i]; t.serves(u.Key.NS) {
			t.seeUser(u)
			t.usePushes(u)
		}
	}
	return command.Result{}
}

// seeUser records a login. A claim that the issuer has changed replaces what the user or an admin has set.
func (t *tx) seeUser(u *command.SeenUser) {
	was := cmp.Or(t.user(u.Key), &userRecord{})
	if was.Deleted != "" || was.Disabled || !was.Seen.IsChangedBy(u.Claims) {
		return
	}
	if t.checkNewUser(u.Key.NS, was, u.IsAdmin).Outcome != command.Done { // The node then refuses the login.
		return
	}
	next := *was
	next.Seen = was.Seen.after(u)
	before, now := was.Seen.claims(), next.Seen.Claims
	if before.Name != "" && before.Name != now.Name {
		next.Name, next.Fold = "", ""
	}
	if before.Picture != "" && now.Picture != "" && before.Picture != now.Picture {
		next.Attributes = slices.DeleteFunc(slices.Clone(was.Attributes), func(a command.Attribute) bool { return a.Name == AttributeAvatar })
	}
	if !equalUsers(was, &next) {
		next.Updated = max(t.now, next.Updated)
	}
	t.updateUserIndex(u.Key, was, &next)
	t.setUser(u.Key, &next, UserChange{Renamed: renamed(was, &next)})
}

// shownName returns the name of the profile, or else the claimed one.
func (rec *userRecord) shownName() string { return cmp.Or(rec.Name, rec.Seen.claims().Name) }

// shownFold returns shownName in lower case.
func (rec *userRecord) shownFold() string {
	if rec.Name == "" && rec.Seen != nil {
		return rec.Seen.Fold
	}
	return rec.Fold
}

// isIndexed reports whether searches find the user.
func (rec *userRecord) isIndexed() bool { return rec.Created != 0 || rec.Seen != nil }

// HasAccount reports whether the user was registered, changed, logged out or deleted. A login alone makes no account. u may be nil.
func (u *User) HasAccount() bool { return u != nil && (u.There || u.Deleted != "" || u.Logouts != 0) }

// HasProfile reports whether the user has a profile to show: a stored one, or the claims of a login. u may be nil.
func (u *User) HasProfile() bool { return u != nil && (u.There || u.Name != "" || u.Picture() != "") }

// Picture returns the claimed picture, "" = none.
func (u *User) Picture() string { return u.Seen.claims().Picture }
