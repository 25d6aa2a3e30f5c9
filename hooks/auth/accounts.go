package auth

import (
	"cmp"
	"context"
	"net/netip"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Accounts has the users in the replicated log: registered users, and users with a recorded logout. *storage.Store
// implements it.
type Accounts interface {
	User(ns, user string) (*storage.User, error) // nil if the log has no such user
	LinkedSubject(ns, issuer, subject string) (*storage.LinkedSubject, error)
}

// account returns the user's record in the log, nil for an unknown user.
func (c *Chain) account(ns, user string) (*storage.User, *Refusal) {
	if c.cfg.Accounts == nil {
		return nil, nil
	}
	u, err := c.cfg.Accounts.User(ns, user)
	if err != nil {
		c.log.Error("read a user", "user", ns+"/"+user, "err", err)
		return nil, &Refusal{Code: CodeNoQuorum, Title: "this node cannot read its users, try another one", RetryAfter: time.Second}
	}
	return u, nil
}

// hashOf returns the hash to check a password against: the one in the users file, else the registered one. For a user
// without a password it returns a hash that never matches.
func (c *Chain) hashOf(id Identity) (hash *passwordHash, known bool, refusal *Refusal) {
	users := c.files.Load().users
	if users.has(id.Login()) || c.cfg.Accounts == nil {
		hash, known = users.lookup(id.Login())
		return hash, known, nil
	}
	if refusal := c.refuseUnserved(id); refusal != nil {
		// The cluster of a moved namespace lacks the default one, so it cannot register its admin.
		if hash, err := parseHash(c.FirstPasswords()[id.User]); err == nil && id.Namespace == c.cfg.DefaultNamespace {
			return hash, true, nil
		}
		return nil, false, refusal
	}
	u, refusal := c.account(id.Namespace, id.User)
	if refusal != nil {
		return nil, false, refusal
	}
	if u != nil && u.Hash != "" && u.InactiveReason() == "" {
		if hash, err := parseHash(u.Hash); err == nil {
			return hash, true, nil
		}
	}
	if users == nil {
		return c.nobody, false, nil
	}
	hash, _ = users.lookup(id.Login())
	return hash, false, nil
}

// begin returns the identity of an authenticated user with the current name and level, which replace those of a token.
// It refuses deleted users, and tokens that were issued before a logout.
func (c *Chain) begin(id Identity) (Identity, error) {
	if refusal := c.refuseUnserved(id); refusal != nil {
		return Identity{}, refusal
	}
	if id.Guest || id.Service { // guests have random names, in a namespace that cannot be deleted
		if err := c.awaitCleared(id.Namespace); err != nil {
			return Identity{}, err
		}
		id.Source = Source{}
		return id, nil
	}
	u, refusal := c.account(id.Namespace, id.User)
	if refusal != nil {
		return Identity{}, refusal
	}
	return c.withAccount(id, u)
}

// withAccount is begin with the user's record, nil = none.
func (c *Chain) withAccount(id Identity, u *storage.User) (Identity, error) {
	if refusal := c.refuseVisitorName(&id); refusal != nil {
		return Identity{}, refusal
	}
	if refusal := c.checkSource(&id, u); refusal != nil {
		return Identity{}, refusal
	}
	if err := c.awaitCleared(id.Namespace); err != nil {
		return Identity{}, err
	}
	if id.Source.IsOldForm {
		id.Source = c.currentSource(&id, u)
	}
	if u == nil {
		return id, nil
	}
	if u.Name != "" {
		id.Name = u.Name
	}
	if u.Level != nil {
		id.Level = u.Level
	}
	return id, nil
}

// now is begin for a user who authenticates at this moment, so earlier logouts do not apply.
func (c *Chain) now(id Identity) (Identity, error) {
	if refusal := c.refuseUnserved(id); refusal != nil {
		return Identity{}, refusal
	}
	u, refusal := c.account(id.Namespace, id.User)
	if refusal != nil {
		return Identity{}, refusal
	}
	if u != nil {
		id.Logouts = u.Logouts
	}
	id.Source = c.currentSource(&id, u)
	return c.withAccount(id, u)
}

// checkEnded returns why an identity has ended according to the user's record, or nil if it is still valid.
func checkEnded(id Identity, u *storage.User) *Refusal {
	var r *Refusal
	l := LoginOf(id)
	switch why := u.InactiveReason(); {
	case why != "":
		r = unauthenticated(why)
	case u.SSO.Suspends(&l):
		r = errSSOSuspended()
	case u.HasEnded(&l), endedByUncorrectedTime(&id, u.EndedAhead):
		r = loggedOut(id)
	default:
		return nil
	}
	r.IsRevoked = u.HasRevoked(&l)
	return r
}

// endedByUncorrectedTime reports whether an issuer's token is older than the original time of an ending that a
// correction has moved back. That time applies again once the clock reaches it. So no token returns if the correction
// was a mistake, or if the issuer had the wrong clock too.
func endedByUncorrectedTime(id *Identity, endedAt int64) bool {
	hasIssueTime := id.Method == MethodJWT && !id.Issued.IsZero()
	return hasIssueTime && endedAt != 0 && id.Issued.Unix() <= endedAt/1000 && clock.UnixMilli() >= endedAt
}

// markRevoked sets IsRevoked of a refusal that an expiry, a changed users file or a restored backup can cause too.
func (c *Chain) markRevoked(r *Refusal, id Identity) *Refusal {
	u, _ := c.account(id.Namespace, id.User) // in doubt the login is not revoked
	r.IsRevoked = u != nil && u.HasRevoked(new(LoginOf(id)))
	return r
}

// LoginOf returns an identity in the form in which the log decides whether it has ended.
func LoginOf(id Identity) command.Login {
	l := command.Login{
		ID: cmp.Or(id.LoginID, id.TokenID), Device: id.TokenDevice, Client: id.Device, Token: id.TokenID,
		Password: id.Password, Logouts: id.Logouts,
	}
	if id.Method == MethodJWT {
		l.External, l.Issued = true, id.Issued.Unix()
	}
	return l
}

// loggedOut returns the refusal for an identity that a logout has ended. A token without iat counts as older than every
// logout.
func loggedOut(id Identity) *Refusal {
	if id.Method == MethodJWT && id.Issued.IsZero() {
		return unauthenticated("the token has no iat (when it was issued), so it counts as older than the last logout; issue tokens with iat")
	}
	return errLoggedOut()
}

func errLoggedOut() *Refusal {
	return refuse(CodeUnauthenticated, "you were logged out; log in again")
}

// HashPassword hashes a new password. It waits for its turn, since the number of concurrent hashes is limited. The
// error is a *Refusal.
func (c *Chain) HashPassword(ctx context.Context, password string) (string, error) {
	if err := c.gate.enter(ctx, netip.Addr{}); err != nil {
		return "", err
	}
	defer c.gate.Release(netip.Addr{})
	hash, err := c.cfg.hashCost().hash([]byte(password))
	if err != nil {
		return "", refuse(CodeBadPayload, strings.TrimPrefix(err.Error(), ErrBadPassword.Error()+": "))
	}
	return hash, nil
}

// MaySetPassword returns a *Refusal if a password that by stores for a user would have no effect, or would outlive the
// account at a login hook.
func (c *Chain) MaySetPassword(by Identity, ns, user string) error {
	switch {
	case c.files.Load().users.has(ns + "/" + user):
		return refuse(CodeConflict, "the password of this user is in auth.users_file; change it there with `madang user passwd`, on each node")
	case by.AdminByHook && (by.User == user || c.cfg.Remote != nil):
		return refuse(CodeForbidden, "your role comes from a login hook, and a stored password would bypass that hook; change the password in your own service")
	}
	return nil
}

// CheckPassword checks the password of a registered user and returns the matching hash. The error is a *Refusal, and is
// the same for a wrong password and for a user without one.
func (c *Chain) CheckPassword(ctx context.Context, id Identity, password string, addr netip.Addr) (hash string, err error) {
	u, refusal := c.account(id.Namespace, id.User)
	if refusal != nil {
		return "", refusal
	}
	h, known := c.nobody, false
	if u != nil && u.Hash != "" {
		if stored, err := parseHash(u.Hash); err == nil {
			h, known = stored, true
		}
	}
	if err := c.check(ctx, h, known, id.Login(), []byte(password), addr); err != nil {
		return "", err
	}
	return u.Hash, nil
}

// Taken reports whether the configuration uses a name, so that it cannot be registered. That is a name in the users
// file or with a role.
func (c *Chain) Taken(ns, user string) bool {
	login, loaded := ns+"/"+user, c.files.Load()
	return loaded.users.has(login) || loaded.admins[login] || loaded.auditors[login] || c.cfg.Trust && user == "admin"
}

// TokenLife returns how long a token of the broker may still be valid after a logout of one device. Tokens of other
// issuers may be valid for longer, so the log keeps the ending of a device beyond that.
func (c *Chain) TokenLife() time.Duration { return c.cfg.LoginTTL }

// anyUser is the user in the subject of a registration token that is valid for every name.
const anyUser = "*"

// RegisterToken returns a token with which its bearer can register as user, or under any free name if user is "". The
// error is a *Refusal.
func (c *Chain) RegisterToken(by Identity, user string, ttl time.Duration) (string, time.Time, error) {
	ns := by.Namespace
	switch {
	case user == "":
		user = anyUser
	case !ValidUser(user) || user == TokenUser:
		return "", time.Time{}, refuse(CodeBadPayload, "a user name must be 1-60 of A-Z a-z 0-9 . _ : @ | = -")
	}
	u, refusal := c.account(ns, user)
	if refusal != nil {
		return "", time.Time{}, refusal
	}
	source := Source{Namespace: uint64(c.namespaceCreation(ns)), Account: accountCreation(u)}
	more := claims{}
	more[claimMaker], refusal = c.makerClaim(by)
	if refusal != nil {
		return "", time.Time{}, refusal
	}
	bearer := Identity{Namespace: ns, User: user, Source: source}
	return c.broker.issueWith(more, bearer, useRegister, "", max(ttl, time.Second))
}

// VerifyRegister returns the namespace and user for which a registration token is valid; the user "" stands for any
// name. The error is a *Refusal.
func (c *Chain) VerifyRegister(ctx context.Context, s string) (ns, user string, err error) {
	t, byBroker, refusal := c.verify(ctx, s)
	if refusal != nil {
		return "", "", refusal
	}
	p := t.claims()
	switch {
	case p.text("use") != useRegister:
		return "", "", unauthenticated("the token is not a registration token")
	case byBroker && (p.text("iss") != brokerIssuer || !p.hasAudience(brokerIssuer)),
		!byBroker && c.checkIssuer(&t) != nil:
		return "", "", unauthenticated("the token was not issued for this broker")
	}
	if _, refusal := p.checkTimes(clock.Now(), byBroker); refusal != nil {
		return "", "", refusal
	}
	ns, user, found := strings.Cut(p.text("sub"), "/")
	if !found {
		ns, user = c.cfg.DefaultNamespace, ns
	}
	if user == anyUser {
		user = ""
	} else if !ValidUser(user) {
		return "", "", unauthenticated("the token's subject (claim sub) is not a valid user name")
	}
	if !ValidNamespace(ns) {
		return "", "", unauthenticated("the token's subject (claim sub) is not a valid user name")
	}
	bearer := Identity{Namespace: ns, Source: t.source()}
	if !byBroker {
		bearer = Identity{Namespace: ns, Method: MethodJWT}
		bearer.Issued, _ = p.seconds("iat")
	}
	if refusal := c.checkNamespaceCreation(&bearer); refusal != nil {
		return "", "", refusal
	}
	if refusal := cmp.Or(c.refuseSuspended(ns), c.refuseUncreated(ctx, ns)); refusal != nil {
		return "", "", refusal
	}
	return ns, user, nil
}

// SetsFirstPassword reports whether a registration token may give an existing user their first password. The token must
// name the user, and must not be older than the user or their last logout from everything. u may be nil.
func (c *Chain) SetsFirstPassword(ctx context.Context, token string, u *storage.User) bool {
	if u == nil || !u.There || u.Hash != "" {
		return false
	}
	if ns, user, err := c.VerifyRegister(ctx, token); err != nil || u.Key != (storage.UserKey{NS: ns, User: user}) {
		return false
	}
	t, _ := parseToken(token) // it is verified
	if _, byBroker := secretName(t.kid); byBroker && !namesAccount(t.source(), u) {
		return false
	}
	issued, _ := t.claims().count("iat")
	return int64(issued) >= max(u.Created, u.NotBefore)/1000
}

var _ Accounts = (*storage.Store)(nil)
