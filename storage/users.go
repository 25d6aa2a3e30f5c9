package storage

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Limits of the data stored per user. Rooms have the same limits for attributes.
const (
	MaxAttributes     = 32
	MaxAttributeBytes = 4 << 10 // of all names and values together
)

// AttributeLevel is the attribute that messages of the user show as from.level, if it is an integer.
const AttributeLevel = "level"

// AttributeAvatar is the attribute that lists of users show, if it is a string.
const AttributeAvatar = "avatar"

// userRecord is the stored record of a user. The record of a deleted user remains, so that the name stays reserved and
// logouts stay in effect.
type userRecord struct {
	Name       string              `cbor:"1,keyasint,omitempty"`
	Fold       string              `cbor:"2,keyasint,omitempty"`
	Hash       string              `cbor:"3,keyasint,omitempty"`
	Attributes []command.Attribute `cbor:"4,keyasint,omitempty"` // by name
	Created    int64               `cbor:"5,keyasint,omitempty"` // log time; 0 = no profile, only data of logins and logouts
	Updated    int64               `cbor:"6,keyasint,omitempty"`
	Disabled   bool                `cbor:"7,keyasint,omitempty"`
	Deleted    command.DeleteMode  `cbor:"8,keyasint,omitempty"`
	Logouts    uint64              `cbor:"9,keyasint,omitempty"`  // number of logouts
	EndedAll   uint64              `cbor:"10,keyasint,omitempty"` // value of Logouts after the last logout from everything
	NotBefore  int64               `cbor:"11,keyasint,omitempty"` // log time of that logout
	EndedEpoch uint64              `cbor:"12,keyasint,omitempty"` // sessions up to this epoch ended with it
	Endings    []Ending            `cbor:"13,keyasint,omitempty"` // oldest first
	Page       *command.DeletedTo  `cbor:"14,keyasint,omitempty"` // progress of the deletion; nil = finished, or not deleted
	GoneEpoch  uint64              `cbor:"15,keyasint,omitempty"` // sessions up to this epoch are of a deleted user
	Removed    *Removed            `cbor:"16,keyasint,omitempty"` // by the deletion; nil before its first page, and at level 1
	Spared     *command.Login      `cbor:"20,keyasint,omitempty"` // since level 3: the login that EndedAll does not end
	Seen       *Seen               `cbor:"80,keyasint,omitempty"` // since level 3: the user has logged in
	Privacy    command.Privacy     `cbor:"81,keyasint,omitempty"` // since level 3: a copy of the private setting
	Stamp      uint64              `cbor:"82,keyasint,omitempty"` // since level 4: of the name, avatar and level (stamps.go)
	Link       *PasswordLink       `cbor:"83,keyasint,omitempty"` // since level 4
	KeysVer    uint64              `cbor:"84,keyasint,omitempty"` // since level 4: number of changes of the published keys
	Creation   Creation            `cbor:"85,keyasint,omitempty"` // since level 5

	// Lapses counts how often the user was deleted or disabled, or their hash left the users file. Since level 5.
	Lapses uint64 `cbor:"89,keyasint,omitempty"`

	Former formerOwners `cbor:"90,keyasint,omitempty"` // since level 5: the deleted users who had the name before

	// EndedAhead is the latest time of an ending that a correction has moved back. It exists since level 6.
	EndedAhead int64 `cbor:"91,keyasint,omitempty"`

	SSO *SSOAccount `cbor:"92,keyasint,omitempty"` // since level 7

	// HasNoPlace means that the usage does not count this disabled user. Since level 9.
	HasNoPlace bool `cbor:"93,keyasint,omitempty"`
}

func userKey(k UserKey) []byte { return appendName(key(prefixUser, k.NS), k.User) }

// userIndexKey returns the key that finds a user by the beginning of their id or name, in lower case.
func userIndexKey(k UserKey, fold string) []byte {
	return appendName(key(prefixUserIndex, k.NS, fold), k.User)
}

// deletingKey returns the key that marks an unfinished deletion. No namespace is empty, so it differs from all index
// keys.
func deletingKey(k UserKey) []byte { return appendName(key(prefixUserIndex, "", k.NS), k.User) }

