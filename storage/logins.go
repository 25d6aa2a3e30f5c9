package storage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Every end of a login is an Ending, and Ending.covers decides which logins it ends. Nodes apply it to tokens and
// connections (User.HasEnded). Apply applies it to the records that a login has stored (endDependants).

const (
	maxEndings       = 256 // of one user; older ones are merged
	maxEndingsLevel2 = 64
	sessionsPerEnd   = 256 // sessions that one command removes; the others expire, or end at a reconnect

	issuerSkew = 30_000 // ms by which the iat of an accepted token may be in the future
)

// Ending ends some of the logins that a user had at one moment. The fields that select them are those of command.Logout.
type Ending struct {
	Device  string `cbor:"1,keyasint,omitempty"`
	Token   string `cbor:"2,keyasint,omitempty"` // id
	Logouts uint64 `cbor:"3,keyasint"`           // value of the user's Logouts after it
	At      int64  `cbor:"4,keyasint"`           // log time
	Until   int64  `cbor:"5,keyasint"`           // log time at which the last affected token of the broker expires

	// Since level 3.
	Devices  bool     `cbor:"6,keyasint,omitempty"`
	Except   []string `cbor:"7,keyasint,omitempty"`
	Spared   string   `cbor:"8,keyasint,omitempty"`
	Password string   `cbor:"9,keyasint,omitempty"`
	Merged   bool     `cbor:"10,keyasint,omitempty"` // replaces the oldest endings, and selects all tokens

	Logins []string `cbor:"11,keyasint,omitempty"` // since level 8
}

// covers reports whether the ending selects a login, if that is older.
func (e *Ending) covers(l *command.Login) bool {
	switch {
	case e.Spared != "" && e.Spared == l.ID:
		return false
	case slices.Contains(e.Logins, l.ID):
		return true
	case e.Merged:
		return l.Token != "" || l.External
	case e.Devices:
		return !slices.Contains(e.Except, cmp.Or(l.Device, l.Client))
	case e.Password != "": // a login without a fingerprint may have used this password
		return !l.External && (l.Password == "" || l.Password == e.Password)
	}
	return e.Token != "" && e.Token == l.Token || e.Device != "" && (e.Device == l.Device || e.Device == l.Client)
}

// isAfter reports whether a login is older than the ending. Tokens of the broker contain the number of endings at their
// issue, so no clock is compared. Other tokens only have the second of their issue; in case of doubt they count as older.
func (e *Ending) isAfter(l *command.Login) bool {
	switch {
	case e.Token != "" && e.Token == l.Token:
		return true
	case l.External:
		return e.Logouts > 0 && l.Issued <= e.At/1000
	}
	return l.Logouts < e.Logouts
}

// selectsSame reports whether two endings select the same logins. The newer one then replaces the older one.
func (e *Ending) selectsSame(o *Ending) bool {
	return e.Device == o.Device && e.Token == o.Token && e.Devices == o.Devices && slices.Equal(e.Except, o.Except) &&
		e.Spared == o.Spared && e.Password == o.Password && slices.Equal(e.Logins, o.Logins)
}

// HasEnded reports whether a login of the user has ended, or is suspended.
func (u *User) HasEnded(l *command.Login) bool {
	ends := func(e Ending) bool { return e.covers(l) && e.isAfter(l) }
	return ends(endingOfAll(u.EndedAll, u.NotBefore, u.Spared)) || slices.ContainsFunc(u.Endings, ends) ||
		u.SSO.hasExpired(l) || u.SSO.Suspends(l)
}

// HasRevoked reports whether somebody has ended a login or its user on purpose. A change of the users file does not
// count, since it may be a mistake. A merged ending does not either, since it also selects tokens that nobody has ended.
func (u *User) HasRevoked(l *command.Login) bool {
	meant := *u
	meant.SSO = nil // see command.SSOEnd
	meant.Endings = slices.DeleteFunc(slices.Clone(u.Endings), func(e Ending) bool { return e.Password != "" || e.Merged })
	return u.InactiveReason() != "" || meant.HasEnded(l)
}

// WithEndingsOfFile returns a copy of the user without the endings that have already removed the records of their
// logins. The remaining ones come from a change of the users file.
func (u *User) WithEndingsOfFile() *User {
	out := *u
	out.EndedAll, out.EndedAhead = 0, 0
	out.Endings = slices.DeleteFunc(slices.Clone(u.Endings), func(e Ending) bool { return e.Password == "" })
	return &out
}

// endingOfAll returns the ending of all logins but spared, which may be nil.
func endingOfAll(logouts uint64, at int64, spared *command.Login) Ending {
	e := Ending{Devices: true, Logouts: logouts, At: at}
	if spared != nil {
		e.Spared = spared.ID
	}
	return e
}

// isDeviceOf reports whether a login, which may be nil, belongs to the device.
func isDeviceOf(l *command.Login, device string) bool {
	return l != nil && device != "" && (l.Device == device || l.Client == device)
}

