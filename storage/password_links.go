package storage

import (
	"crypto/subtle"

	"github.com/madang-chat/madang/storage/command"
)

// PasswordLink lets its bearer set the password of a user once. A user has at most one. It ends when all their logins end.
type PasswordLink struct {
	Sum   []byte `cbor:"1,keyasint"` // SHA-256 of its token
	Until int64  `cbor:"2,keyasint"` // log time
}

// Matches reports whether a hash is that of the link, which may be nil.
func (l *PasswordLink) Matches(sum []byte) bool {
	return l != nil && subtle.ConstantTimeCompare(l.Sum, sum) == 1
}

// checkPasswordLink refuses a link for a disabled user, and the use of a link that has ended.
func (t *tx) checkPasswordLink(c *command.PutUser, rec *userRecord) command.Result {
	switch {
	case c.Link != nil && rec != nil && rec.Disabled:
		return refused("the user is disabled; enable them first")
	case c.IfLink != nil && (rec == nil || !rec.Link.Matches(c.IfLink) || rec.Link.Until <= t.now):
		return command.Result{Outcome: command.Outdated, Detail: "the link has ended"}
	}
	return command.Result{}
}