// foldID returns an id in lower case. Ids are ASCII.
func foldID(user string) string { return strings.ToLower(user) }

func (t *tx) user(k UserKey) *userRecord {
	return findRecord[userRecord](t, userKey(k))
}

func (t *tx) setUser(k UserKey, rec *userRecord, change UserChange) {
	if change.Renamed {
		rec.Stamp = t.stamp()
	}
	rec.HasNoPlace = rec.Disabled && t.has(since.FreePlaces)
	if t.isCounted(userKey(k)) {
		t.changeUsage(k.NS, t.user(k).usage(), rec.usage())
	}
	t.set(userKey(k), encodeRecord(rec))
	if _, isCached := t.s.accounts[k]; isCached { // most users that a backend or an import makes never write
		t.cacheAccount(k, rec)
	}
	t.changed.user(UserKey{NS: strings.Clone(k.NS), User: strings.Clone(k.User)}, change)
}

// account is the part of a user's record that Apply needs for each message.
type account struct {
	name           string
	level          *int64
	inactiveReason string // reason why the user may do nothing, "" = active
	deleted        bool
	epoch          uint64 // userRecord.GoneEpoch
	former         formerOwners
}

// accountsKept limits the cached accounts. The map is cleared when it is full.
const accountsKept = 100_000

func (t *tx) cacheAccount(k UserKey, rec *userRecord) *account {
	var p *account
	if rec != nil && (rec.Created != 0 || rec.Deleted != "" || rec.shownName() != "") {
		p = &account{name: rec.shownName(), level: levelOf(rec.Attributes), epoch: rec.GoneEpoch, former: rec.formerOwners()}
		switch {
		case rec.Deleted != "":
			p.inactiveReason, p.deleted = "the user was deleted", true
		case rec.Disabled:
			p.inactiveReason = "the user is disabled"
		}
	}
	if _, ok := t.s.accounts[k]; !ok {
		if len(t.s.accounts) >= accountsKept {
			clear(t.s.accounts)
		}
		k = UserKey{NS: strings.Clone(k.NS), User: strings.Clone(k.User)}
	}
	t.s.accounts[k] = p
	return p
}

// account returns the account of a user, or nil for an unknown user, a guest or a service key.
func (t *tx) account(k UserKey) *account {
	if k.User == "" || strings.IndexByte(k.User, '~') >= 0 {
		return nil
	}
	if p, ok := t.s.accounts[k]; ok {
		return p
	}
	return t.cacheAccount(k, t.user(k))
}

// currentSender returns the sender with the display name and the level of the user's record, which are newer than those
// of the token.
func (t *tx) currentSender(ns string, from command.Actor) command.Actor {
	p := t.account(UserKey{NS: ns, User: from.User})
	if p == nil {
		return from
	}
	if p.name != "" {
		from.Name = p.name
	}
	if p.level != nil {
		from.Level = p.level
	}
	return from
}

// checkAccount refuses actions of deleted and disabled users.
func (t *tx) checkAccount(ns, user string) command.Result {
	if p := t.account(UserKey{NS: ns, User: user}); p != nil && p.inactiveReason != "" {
		return command.Result{Outcome: command.Forbidden, Detail: p.inactiveReason}
	}
	return command.Result{}
}

// checkActor refuses a command whose actor was deleted or is disabled, and invitations of such users. Commands that
// write to a room are checked together with the rules of the room.
func (t *tx) checkActor(c command.Command) command.Result {
	a, ok := c.(interface{ Actor() UserKey })
	if !ok {
		return command.Result{}
	}
	by := a.Actor()
	if r := t.checkAccount(by.NS, by.User); r.Outcome != command.Done {
		return r
	}
	if m, ok := c.(*command.Moderate); ok && m.Act == command.ActInvite {
		if p := t.account(UserKey{NS: by.NS, User: m.User}); p != nil && p.inactiveReason != "" {
			return command.Result{Outcome: command.NotFound, Detail: p.inactiveReason}
		}
	}
	return command.Result{}
}

func levelOf(all []command.Attribute) *int64 {
	n, err := strconv.ParseInt(string(valueOf(all, AttributeLevel)), 10, 64)
	if err != nil {
		return nil
	}
	return &n
}

func byAttribute(a command.Attribute, name string) int { return cmp.Compare(a.Name, name) }

