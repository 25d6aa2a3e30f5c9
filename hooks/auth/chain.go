package auth

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/topic"
)

// Chain authenticates users. It is safe for concurrent use.
type Chain struct {
	cfg    Config
	log    *slog.Logger
	broker brokerKeys
	jwks   *keySet // nil without auth.jwt.jwks_url
	back   *backOff
	proven *proven
	seen   *seenQueue // nil without Config.Log
	gate   gate
	checks []loginCheck
	nobody *passwordHash // matches no password
	hashed func(cost)    // called for every hash that checks a password; nil = not called

	hookFailures rate.Sometimes // limits their warnings

	reload sync.Mutex            // one Reload at a time
	files  atomic.Pointer[files] // what Reload replaces

	stop context.CancelFunc
	wait sync.WaitGroup
}

// New reads the files named in cfg and returns a Chain, which works until Close or until ctx ends. It does not wait for
// the network. If the key set cannot be fetched, New's goroutine retries, and its tokens are refused with CodeNoQuorum
// meanwhile. The broker's own tokens need SetTokenSecrets.
func New(ctx context.Context, cfg Config) (*Chain, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	c := &Chain{
		cfg:    cfg,
		log:    cfg.Logger.With("component", "auth"),
		proven: newProven(cfg.CacheTTL),
		gate:   gate{turns.NewFair[netip.Addr](cfg.HashConcurrency, cfg.HashConcurrency)},
		nobody: cfg.hashCost().dummyHash(),
	}
	c.checks, c.hookFailures.Interval = c.loginChecks(), time.Minute
	if cfg.BackOff {
		c.back = newBackOff()
	}
	if cfg.JWT.JWKSURL != "" {
		if c.jwks, err = newKeySet(cfg.JWT, c.log); err != nil {
			return nil, err
		}
	}
	loaded, err := c.load(Reloadable{cfg.Admins, cfg.Auditors, cfg.JWT.HMACPreviousSecretFile})
	if err != nil {
		return nil, err
	}
	c.files.Store(loaded)
	ctx, c.stop = context.WithCancel(ctx)
	if c.jwks != nil {
		c.wait.Go(func() { c.jwks.run(ctx) })
	}
	if cfg.Log != nil {
		c.seen = newSeenQueue()
		c.wait.Go(func() { c.seen.run(ctx, cfg.Log) })
	}
	return c, nil
}

// Close stops the goroutines that New started and waits for them. The chain can still be used, with the keys it has.
func (c *Chain) Close() {
	c.stop()
	c.wait.Wait()
}

// KeysReady returns an error while tokens cannot be checked because no key set has been loaded.
func (c *Chain) KeysReady() error {
	if c.jwks == nil {
		return nil
	}
	return c.jwks.ready()
}

// KeysFetched returns the time of the last successful fetch of the key set, which is zero before the first. The second
// result is false without auth.jwt.jwks_url.
func (c *Chain) KeysFetched() (time.Time, bool) {
	if c.jwks == nil {
		return time.Time{}, false
	}
	if keys := c.jwks.keys.Load(); keys != nil {
		return keys.at, true
	}
	return time.Time{}, true
}

// KeysWithdrawn returns a channel that gets a value after a key has left the key set. Open connections then need a
// Recheck. The channel is nil without auth.jwt.jwks_url.
func (c *Chain) KeysWithdrawn() <-chan struct{} {
	if c.jwks == nil {
		return nil
	}
	return c.jwks.withdrawn
}

// Enabled reports whether users must authenticate: passwords, keys or a hook are set, and Trust is off. With Trust, any
// client can be any user, so the port must not be opened to a network.
func (c *Chain) Enabled() bool {
	hasIssuer := c.cfg.JWT.keys() || c.cfg.SSOIssuer != ""
	return !c.cfg.Trust && (c.cfg.UsersFile != "" || c.cfg.ServiceKeysFile != "" || hasIssuer || c.hasHook())
}

