package calls

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Self describes the caller.
type Self struct {
	User      string `json:"user"`
	Namespace string `json:"namespace"`
	Name      string `json:"name,omitempty"`
	Level     *int64 `json:"level,omitempty"`
	Guest     bool   `json:"guest"`
	Admin     bool   `json:"admin"`
	Auditor   bool   `json:"auditor,omitempty"`
	ExpiresAt int64  `json:"expires_at,omitempty"` // ms since the epoch; absent if the login does not expire
	Node      string `json:"node,omitempty"`       // node that answered
}

// Whoami returns the caller's identity.
func (c *Calls) Whoami(_ context.Context, id auth.Identity, _ struct{}) (Self, error) {
	if !id.Guest && !id.Service { // the connection may be older than the last change of its user
		u, err := c.cfg.Store.User(id.Namespace, id.User)
		if err != nil {
			return Self{}, c.StoreError(err)
		}
		if u != nil && u.Name != "" {
			id.Name = u.Name
		}
		if u != nil && u.Level != nil {
			id.Level = u.Level
		}
	}
	s := Self{
		User: id.User, Namespace: id.Namespace, Name: id.Name, Level: id.Level,
		Guest: id.Guest, Admin: id.Admin, Auditor: id.Auditor, Node: c.cfg.Node,
	}
	if !id.Expires.IsZero() {
		s.ExpiresAt = id.Expires.UnixMilli()
	}
	return s, nil
}

// LoginInput are the fields of Login.
type LoginInput struct {
	User     string `json:"user" doc:"name of the user"`
	Password string `json:"password" doc:"password of the user"`
	Device   string `json:"device,omitempty" doc:"name of the device, such as its client id; the answer then has a renewal secret, and a logout of the device ends both"`
}

// GuestInput are the fields of GuestToken.
type GuestInput struct {
	Name string `json:"name,omitempty" doc:"display name"`
}

// Token is a token with its expiry, in ms since the epoch. The login of a device also returns a renewal secret.
type Token struct {
	Token     string `json:"token"`
	ExpiresAt int64  `json:"expires_at"`

	Renewal          string `json:"renewal,omitempty" doc:"secret with which POST /auth/renew returns a new token, without the password"`
	RenewalExpiresAt int64  `json:"renewal_expires_at,omitempty" doc:"when the secret expires if it is not used"`
	Device           string `json:"device,omitempty" doc:"the device of the login, if it named one"`
}

// GuestToken is a guest's token and user name.
type GuestToken struct {
	Token
	User string `json:"user"`
}

// Login issues a token for a user name and password. addr is the caller's address, for the back-off after failed
// logins.
func (c *Calls) Login(ctx context.Context, addr netip.Addr, in LoginInput) (Token, error) {
	if in.Device != "" {
		return c.loginRenewable(ctx, addr, in)
	}
	token, expires, _, err := c.cfg.Auth.LoginOn(ctx, in.User, in.Password, "", addr)
	if err != nil {
		return Token{}, ProblemFrom(err)
	}
	return Token{Token: token, ExpiresAt: expires.UnixMilli()}, nil
}

// GuestToken issues a token with which a guest keeps the same name. The broker stores nothing about it.
func (c *Calls) GuestToken(_ context.Context, in GuestInput) (GuestToken, error) {
	token, user, expires, err := c.cfg.Auth.GuestToken(in.Name, 0)
	if err != nil {
		return GuestToken{}, ProblemFrom(err)
	}
	return GuestToken{Token: Token{Token: token, ExpiresAt: expires.UnixMilli()}, User: user}, nil
}

// Identify returns the identity of a bearer token. An empty token is an anonymous guest, if guests are allowed.
func (c *Calls) Identify(ctx context.Context, token string) (auth.Identity, error) {
	if token == "" {
		id, err := c.cfg.Auth.Guest()
		if err != nil && auth.AsRefusal(err).IsUnserved {
			return auth.Identity{}, ProblemFrom(err)
		}
		if err != nil {
			return auth.Identity{}, problem.New(problem.Unauthenticated, "A token is needed here; get one with POST /auth/login.")
		}
		return id, nil
	}
	id, err := c.cfg.Auth.VerifyToken(ctx, token)
	if err != nil {
		return auth.Identity{}, fmt.Errorf("%w (%w)", ProblemFrom(err), err) // the log needs the subject in err
	}
	return id, nil
}

// As returns the identity of a user ("alice" or "ns/alice") on whose behalf a service key acts.
func (c *Calls) As(id auth.Identity, login string) (auth.Identity, error) {
	id, err := c.cfg.Auth.As(id, login)
	if err != nil {
		return auth.Identity{}, ProblemFrom(err)
	}
	return id, nil
}

// StillThere checks an identity that was verified earlier. It returns an error if the identity would now be refused, or
// would have fewer roles or scopes.
func (c *Calls) StillThere(id auth.Identity) error {
	now, err := c.cfg.Auth.Recheck(id)
	switch {
	case err != nil:
		return ProblemFrom(err)
	case id.Admin && !now.Admin && !id.Service, id.Auditor && !now.Auditor, id.Scopes&^now.Scopes != 0:
		return problem.New(problem.Forbidden, "A role or scope was revoked; repeat the request to use your remaining rights.")
	}
	return nil
}

