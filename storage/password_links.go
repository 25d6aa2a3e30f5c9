package storage

import (
	"cmp"
	"crypto/subtle"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// PasswordLink lets its bearer set the password of a user once. A user has at most one. It ends when all their logins end.
type PasswordLink struct {
	Sum   []byte `cbor:"1,keyasint"` // SHA-256 of its token
	Until int64  `cbor:"2,keyasint"` // log time

	// Since level 5.
	Maker       *command.LinkMaker `cbor:"3,keyasint,omitempty"`
	MakerLapses uint64             `cbor:"4,keyasint,omitempty"` // the maker's Lapses when the link was made
}

// Matches reports whether a hash is that of the link, which may be nil.
func (l *PasswordLink) Matches(sum []byte) bool {
	return l != nil && subtle.ConstantTimeCompare(l.Sum, sum) == 1
}

// checkPasswordLink refuses a link for or by a disabled user, and the use of a link that has ended.
func (t *tx) checkPasswordLink(c *command.PutUser, rec *userRecord) command.Result {
	switch {
	case c.Link != nil && rec != nil && rec.Disabled:
		return refused("the user is disabled; enable them first")
	case c.LinkMaker != nil:
		return t.checkAccount(c.Key.NS, c.LinkMaker.User)
	case c.IfLink != nil && (rec == nil || !rec.Link.Matches(c.IfLink) || t.hasLinkEnded(c.Key.NS, rec.Link)):
		return command.Result{Outcome: command.Outdated, Detail: "the link has ended"}
	}
	return command.Result{}
}

func (t *tx) newPasswordLink(c *command.PutUser) *PasswordLink {
	return &PasswordLink{
		Sum: c.Link, Until: t.now + min(c.LinkTTL, maxTTL*1000),
		Maker: c.LinkMaker, MakerLapses: t.lapsesOf(c.Key.NS, c.LinkMaker),
	}
}

func (t *tx) hasLinkEnded(ns string, l *PasswordLink) bool {
	return l.Until <= t.now || l.MakerLapses != t.lapsesOf(ns, l.Maker)
}

// lapsesOf returns the Lapses of a maker, who may be nil.
func (t *tx) lapsesOf(ns string, maker *command.LinkMaker) uint64 {
	if maker == nil {
		return 0
	}
	return cmp.Or(t.user(UserKey{NS: ns, User: maker.User}), &userRecord{}).Lapses
}

// endMadeLinks ends all password links that a user has made. They stay ended if the name becomes active again. The
// caller stores rec.
func (t *tx) endMadeLinks(rec *userRecord) {
	if t.has(since.LinkMakers) {
		rec.Lapses++
	}
}