// Authenticate returns the identity of a CONNECT. Its client id is the device to which a logout can refer. The error is
// a *Refusal. It may wait for other logins to be hashed, for as long as ctx allows, and at most 10 s.
func (c *Chain) Authenticate(ctx context.Context, cr Credentials) (Identity, error) {
	if c.cfg.GuestHook != nil {
		ctx = context.WithValue(WithAddr(ctx, cr.Addr), clientIDKey{}, cr.ClientID)
	}
	id, err := c.authenticate(ctx, cr)
	if err == nil {
		err = c.CheckNamespace(id.Namespace) // also for admins, who manage a cluster over HTTP
	}
	if err != nil || id.Guest {
		return id, err
	}
	if id, err = c.OnDevice(id, cr.ClientID); err != nil {
		return id, err
	}
	return c.recordWithinLimit(ctx, id, id.Claims != nil) // thousands of CONNECTs without claims must not wait
}

// OnDevice returns the identity for a connection with this client id, or a *Refusal if the identity has ended there.
func (c *Chain) OnDevice(id Identity, client string) (Identity, error) {
	id.Device = client
	return c.begin(id)
}

func (c *Chain) authenticate(ctx context.Context, cr Credentials) (Identity, error) {
	switch {
	case !cr.HasUsername && (looksLikeToken(cr.Password) || looksLikeServiceKey(string(cr.Password))): // MQTT 5, 3.1.2.9
		return c.verifyToken(ctx, string(cr.Password))
	case !cr.HasUsername, cr.Username == "" && len(cr.Password) == 0:
		return c.Guest(ctx)
	case cr.Username == "":
		return Identity{}, unauthenticated(`a password needs a username, or "-" with a token as the password`)
	case cr.Username == TokenUser && len(cr.Password) == 0:
		return Identity{}, unauthenticated(`the username "-" needs a token as the password`)
	case cr.Username == TokenUser:
		return c.verifyToken(ctx, string(cr.Password))
	case strings.HasSuffix(cr.Username, "/"+TokenUser) && looksLikeServiceKey(string(cr.Password)):
		id, err := c.service(string(cr.Password))
		if err != nil {
			return Identity{}, err
		}
		return c.In(ctx, id, strings.TrimSuffix(cr.Username, "/"+TokenUser))
	case looksLikeToken(cr.Password):
		return c.tokenOf(ctx, cr)
	}
	return c.password(ctx, cr.login())
}

// tokenOf checks a token that came with a user name. For Trust and the hook, a token without a valid signature counts
// as an ordinary password. A token with a valid signature must match the user name.
func (c *Chain) tokenOf(ctx context.Context, cr Credentials) (Identity, error) {
	t, byBroker, refusal := c.verify(ctx, string(cr.Password))
	if refusal != nil {
		switch {
		case refusal.Code != CodeUnauthenticated && !refusal.isKeyUnknown:
		case c.cfg.Trust:
			return c.password(ctx, cr.login())
		case refusal.isKeyUnknown: // a hook may accept the token, but its refusal is not final
			ctx = context.WithValue(ctx, uncountedKey{}, true)
			if id, err := c.firstDecision(ctx, c.hookChecks(), cr.login(), refusal); err == nil {
				return id, nil
			}
		case c.hasHook():
			return c.firstDecision(ctx, c.hookChecks(), cr.login(), refusal)
		}
		return Identity{}, refusal
	}
	id, err := c.identifyAdmitted(ctx, t, byBroker)
	if err != nil {
		return Identity{}, err
	}
	namespace, user, found := strings.Cut(cr.Username, "/")
	if !found {
		namespace, user = c.cfg.DefaultNamespace, cr.Username
	}
	isClaim := func() bool { return !byBroker && t.claims().has(c.cfg.JWT.UserClaim, cr.Username) }
	if (id.Namespace != namespace || id.User != user) && id.Spelling != cr.Username && !isClaim() {
		return Identity{}, unauthenticated(`the token is another user's; the username must be its subject, or "-"`)
	}
	return id, nil
}