// checkLogin refuses a command whose login has ended. The proposing node may not have known that yet. l may be nil.
func (t *tx) checkLogin(ns, user string, l *command.Login) command.Result {
	if l == nil {
		return command.Result{}
	}
	k := UserKey{NS: ns, User: user}
	if rec := t.user(k); rec != nil && rec.asUser(k).HasEnded(l) {
		return command.Result{Outcome: command.Forbidden, Detail: "this login has ended; log in again"}
	}
	return command.Result{}
}

func (t *tx) logout(c *command.Logout) command.Result {
	rec := t.user(c.Key)
	if rec == nil {
		rec = &userRecord{}
	}
	switch {
	case c.All:
		t.endAllLogins(c.Key, rec, t.now, nil)
	case c.Device != "" || c.Token != "" || c.Devices || c.Password != "":
		if r := t.endLogins(c, rec); r.Outcome != command.Done {
			return r
		}
	default:
		return command.Result{Outcome: command.Conflict, Detail: "a logout must name a device or a token, or be for all of them"}
	}
	if c.Password != "" { // the line in the users file may now be another person's
		t.endMadeLinks(rec)
	}
	t.setUser(c.Key, rec, UserChange{Ended: true})
	return command.Result{TS: t.now}
}

// nextLogouts returns the count of a user's next ending. Tokens from the time that a restore has lost can have higher
// counts than the record, but none above the floor.
func (t *tx) nextLogouts(rec *userRecord) uint64 { return max(rec.Logouts, t.meta.Floor) + 1 }

// endLogins adds the ending of c to rec, and removes the records of the logins that it covers. The caller stores rec.
func (t *tx) endLogins(c *command.Logout, rec *userRecord) command.Result {
	e := Ending{
		Device: c.Device, Token: c.Token, Devices: c.Devices, Except: c.Except, Spared: c.Spared, Password: c.Password,
		Logouts: t.nextLogouts(rec), At: t.now, Until: t.now + min(max(c.Keep, 0), maxTTL), Logins: c.Logins,
	}
	kept := slices.DeleteFunc(slices.Clone(rec.Endings), func(old Ending) bool { return t.hasExpired(&old) || e.selectsSame(&old) })
	switch {
	case !t.has(since.LoginEndings) && len(kept) >= maxEndingsLevel2:
		return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("at most %d logouts can be stored; log out everywhere instead", maxEndingsLevel2)}
	case len(kept) > maxEndings:
		kept = mergeOldest(kept)
	}
	rec.Logouts, rec.Endings = e.Logouts, append(kept, e)
	if t.has(since.LoginEndings) {
		t.endDependants(c.Key, &e, nil)
	} else if c.Device != "" {
		id := SessionID{NS: c.Key.NS, User: c.Key.User, Client: c.Device}
		t.deleteRenewal(id)
		t.deleteDeviceKeys(id)
		if s := t.session(id); s != nil {
			t.endSession(id, s)
		}
	}
	return command.Result{}
}

// hasExpired reports whether an ending can be dropped. From level 3 on, the ending of a device stays, because a token of
// another issuer may have any lifetime. From level 8 on, that of a password stays, because it suspends push tokens.
func (t *tx) hasExpired(e *Ending) bool {
	if t.has(since.LastingEndings) && e.Password != "" {
		return false
	}
	return t.hasSurelyPassed(e.Until) && (!t.has(since.LoginEndings) || e.Token != "" || e.Password != "")
}

// mergeOldest replaces the first two endings by one that ends all tokens older than they are. No ended token becomes
// valid again. Connections with a password, renewal secrets and stored records are not affected.
func mergeOldest(endings []Ending) []Ending {
	merged := Ending{Merged: true, Logouts: endings[1].Logouts}
	for _, e := range endings[:2] {
		if e.Token != "" {
			e.At += issuerSkew
		}
		merged.At = max(merged.At, e.At)
	}
	return slices.Replace(endings, 0, 2, merged)
}

// endAllLogins ends all logins of a user but spared, which may be nil. Tokens of other issuers end if they are not
// newer than at. The caller stores rec.
func (t *tx) endAllLogins(k UserKey, rec *userRecord, at int64, spared *command.Login) {
	rec.Logouts = t.nextLogouts(rec)
	rec.Link = nil
	t.endTokens(rec)
	if t.has(since.LoginEndings) {
		rec.NotBefore, rec.Spared = at, spared
		e := endingOfAll(rec.Logouts, at, spared)
		t.endDependants(k, &e, spared)
		return
	}
	t.deleteRenewals(k)
	t.deleteAllDeviceKeys(k)
	t.endSessions(k)
}

// endTokens records that all tokens and sessions of the user up to now are invalid.
func (t *tx) endTokens(rec *userRecord) {
	rec.EndedAll, rec.NotBefore, rec.Endings, rec.EndedEpoch = rec.Logouts, t.now, nil, t.meta.Epoch
}