func (t *tx) putUser(c *command.PutUser) command.Result {
	if !c.By.Admin && (c.By.User != c.Key.User || c.By.Guest) {
		return command.Result{Outcome: command.Forbidden, Detail: "only the user and admins can change a user"}
	}
	rec := t.user(c.Key)
	if c.IsNew && !t.isNameFree(c, rec) {
		return refused("the name %s was taken meanwhile; choose another", c.Key.User)
	}
	if r := t.checkPasswordLink(c, rec); r.Outcome != command.Done {
		return r
	}
	if r := checkPutUser(c, rec); r.Outcome != command.Done {
		return r
	}
	if r := checkPasswordOfSSO(c, rec); r.Outcome != command.Done {
		return r
	}
	if r := t.checkCondition(c.If, rec.version); r.Outcome != command.Done {
		return r
	}
	if r := t.checkLogin(c.Key.NS, c.Key.User, c.Login); r.Outcome != command.Done {
		return r
	}
	created := rec == nil || rec.Created == 0
	isDisabled := !created && rec.Disabled
	setIfGiven(&isDisabled, c.Disabled)
	if r := t.checkNewUser(c.Key.NS, rec, isDisabled); r.Outcome != command.Done {
		return r
	}
	next := userRecord{}
	if rec != nil {
		next = *rec
	}
	if created {
		next.Created, next.Deleted, next.Disabled, next.Removed = max(t.now, 1), "", false, nil
		next.Creation = t.newCreation()
		t.keepFormerOwners(rec, &next)
		if rec != nil && rec.Deleted != "" { // the new owner's first token can precede this command
			t.endTokensOfBlockedName(&next, t.now-issuerSkew)
		}
	}
	var r command.Result
	if next.Attributes, r = mergeAttributes("user", next.Attributes, c.Set); r.Outcome != command.Done {
		return r
	}
	if c.Name != nil {
		next.Name, next.Fold = *c.Name, c.Fold
	}
	if c.Hash != nil {
		next.Hash = *c.Hash
	}
	if c.Disabled != nil {
		next.Disabled = *c.Disabled
	}
	if c.Link != nil {
		next.Link = t.newPasswordLink(c)
	}
	if rec != nil && !created && equalUsers(rec, &next) {
		return command.Result{Present: true, TS: rec.Updated}
	}
	if rec != nil {
		t.endUnusedAvatar(command.InboxLog(c.Key.NS, c.Key.User), AttributeAvatar, rec.Attributes, next.Attributes)
	}
	ended := t.endLoginsByChange(c, rec, &next)
	next.Updated = max(t.now, next.Updated, 1)
	t.updateUserIndex(c.Key, rec, &next)
	t.setUser(c.Key, &next, UserChange{Ended: ended, Renamed: renamed(rec, &next)})
	return command.Result{Created: created, TS: next.Updated}
}

// checkPutUser checks a change against the current record.
func checkPutUser(c *command.PutUser, rec *userRecord) command.Result {
	switch {
	case rec != nil && rec.Deleted != "" && !(c.Register && c.Again && c.By.Admin):
		if c.Register {
			return command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("%q was deleted; only an admin can create a user with this name again", c.Key.User)}
		}
		return command.Result{Outcome: command.NotFound, Detail: "the user was deleted"}
	case rec != nil && rec.Page != nil:
		return command.Result{Outcome: command.Conflict, Detail: "the deletion has not finished; try again later"}
	case c.Register && rec != nil && rec.Deleted == "" && (rec.Created != 0 || rec.Logouts != 0 && !c.By.Admin):
		return command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("user %s exists already", c.Key.User)}
	case c.IfHash != nil && (rec == nil || rec.Hash != *c.IfHash):
		return command.Result{Outcome: command.Conflict, Detail: "the password was changed meanwhile; try again"}
	case rec != nil && rec.Disabled && !c.By.Admin:
		return command.Result{Outcome: command.Forbidden, Detail: "the user is disabled"}
	}
	return command.Result{}
}

func equalUsers(a, b *userRecord) bool {
	return a.Name == b.Name && a.Hash == b.Hash && a.Disabled == b.Disabled && a.Deleted == b.Deleted && a.Link == b.Link &&
		equalAttributes(a.Attributes, b.Attributes)
}