// check verifies a password against a hash. known is true if the hash belongs to a user.
func (c *Chain) check(
	ctx context.Context, hash *passwordHash, known bool, login string, password []byte, addr netip.Addr,
) error {
	key := newBackOffKey(login, addr)
	if err := c.paused(key); err != nil {
		return err
	}
	if c.proven.has(login, password, hash) {
		c.back.succeeded(key)
		return nil
	}
	if c.back.isKnownWrong(key, password, hash) {
		return errWrongPassword()
	}
	var err error
	if callAround(ctx, func() { err = c.gate.enter(ctx, key.addr) }); err != nil {
		return err
	}
	defer c.gate.Release(key.addr)
	// While this login waited, the same pair may have failed, or the same password may have been verified.
	if err := c.paused(key); err != nil {
		return err
	}
	if c.proven.has(login, password, hash) {
		c.back.succeeded(key)
		return nil
	}
	if len(password) <= maxPassword && !c.back.isKnownWrong(key, password, hash) {
		if c.matches(hash, password) && known {
			c.proven.add(login, password, hash)
			c.back.succeeded(key)
			return nil
		}
		c.equalizeCost(hash, password)
	}
	if c.back.addWrong(key, password, hash) {
		c.countFailure(key, addr)
	}
	return errWrongPassword()
}

// countFailure records a failed login for the back-off.
func (c *Chain) countFailure(key backOffKey, addr netip.Addr) {
	if pause, first := c.back.failed(key); first {
		c.log.Warn("many failed logins; slowing them down", "user", key.login, "addr", addr, "pause", pause)
	}
}

// matches reports whether a password matches a hash.
func (c *Chain) matches(hash *passwordHash, password []byte) bool {
	if c.hashed != nil {
		c.hashed(hash.cost)
	}
	return hash.verify(password)
}

// equalizeCost hashes a wrong password once for each other cost in use. Every failed login then costs the same, whatever the
// user's hash is and whether the user exists.
func (c *Chain) equalizeCost(hash *passwordHash, password []byte) {
	for _, other := range c.files.Load().costs {
		if other.cost != hash.cost {
			c.matches(other, password)
		}
	}
}

func (c *Chain) paused(key backOffKey) error {
	if pause := c.back.pause(key); pause > 0 {
		return &Refusal{Code: CodeRateLimited, Title: "too many failed logins, try again later", RetryAfter: pause}
	}
	return nil
}

// withRoles sets the roles that the configuration gives to an identity.
func (c *Chain) withRoles(id Identity) Identity {
	loaded := c.files.Load()
	id.Admin = id.AdminByHook || loaded.admins[id.Login()] || c.cfg.Trust && id.User == "admin"
	id.Auditor = loaded.auditors[id.Login()]
	id.Spelling = loaded.users.spelling(id.Login())
	return id
}

// VerifyToken returns the identity of a token or a service key. The error is a *Refusal.
func (c *Chain) VerifyToken(ctx context.Context, token string) (Identity, error) {
	id, err := c.verifyToken(ctx, token)
	if err != nil {
		return id, err
	}
	return c.recordWithinLimit(ctx, id, true)
}

// verifyToken is VerifyToken without a record of the login.
func (c *Chain) verifyToken(ctx context.Context, token string) (Identity, error) {
	if looksLikeServiceKey(token) {
		return c.service(token)
	}
	t, byBroker, refusal := c.verify(ctx, token)
	if refusal != nil {
		return Identity{}, refusal
	}
	id, err := c.identifyAdmitted(ctx, t, byBroker)
	return id, c.withSubject(err, t, byBroker)
}

// Login checks a user name and password and issues a token that is valid until expires. The identity is the one that
// the token represents. The error is a *Refusal.
//
// The token contains the user but no roles, which are looked up at every use. It ends with its login (storage.Ending).
// The token of a login by the hook also contains the display name and the role that the hook gave.
func (c *Chain) Login(
	ctx context.Context, user, password string, addr netip.Addr,
) (token string, expires time.Time, id Identity, err error) {
	return c.LoginOn(ctx, user, password, "", addr)
}