// endTokensOfBlockedName ends the tokens that an issuer has made for a deleted user up to a time, and reports whether
// rec has changed. The issuer may not know of the deletion, and those tokens must not fit the next owner of the name.
func (t *tx) endTokensOfBlockedName(rec *userRecord, until int64) bool {
	if !t.has(since.BlockedNames) || until <= rec.NotBefore {
		return false
	}
	rec.NotBefore = until
	return true
}

// endDependants removes the renewal secrets, push tokens, keys and sessions that an ending covers. A record ends with its
// device, and with the login that stored it. Records of level 2 name no login; those of the spared device stay.
func (t *tx) endDependants(k UserKey, e *Ending, spared *command.Login) {
	// A node may have loaded a wrong users file, so that ending removes nothing. Nodes refuse a renewal secret while their
	// file lacks its hash.
	if e.Password != "" {
		return
	}
	ends := func(device string, by *command.Login) bool {
		switch {
		case slices.Contains(e.Except, device): // any login can use the name of this device; a service key has no login
			return by != nil && (by.ID != "" || by.Client != "" || by.External) && e.covers(by)
		case by == nil && isDeviceOf(spared, device):
			return false
		}
		l := *cmp.Or(by, &command.Login{})
		l.Client = device
		return e.covers(&l)
	}
	secrets := t.renewals(k)
	secrets.Secrets = slices.DeleteFunc(secrets.Secrets, func(r Renewal) bool { return ends(r.Device, r.Login) })
	t.setRenewals(k, secrets)

	keys := t.deviceKeys(k)
	keys.Devices = slices.DeleteFunc(keys.Devices, func(d DeviceKeys) bool { return ends(d.Device, d.Login) })
	t.setDeviceKeys(k, keys)
	for _, d := range keys.Devices {
		t.endKeyPackages(SessionID{NS: k.NS, User: k.User, Client: d.Device}, ends)
	}

	t.deletePushesIf(k, func(device string, p *Push) bool { return ends(device, p.Login) })

	if !e.Devices && e.Device == "" {
		return
	}
	clients := t.firstSessions(k)
	if e.Device != "" && !slices.Contains(clients, e.Device) {
		clients = append(clients, e.Device)
	}
	for _, client := range clients {
		id := SessionID{NS: k.NS, User: k.User, Client: client}
		if s := t.session(id); s != nil && !isDeviceOf(spared, client) && !slices.Contains(e.Except, client) && ends(client, s.Login) {
			s.Will, s.PlainWill = nil, nil
			t.endSession(id, s)
		}
	}
}

// firstSessions returns the client ids of at most sessionsPerEnd sessions of a user.
func (t *tx) firstSessions(k UserKey) []string {
	clients := t.firstNames(key(prefixSession, k.NS, k.User), sessionsPerEnd)
	for i, c := range clients {
		clients[i] = unescapeName(c)
	}
	return clients
}

// endSessions ends at most sessionsPerEnd sessions of a user. The others expire, and are discarded if their device
// reconnects.
func (t *tx) endSessions(k UserKey) {
	for _, client := range t.firstSessions(k) {
		id := SessionID{NS: k.NS, User: k.User, Client: client}
		if s := t.session(id); s != nil {
			t.endSession(id, s)
		}
	}
}

// loggedOut reports whether a stored session ended with a logout from everything.
func (t *tx) loggedOut(id SessionID, s *sessionRecord) bool {
	rec := t.user(UserKey{NS: id.NS, User: id.User})
	if rec == nil || s.Epoch > rec.EndedEpoch {
		return false
	}
	return !isDeviceOf(rec.Spared, id.Client) && (rec.Spared == nil || s.Login == nil || s.Login.ID != rec.Spared.ID)
}

// willHasEnded reports whether the login that stored the will of a session has ended.
func (t *tx) willHasEnded(id SessionID, s *sessionRecord) bool {
	return t.has(since.LoginWills) && (t.loggedOut(id, s) || t.checkLogin(id.NS, id.User, s.Login).Outcome != command.Done)
}

// endLoginsByChange ends the logins that a new password or a change of Disabled takes away, and reports whether it did.
func (t *tx) endLoginsByChange(c *command.PutUser, was, next *userRecord) bool {
	wasDisabled := was != nil && was.Disabled
	switch {
	case !t.has(since.LoginEndings):
		if c.Hash != nil || next.Disabled {
			t.deleteRenewals(c.Key)
		}
		return next.Disabled
	case next.Disabled && !wasDisabled:
		t.endMadeLinks(next)
		t.endAllLogins(c.Key, next, t.now, nil)
	case c.Hash != nil && !c.Register:
		t.endAllLogins(c.Key, next, t.now, c.Login)
	case wasDisabled && !next.Disabled: // at level 2, disabling ended no token
		t.endAllLogins(c.Key, next, max(was.Updated, was.NotBefore), nil)
	default:
		return false
	}
	return true
}
