package auth

import (
	"cmp"
	"slices"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The log deletes what a revoked login has stored. It cannot know of a login that the configuration no longer accepts,
// so whoever acts on a stored record asks the functions of this file first. They delete nothing, because the
// configuration may be wrong.

const (
	// PushIdleLimit is the time without a use after which a push token expires, if the node cannot check its login.
	PushIdleLimit = 90 * 24 * time.Hour
	// pushUsePause is the least time between two records of the use of a push token.
	pushUsePause = 24 * time.Hour
	// lastActivityDelay is how long after the revocation of a login its connections can still count as activity.
	lastActivityDelay = 2 * time.Minute
)

// Uses tells when users and their push tokens were last used. *storage.Store implements it.
type Uses interface {
	Now() int64
	LastActive(ns, user string) (int64, error)
	MayHavePush(ns, user string) bool
	PushDevices(ns, user string) ([]storage.PushOf, error)
	PushUsesKnownSince() (int64, error)
}

// standing is what a node knows about a stored login.
type standing int

const (
	invalid   standing = iota
	unchecked          // an issuer, a hook or a backend decides, and the node cannot ask it
	valid
)

// StoredLogin is LoginOf with what IsLoginValid needs.
func StoredLogin(id Identity) *command.Login {
	l := LoginOf(id)
	l.Method, l.Key = id.Method, id.By
	if id.Service {
		l.Key = id.User
	}
	if id.IsByKeyFile { // issuers rotate the keys of a key set on their own, so a removal there revokes no record
		l.Signer = id.Signer
	}
	return &l
}

// IsLoginValid reports whether the login that has stored a record is still valid, as far as this node can tell. l is
// nil in the oldest records.
func (c *Chain) IsLoginValid(ns, user string, l *command.Login) bool {
	return c.standingOf(ns, user, l) != invalid
}

// MayPush reports whether a push token may be notified now. Its login must be valid. If the node cannot check that,
// the token must have been used within PushIdleLimit.
func (c *Chain) MayPush(ns, user string, p *storage.Push) bool {
	if s := c.standingOf(ns, user, p.Login); s != unchecked || c.cfg.Uses == nil {
		return s != invalid
	}
	oldest := c.cfg.Uses.Now() - PushIdleLimit.Milliseconds()
	if max(p.At, p.Used) > oldest {
		return true
	}
	since, err := c.cfg.Uses.PushUsesKnownSince()
	return err == nil && (since == 0 || since > oldest)
}

func (c *Chain) standingOf(ns, user string, l *command.Login) standing {
	u, refusal := c.account(ns, user)
	switch {
	case refusal != nil, u != nil && u.InactiveReason() != "":
		return invalid
	case u != nil && u.SSO != nil && u.SSO.SuspendedAt != 0 && (l == nil || !l.External):
		return invalid // also what a backend has stored for the user; checkEnded decides about an issuer's token
	case l == nil:
		return unchecked
	}
	id := Identity{
		Namespace: ns, User: user, Method: methodOf(l, u), LoginID: l.ID, Password: l.Password, Logouts: l.Logouts,
		Issued: time.Unix(l.Issued, 0),
	}
	if l.Password != "" && l.Password == c.filePassword(id.Login()) { // also if the hash had left the file for a while
		return valid
	}
	if u != nil && id.Method != MethodService && checkEnded(id, u.WithEndingsOfFile()) != nil {
		return invalid
	}
	switch id.Method {
	case MethodLogin, MethodPassword, MethodTrust:
		return onlyIf(valid, c.refusePassword(id) == nil && c.hasPasswordOfSameKind(&id))
	case MethodOIDC:
		_, refusal = c.checkSSO(id)
		return onlyIf(valid, refusal == nil)
	case MethodJWT:
		return onlyIf(unchecked, c.cfg.JWT.keys() && (l.Signer == "" || c.hasSigner(l.Signer)))
	case MethodHook:
		return onlyIf(unchecked, c.hasHook())
	case MethodService:
		return onlyIf(unchecked, c.hasServiceNamed(ns, l.Key))
	case MethodVisitor, MethodIdentified:
		return onlyIf(unchecked, c.cfg.Desks.ReservesUser(ns, user))
	}
	return unchecked
}

func onlyIf(s standing, holds bool) standing {
	if holds {
		return s
	}
	return invalid
}

// methodOf returns the method of a stored login. One from below level 8 names none, so the result is "" unless the
// other fields show it. u may be nil.
func methodOf(l *command.Login, u *storage.User) string {
	switch {
	case l.Method != "":
		return l.Method
	case l.External:
		return MethodJWT
	case command.SSOLoginNumber(l.ID) != 0:
		return MethodOIDC
	case l.Password != "", l.ID != "" && u != nil && u.Hash != "":
		return MethodLogin
	}
	return ""
}

// hasPasswordOfSameKind reports whether the user's password is still where it was at the login: in the users file, or
// in the log. The hash itself may differ, because each node can have its own salt.
func (c *Chain) hasPasswordOfSameKind(id *Identity) bool {
	return c.cfg.Trust || c.files.Load().users.has(id.Login()) == (id.Password != "")
}

// hasServiceNamed reports whether a namespace has a service key with this name. A rotation keeps the name.
func (c *Chain) hasServiceNamed(ns, name string) bool {
	return slices.ContainsFunc(c.files.Load().services, func(k serviceKey) bool {
		return k.namespace == ns && servicePrefix+k.name == name
	})
}

// IsLockedOut reports whether a user has lost their way to log in: they are disabled or deleted, have left the users
// file, or single sign-on no longer admits them. Later activity shows that they have another way.
func (c *Chain) IsLockedOut(ns, user string) bool {
	u, refusal := c.account(ns, user)
	if refusal != nil || u == nil {
		return refusal != nil
	}
	id := Identity{Namespace: ns, User: user}
	var lostAt int64
	switch {
	case u.InactiveReason() != "":
		return true
	case c.refusePassword(id) == nil:
		return false
	case u.Hash != "": // Single sign-on has replaced the password.
		return !c.cfg.JWT.keys() && !c.hasHook()
	case u.SSO.HasLogins():
		_, refusal = c.checkSSO(id)
		return refusal != nil && (c.cfg.SSOIssuer != "" || c.cfg.JWT.Issuer != u.SSO.Issuer)
	case u.SSO != nil:
		lostAt = u.SSO.RefusedAt
	default:
		for _, e := range u.WithEndingsOfFile().Endings {
			lostAt = max(lostAt, e.At)
		}
	}
	if lostAt == 0 || c.cfg.Uses == nil {
		return lostAt != 0
	}
	active, err := c.cfg.Uses.LastActive(ns, user)
	return err != nil || active <= lostAt+lastActivityDelay.Milliseconds()
}

// recordPushUse keeps the push tokens of a login's device from expiring. It does not wait for the log.
func (c *Chain) recordPushUse(id *Identity) {
	uses := c.cfg.Uses
	if c.seen == nil || uses == nil || cmp.Or(id.Device, id.TokenDevice) == "" || id.Guest || id.Visitor || id.Service ||
		!uses.MayHavePush(id.Namespace, id.User) {
		return
	}
	use := command.SeenUser{Key: storage.UserKey{NS: id.Namespace, User: id.User}}
	if id.IsByKeyFile {
		use.Signer = id.Signer
	}
	isDue := func(p storage.Push) bool {
		isRotated := use.Signer != "" && p.Login != nil && p.Login.Signer != "" && p.Login.Signer != use.Signer
		return isRotated || uses.Now()-max(p.At, p.Used) >= pushUsePause.Milliseconds()
	}
	devices, _ := uses.PushDevices(id.Namespace, id.User) // after a failure, the next login records the use
	for _, d := range devices {
		if (d.Device == id.Device || d.Device == id.TokenDevice) && slices.ContainsFunc(d.Tokens, isDue) {
			use.Device = d.Device
			c.seen.add(use, false)
		}
	}
}

var _ Uses = (*storage.Store)(nil)