func equalAttributes(a, b []command.Attribute) bool {
	return slices.EqualFunc(a, b, func(x, y command.Attribute) bool {
		return x.Name == y.Name && bytes.Equal(x.Value, y.Value)
	})
}

// renamed reports whether a change of a user concerns what apps show beside the id.
func renamed(was, is *userRecord) bool {
	if was == nil {
		was = &userRecord{}
	}
	return was.shownName() != is.shownName() || was.Seen.claims().Picture != is.Seen.claims().Picture ||
		!bytes.Equal(valueOf(was.Attributes, AttributeAvatar), valueOf(is.Attributes, AttributeAvatar)) ||
		!bytes.Equal(valueOf(was.Attributes, AttributeLevel), valueOf(is.Attributes, AttributeLevel))
}

// valueOf returns the value of an attribute, nil = none.
func valueOf(all []command.Attribute, name string) []byte {
	i, ok := slices.BinarySearchFunc(all, name, byAttribute)
	if !ok {
		return nil
	}
	return all[i].Value
}

// mergeAttributes returns the attributes of a user or room (what) after the changes, sorted by name.
func mergeAttributes(what string, old, set []command.Attribute) ([]command.Attribute, command.Result) {
	if len(set) == 0 {
		return old, command.Result{}
	}
	out := slices.Clone(old)
	for _, a := range set {
		i, has := slices.BinarySearchFunc(out, a.Name, byAttribute)
		switch {
		case has && a.Value == nil:
			out = slices.Delete(out, i, i+1)
		case has:
			out[i] = a
		case a.Value != nil:
			out = slices.Insert(out, i, a)
		}
	}
	size := 0
	for _, a := range out {
		size += len(a.Name) + len(a.Value)
	}
	if len(out) > MaxAttributes || size > MaxAttributeBytes {
		return nil, command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a %s can have at most %d attributes with together %d bytes", what, MaxAttributes, MaxAttributeBytes)}
	}
	return out, command.Result{}
}

// updateUserIndex updates the index keys of a user. was or is may be nil, for a user without index keys.
func (t *tx) updateUserIndex(k UserKey, was, is *userRecord) {
	places := func(rec *userRecord) (out []string) {
		if rec == nil || !rec.isIndexed() {
			return nil
		}
		out = append(out, foldID(k.User))
		if fold := rec.shownFold(); fold != "" && fold != out[0] {
			out = append(out, fold)
		}
		return out
	}
	before, after := places(was), places(is)
	for _, fold := range before {
		if !slices.Contains(after, fold) {
			t.del(userIndexKey(k, fold))
		}
	}
	for _, fold := range after {
		if !slices.Contains(before, fold) {
			t.set(userIndexKey(k, fold), []byte{recordVersion})
			t.newNames = append(t.newNames, indexedUser{k.NS, fold, k.User})
		}
	}
}

// userCounts are counters of a user for limits.
type userCounts struct {
	Sessions int   `cbor:"1,keyasint,omitempty"`
	Day      int64 `cbor:"2,keyasint,omitempty"` // days since the epoch, of log time
	Made     int   `cbor:"3,keyasint,omitempty"` // rooms created by a first message on that day

	ReportDay int64 `cbor:"4,keyasint,omitempty"`
	Reports   int   `cbor:"5,keyasint,omitempty"` // messages reported on ReportDay
}

const msPerDay = 24 * 60 * 60 * 1000

func (t *tx) counts(ns, user string) userCounts {
	var n userCounts
	t.getRecord(appendName(key(prefixUserCounts, ns), user), &n)
	return n
}

func (t *tx) setCounts(ns, user string, n userCounts) {
	k := appendName(key(prefixUserCounts, ns), user)
	if n == (userCounts{}) {
		t.del(k)
		return
	}
	t.set(k, encodeRecord(n))
}

func (t *tx) countRoomMade(ns, user string, limit int) bool {
	n := t.counts(ns, user)
	if day := t.now / msPerDay; n.Day != day {
		n.Day, n.Made = day, 0
	}
	if n.Made >= limit {
		return false
	}
	n.Made++
	t.setCounts(ns, user, n)
	return true
}
