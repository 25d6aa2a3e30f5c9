package storage

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
)

// Single sign-on has two records. Each authentication reads the SSOAccount in the user's record. Only the leader reads
// the Grant, whose token may have kilobytes. An account that a password link has bound also has a LinkedSubject.

// maxNonces is the number of recent logins of an account whose repetition is refused. A provider's code expires in
// minutes.
const maxNonces = 16

// SSOAccount binds an account to one person at an OpenID provider.
type SSOAccount struct {
	Issuer  string `cbor:"1,keyasint"`
	Subject string `cbor:"2,keyasint"`
	Admin   bool   `cbor:"3,keyasint,omitempty"`

	LastLogin uint64 `cbor:"4,keyasint"`           // its number; a node that gets a token with a higher one is behind
	Expired   uint64 `cbor:"5,keyasint,omitempty"` // the logins up to this number have expired
	RefusedAt int64  `cbor:"6,keyasint,omitempty"` // log time; 0 = no refusal by the provider since the last login

	SuspendedAt int64 `cbor:"7,keyasint,omitempty"` // log time; 0 = not suspended. Since level 8.
}

// Suspends reports whether a login waits for the provider to confirm the user again. An issuer's token that is newer
// than the suspension is such a confirmation for itself. a may be nil.
func (a *SSOAccount) Suspends(l *command.Login) bool {
	if a == nil || a.SuspendedAt == 0 {
		return false
	}
	return command.SSOLoginNumber(l.ID) != 0 || (l.External && l.Issued <= a.SuspendedAt/1000)
}

// HasLogins reports whether some login by single sign-on may be valid. a may be nil.
func (a *SSOAccount) HasLogins() bool { return a != nil && a.Expired < a.LastLogin }

// hasExpired reports whether a login has expired with the account's grant. a may be nil.
func (a *SSOAccount) hasExpired(l *command.Login) bool {
	if a == nil {
		return false
	}
	if l.External {
		return a.RefusedAt != 0 && l.Issued <= a.RefusedAt/1000
	}
	number := command.SSOLoginNumber(l.ID)
	return number != 0 && number <= a.Expired
}

// Grant lets the leader ask the provider whether a user who has logged in still has access.
type Grant struct {
	Token     command.ProviderToken `cbor:"1,keyasint"`
	Version   uint64                `cbor:"2,keyasint"`
	LoggedIn  int64                 `cbor:"3,keyasint"` // log time of the last login
	Confirmed int64                 `cbor:"4,keyasint"` // log time at which the provider last accepted Token and the user
	Nonces    []string              `cbor:"5,keyasint"` // oldest first

	FailingSince int64 `cbor:"6,keyasint,omitempty"` // log time of the first failure after Confirmed. Since level 8.
}

func grantKey(k UserKey) []byte { return appendName(key(prefixGrant, k.NS), k.User) }

func (t *tx) ssoLogin(c *command.SSOLogin) command.Result {
	was := cmp.Or(t.user(c.Key), &userRecord{})
	old := cmp.Or(was.SSO, &SSOAccount{Issuer: c.Issuer, Subject: c.Subject})
	grant := cmp.Or(findRecord[Grant](t, grantKey(c.Key)), &Grant{})
	if r := t.checkSSOAccount(c, was); r.Outcome != command.Done {
		return r
	}
	if r := t.checkNewUser(c.Key.NS, was, c.Admin); r.Outcome != command.Done {
		return r
	}
	if slices.Contains(grant.Nonces, c.Nonce) {
		return command.Result{Outcome: command.Outdated, Detail: "this login was already used"}
	}
	next := *was
	next.SSO = &SSOAccount{Issuer: c.Issuer, Subject: c.Subject, Admin: c.Admin, Expired: old.Expired}
	next.SSO.LastLogin = max(old.LastLogin, t.meta.Floor) + 1 // above those that a restore has lost
	if !old.HasLogins() || old.Issuer != c.Issuer {
		next.SSO.Expired = next.SSO.LastLogin - 1
	}
	if was.Created == 0 { // with an account, nobody else can register the name
		next.Created, next.Updated, next.Creation = max(t.now, 1), max(t.now, 1), t.newCreation()
		t.updateUserIndex(c.Key, was, &next)
	}
	if c.Link != nil {
		next.Updated = max(t.now, next.Updated)
		t.linkSubject(c.Key, &next)
		t.endAllLogins(c.Key, &next, t.now, nil)
	}
	t.setUser(c.Key, &next, UserChange{Ended: c.Link != nil || (old.HasLogins() && old.Admin != c.Admin)})

	if c.Token.Value != "" || old.Issuer != c.Issuer {
		grant.Token, grant.Confirmed = c.Token, t.now
	}
	grant.Version, grant.LoggedIn, grant.FailingSince = t.stamp(), t.now, 0
	grant.Nonces = append(grant.Nonces[max(len(grant.Nonces)+1-maxNonces, 0):], c.Nonce)
	t.set(grantKey(c.Key), encodeRecord(grant))
	return command.Result{}.WithSignOn(next.SSO.LastLogin, next.Logouts, grant.Token.Value != "")
}

// unchangedGrant returns a grant and the record of its user, or nil if the grant no longer has this version.
func (t *tx) unchangedGrant(k UserKey, version uint64) (*Grant, *userRecord) {
	grant, rec := findRecord[Grant](t, grantKey(k)), t.user(k)
	if grant == nil || grant.Version != version || rec == nil || rec.SSO == nil {
		return nil, nil
	}
	return grant, rec
}