// LoginOf returns the login that a command of id carries, so that its records end with the login. It is nil below
// level 3.
func (c *Calls) LoginOf(id auth.Identity) *command.Login {
	if c.cfg.Level() < 3 {
		return nil
	}
	return new(auth.LoginOf(id))
}

var errNotUTF8 = errors.New("it must be UTF-8")

// LogoutInput selects what to end: all logins, or one device. With neither it is the token of the call and the device
// that it was issued to.
type LogoutInput struct {
	All    bool   `json:"all,omitempty" doc:"end all logins of the user"`
	Device string `json:"device,omitempty" doc:"end this device, a client id"`
	User   string `json:"user,omitempty" doc:"another user, for admins"`
}

// LoggedOut describes what was ended.
type LoggedOut struct {
	User   string `json:"user"`
	Device string `json:"device,omitempty"`
	All    bool   `json:"all,omitempty"`
}

// Logout ends what was issued to a user before. Every node refuses the tokens, and all that depends on them ends.
func (c *Calls) Logout(ctx context.Context, id auth.Identity, in LogoutInput) (LoggedOut, error) {
	if err := hooks.RefuseGuestLogout(id); err != nil {
		return LoggedOut{}, err
	}
	setDefault(&in.User, id.User)
	switch {
	case in.User == id.User && id.Service:
		return LoggedOut{}, problem.New(problem.Unsupported, "A service key cannot log out; remove it from auth.service_keys_file, or name a user.")
	case in.User != id.User && !id.Admin:
		return LoggedOut{}, problem.New(problem.Forbidden, "Only admins may log out other users.")
	case id.Visitor && in.Device != "": // each name would add a record
		return LoggedOut{}, hooks.RefuseVisitor(id, "log out other devices")
	case !topic.ValidUser(in.User):
		return LoggedOut{}, noUser(in.User)
	case in.All && in.Device != "", in.User != id.User && !in.All && in.Device == "":
		return LoggedOut{}, problem.New(problem.BadPayload, "Give a device, or all.")
	case !topic.ValidClientID(in.Device):
		return LoggedOut{}, problem.New(problem.BadPayload, "device must be UTF-8 of at most %d bytes.", topic.MaxClientID)
	}
	if err := c.ProtectConfigured(id, id.Namespace, in.User); err != nil {
		return LoggedOut{}, err
	}
	cmd := &command.Logout{Key: storage.UserKey{NS: id.Namespace, User: in.User}, All: in.All, Device: in.Device}
	switch {
	case in.All:
	case in.Device != "":
		cmd.Keep = c.cfg.Auth.TokenLife().Milliseconds()
	case id.Visitor:
		cmd.Device, cmd.Keep = id.TokenDevice, auth.VisitorTTL.Milliseconds()
	case id.TokenDevice != "":
		cmd.Device, cmd.Keep = id.TokenDevice, c.cfg.Auth.TokenLife().Milliseconds()
	case id.TokenID == "":
		return LoggedOut{}, problem.New(problem.BadPayload, "This login has no token to revoke; give a device, or all.")
	default:
		cmd.Token, cmd.Keep = id.TokenID, (clock.Until(id.Expires) + time.Minute).Milliseconds()
	}
	if _, err := c.Write(ctx, cmd); err != nil {
		return LoggedOut{}, err
	}
	return LoggedOut{User: in.User, Device: cmd.Device, All: in.All}, nil
}

// RegisterTokenInput are the fields of RegisterToken.
type RegisterTokenInput struct {
	User string `json:"user,omitempty" doc:"the only valid user name; any name by default"`
	TTL  int64  `json:"ttl,omitempty" doc:"seconds until the token expires, one week by default"`
}

// RegisterToken returns a token with which users can register in the admin's namespace. Without a user name the token
// works for any name, and more than once, until it expires.
func (c *Calls) RegisterToken(_ context.Context, id auth.Identity, in RegisterTokenInput) (Token, error) {
	if !id.Admin {
		return Token{}, problem.New(problem.Forbidden, "Only admins and service keys with the scope users may create registration tokens.")
	}
	if err := c.ProtectConfigured(id, id.Namespace, in.User); err != nil {
		return Token{}, err
	}
	if err := c.cfg.Auth.MaySetPassword(id, id.Namespace, in.User); err != nil {
		return Token{}, ProblemFrom(err)
	}
	ttl, err := invitationTTL(in.TTL)
	if err != nil {
		return Token{}, err
	}
	token, expires, err := c.cfg.Auth.RegisterToken(id.Namespace, in.User, ttl)
	if err != nil {
		return Token{}, ProblemFrom(err)
	}
	return Token{Token: token, ExpiresAt: expires.UnixMilli()}, nil
}

// invitationTTL returns the lifetime of a registration token or a password link.
func invitationTTL(seconds int64) (time.Duration, error) {
	switch most := int64(maxInvite / time.Second); {
	case seconds < 0 || seconds > most:
		return 0, problem.New(problem.BadPayload, "ttl must be between 0 and %d seconds.", most)
	case seconds == 0:
		return defaultInvite, nil
	}
	return time.Duration(seconds) * time.Second, nil
}