// LoginOn is Login for a device. A logout of that device also ends the token.
func (c *Chain) LoginOn(
	ctx context.Context, user, password, device string, addr netip.Addr,
) (token string, expires time.Time, id Identity, err error) {
	if !topic.ValidClientID(device) {
		return "", time.Time{}, Identity{}, refuse(CodeBadPayload, "device must be UTF-8 of at most 128 bytes")
	}
	if !c.broker.isReady() {
		return "", time.Time{}, Identity{}, errNotReady()
	}
	id, err = c.password(ctx, hooks.Login{User: user, Password: password, ClientID: device, Addr: addr})
	if err != nil {
		return "", time.Time{}, Identity{}, err
	}
	key, refusal := c.broker.current(id.Namespace)
	if refusal != nil {
		return "", time.Time{}, Identity{}, refusal
	}
	id.Device, id.TokenDevice, id.TokenSecret = "", device, key.number
	ttl := c.cfg.LoginTTL
	if !id.Expires.IsZero() {
		ttl = min(ttl, clock.Until(id.Expires))
	}
	token, expires, err = c.broker.issue(id, useLogin, id.Method, ttl)
	if err != nil {
		return "", time.Time{}, Identity{}, err
	}
	if id.Method != MethodHook {
		id.Method = MethodLogin
	}
	id.Expires, id.TokenID = expires, tokenID(token[:strings.LastIndexByte(token, '.')])
	if id, err = c.recordWithinLimit(ctx, id, true); err != nil {
		return "", time.Time{}, Identity{}, err
	}
	return token, expires, id, nil
}

// Recheck returns an identity with its current roles, or a *Refusal if it has ended or its user is gone. It is cheap,
// and is called for connections that stay open across a Reload.
func (c *Chain) Recheck(id Identity) (Identity, error) {
	if refusal := c.refuseUnserved(id); refusal != nil {
		return Identity{}, refusal
	}
	if id.Expired(clock.Now()) {
		return Identity{}, errExpired()
	}
	if c.broker.isRetired(id.TokenSecret) {
		return Identity{}, errRetired()
	}
	if !id.Guest && !id.Service {
		if u, refusal := c.account(id.Namespace, id.User); refusal == nil { // else the identity stays valid
			if refusal := c.checkSource(&id, u); refusal != nil {
				return Identity{}, refusal
			}
		}
	}
	switch id.Method {
	case MethodService:
		if id.Service {
			return c.recheckService(id)
		}
		return c.recheckAs(id)
	case MethodTrust:
		if !c.cfg.Trust {
			return Identity{}, errUserGone()
		}
	case MethodHook: // the hook is asked only at the login
	case MethodOIDC:
		current, refusal := c.checkSSO(id)
		if refusal != nil {
			return Identity{}, refusal
		}
		return current, nil
	case MethodPassword, MethodLogin:
		if refusal := c.refusePassword(id); refusal != nil {
			return Identity{}, refusal
		}
		// Tokens end by the log instead: they may come from a node whose file has another hash of the same password.
		if id.Method == MethodPassword && id.Password != c.filePassword(id.Login()) {
			return Identity{}, unauthenticated("the password has changed; log in again")
		}
	default:
		if id.Signer != "" && !c.hasSigner(id.Signer) {
			return Identity{}, unauthenticated("the key that signed the token was removed; get a new token")
		}
		return id, nil // a token is valid until it expires; a guest has no roles
	}
	return c.withRoles(id), nil
}

func errUserGone() *Refusal { return unauthenticated("this user does not exist any more") }

func errExpired() *Refusal { return refuse(CodeTokenExpired, "the token has expired") }

// AsRefusal returns the *Refusal in err. Any other error becomes a refusal without details.
func AsRefusal(err error) *Refusal {
	if r := (*Refusal)(nil); errors.As(err, &r) {
		return r
	}
	return unauthenticated("not authenticated")
}