func (t *tx) ssoRefresh(c *command.SSORefresh) command.Result {
	grant, rec := t.unchangedGrant(c.Key, c.Version)
	if grant == nil {
		return command.Result{Present: true}
	}
	grant.Token, grant.Version = c.Token, t.stamp()
	if c.Admin != nil {
		grant.Confirmed, grant.FailingSince = t.now, 0
	}
	t.set(grantKey(c.Key), encodeRecord(grant))
	if c.Admin != nil && (*c.Admin != rec.SSO.Admin || rec.SSO.SuspendedAt != 0) {
		rec.SSO.Admin, rec.SSO.SuspendedAt = *c.Admin, 0
		t.setUser(c.Key, rec, UserChange{Ended: true}) // open connections get the new role
	}
	return command.Result{}
}

func (t *tx) ssoFailure(c *command.SSOFailure) command.Result {
	grant, rec := t.unchangedGrant(c.Key, c.Version)
	switch {
	case grant == nil || !grant.RecordsFailure(rec.SSO, t.now):
		return command.Result{Present: true}
	case grant.FailingSince == 0 || grant.FailingSince > t.now:
		grant.FailingSince = max(t.now, 1)
		t.set(grantKey(c.Key), encodeRecord(grant))
	default:
		rec.SSO.SuspendedAt = t.now
		t.setUser(c.Key, rec, UserChange{Ended: true})
	}
	return command.Result{}
}

// RecordsFailure reports whether a command.SSOFailure at a log time would change the grant or its account. A first
// failure in the future comes from a wrong clock, and is replaced.
func (g *Grant) RecordsFailure(a *SSOAccount, now int64) bool {
	return a.SuspendedAt == 0 && (g.FailingSince == 0 || g.FailingSince > now || now-g.FailingSince >= command.SSOPatience)
}

func (t *tx) ssoEnd(c *command.SSOEnd) command.Result {
	grant, rec := t.unchangedGrant(c.Key, c.Version)
	if grant == nil {
		return command.Result{Present: true}
	}
	t.del(grantKey(c.Key))
	rec.SSO.Expired, rec.SSO.Admin, rec.SSO.SuspendedAt = max(rec.SSO.LastLogin, t.meta.Floor), false, 0
	if c.IsRefused {
		rec.SSO.RefusedAt = max(t.now, 1)
	}
	t.setUser(c.Key, rec, UserChange{Ended: true})

	hasExpired := func(l *command.Login) bool { return l != nil && rec.SSO.hasExpired(l) }
	t.deletePushesIf(c.Key, func(_ string, p *Push) bool { return c.IsRefused || hasExpired(p.Login) })
	secrets := t.renewals(c.Key)
	secrets.Secrets = slices.DeleteFunc(secrets.Secrets, func(r Renewal) bool { return hasExpired(r.Login) })
	t.setRenewals(c.Key, secrets)
	return command.Result{}
}

// keepGrant gives a restored account its later state, because the provider may have replaced the token, or removed the
// user or their role. An account that was linked since stays linked, so that its old password does not return. next may
// be nil. The caller stores rec.
func (t *tx) keepGrant(k UserKey, rec, next *userRecord, later *tx) {
	if rec.Created == 0 || rec.isLostIn(next) || next.SSO == nil {
		return
	}
	isLinked := later.isLinked(k, next.SSO)
	if rec.SSO == nil && !isLinked {
		return
	}
	wasAdmin := rec.SSO != nil && rec.SSO.Admin
	rec.SSO = new(*next.SSO)
	rec.SSO.Admin = rec.SSO.Admin && wasAdmin
	if isLinked {
		t.linkSubject(k, rec)
	}
	if grant := later.get(grantKey(k)); grant != nil {
		t.set(grantKey(k), bytes.Clone(grant))
	} else {
		t.del(grantKey(k))
	}
}

// checkPasswordOfSSO refuses a password for an account of single sign-on, because it would work after the provider has
// removed the user. rec may be nil.
func checkPasswordOfSSO(c *command.PutUser, rec *userRecord) command.Result {
	setsPassword := (c.Hash != nil && *c.Hash != "") || c.Link != nil
	if setsPassword && rec != nil && rec.SSO != nil {
		return refused("%s logs in with single sign-on, and cannot have a password", c.Key.User)
	}
	return command.Result{}
}

// Grant returns the grant of a user, or nil.
func (s *Store) Grant(k UserKey) (*Grant, error) {
	grant := new(Grant)
	if found, err := s.getRecord(grantKey(k), grant); !found || err != nil {
		return nil, err
	}
	return grant, nil
}

// EachGrant calls f with the grants of all namespaces until it returns false. f may be slow, and may use the store.
func (s *Store) EachGrant(f func(UserKey, *Grant) bool) error {
	return s.pagesWithRests(prefixGrant, func(_ pebble.Reader, k, v []byte) (func() bool, error) {
		names, grant := splitKey(k, 1), new(Grant)
		if names == nil {
			return nil, fmt.Errorf("%w: grant %q", ErrEntry, k)
		}
		return func() bool { return f(UserKey{NS: names[0], User: names[1]}, grant) }, decodeRecordAt(k, v, grant)
	})
}
