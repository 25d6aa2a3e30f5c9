package accounts

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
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
func (s *Service) Whoami(_ context.Context, id auth.Identity, _ struct{}) (Self, error) {
	if !id.Guest && !id.Service { // the connection may be older than the last change of its user
		u, err := s.cfg.Store.User(id.Namespace, id.User)
		if err != nil {
			return Self{}, s.calls.StoreError(err)
		}
		if u != nil && u.Name != "" {
			id.Name = u.Name
		}
		if u != nil && u.Level != nil {
			id.Level = u.Level
		}
	}
	self := Self{
		User: id.User, Namespace: id.Namespace, Name: id.Name, Level: id.Level,
		Guest: id.Guest, Admin: id.Admin, Auditor: id.Auditor, Node: s.cfg.Node,
	}
	if !id.Expires.IsZero() {
		self.ExpiresAt = id.Expires.UnixMilli()
	}
	return self, nil
}

// LoginInput are the fields of Login.
type LoginInput struct {
	User     string `json:"user" doc:"name of the user"`
	Password string `json:"password" doc:"password of the user"`
	Device   string `json:"device,omitempty"`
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
func (s *Service) Login(ctx context.Context, addr netip.Addr, in LoginInput) (Token, error) {
	if in.Device != "" {
		return s.loginRenewable(ctx, addr, in)
	}
	token, expires, _, err := s.cfg.Auth.LoginOn(ctx, in.User, in.Password, "", addr)
	if err != nil {
		return Token{}, rpc.ProblemFrom(err)
	}
	return Token{Token: token, ExpiresAt: expires.UnixMilli()}, nil
}

// GuestToken issues a token with which a guest keeps the same name. The broker stores nothing about it.
func (s *Service) GuestToken(ctx context.Context, in GuestInput) (GuestToken, error) {
	token, user, expires, err := s.cfg.Auth.GuestToken(ctx, in.Name, 0)
	if err != nil {
		return GuestToken{}, rpc.ProblemFrom(err)
	}
	return GuestToken{Token: Token{Token: token, ExpiresAt: expires.UnixMilli()}, User: user}, nil
}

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
func (s *Service) Logout(ctx context.Context, id auth.Identity, in LogoutInput) (LoggedOut, error) {
	if err := guest.RefuseLogout(id); err != nil {
		return LoggedOut{}, err
	}
	in.User = cmp.Or(in.User, id.User)
	switch {
	case in.User == id.User && id.Service:
		return LoggedOut{}, problem.New(problem.Unsupported, "A service key cannot log out; remove it from auth.service_keys_file, or name a user.")
	case id.Expired(clock.Now()) && (in.All || in.User != id.User):
		return LoggedOut{}, errExpiredLogout()
	case in.User != id.User && !id.Admin:
		return LoggedOut{}, problem.New(problem.Forbidden, "Only admins may log out other users.")
	case in.All && access.IsMailedLogin(id):
		return LoggedOut{}, problem.New(problem.Forbidden, "The link in a mail cannot end other logins; leave out all.")
	case id.Visitor && in.Device != "": // each name would add a record
		return LoggedOut{}, access.RefuseVisitor(id, "log out other devices")
	case !topic.ValidUser(in.User):
		return LoggedOut{}, calls.BadUser(in.User)
	case in.All && in.Device != "", in.User != id.User && !in.All && in.Device == "":
		return LoggedOut{}, problem.New(problem.BadPayload, "Give a device, or all.")
	case !topic.ValidClientID(in.Device):
		return LoggedOut{}, problem.New(problem.BadPayload, "device must be UTF-8 of at most %d bytes.", topic.MaxClientID)
	}
	if err := s.calls.ProtectConfigured(id, id.Namespace, in.User); err != nil {
		return LoggedOut{}, err
	}
	cmd := &command.Logout{Key: storage.UserKey{NS: id.Namespace, User: in.User}, All: in.All, Device: in.Device}
	switch {
	case in.All:
	case in.Device != "":
		if err := s.checkExpiredLogout(id, in.Device); err != nil {
			return LoggedOut{}, err
		}
		all, _, err := s.devicesOf(ctx, id.Namespace, in.User, false)
		if err != nil {
			return LoggedOut{}, s.calls.StoreError(err)
		}
		cmd.Keep, cmd.Logins = s.cfg.Auth.TokenLife().Milliseconds(), s.loginsOfDevice(id, all, in.Device)
	case id.Visitor:
		cmd.Device, cmd.Keep = id.TokenDevice, auth.VisitorTTL.Milliseconds()
	case id.TokenDevice != "":
		cmd.Device, cmd.Keep = id.TokenDevice, s.cfg.Auth.TokenLife().Milliseconds()
	case id.TokenID == "":
		return LoggedOut{}, problem.New(problem.BadPayload, "This login has no token to revoke; give a device, or all.")
	default:
		cmd.Token, cmd.Keep = id.TokenID, (clock.Until(id.Expires) + time.Minute).Milliseconds()
	}
	if _, err := s.calls.Write(ctx, cmd); err != nil {
		return LoggedOut{}, err
	}
	return LoggedOut{User: in.User, Device: cmd.Device, All: in.All}, nil
}

// checkExpiredLogout limits the devices that an expired token can log out: its own or, if it names none, one with a
// push token that no newer token of an issuer has set. Somebody who finds an old token must not log out the others.
func (s *Service) checkExpiredLogout(id auth.Identity, device string) error {
	if !id.Expired(clock.Now()) || id.TokenDevice == device {
		return nil
	}
	pushes, err := s.cfg.Store.PushDevices(id.Namespace, id.User)
	if err != nil {
		return s.calls.StoreError(err)
	}
	own := auth.LoginOf(id)
	isOwn := func(p storage.Push) bool {
		l := cmp.Or(p.Login, &own)
		return l.ID == own.ID || (own.External && l.External && l.Issued <= own.Issued)
	}
	for _, d := range pushes {
		if d.Device == device && id.TokenDevice == "" && slices.ContainsFunc(d.Tokens, isOwn) {
			return nil
		}
	}
	return errExpiredLogout()
}

func errExpiredLogout() error {
	return problem.New(problem.TokenExpired,
		"The token has expired, so it can only log out its own device; get a new one.")
}

// RegisterTokenInput are the fields of RegisterToken.
type RegisterTokenInput struct {
	User string `json:"user,omitempty" doc:"the only valid user name; any name by default"`
	TTL  int64  `json:"ttl,omitempty" doc:"seconds until the token expires, one week by default"`
}

// RegisterToken returns a token with which users can register in the admin's namespace. Without a user name the token
// works for any name, and more than once, until it expires.
func (s *Service) RegisterToken(ctx context.Context, id auth.Identity, in RegisterTokenInput) (Token, error) {
	if !id.Admin {
		return Token{}, problem.New(problem.Forbidden, "Only admins and service keys with the scope users may create registration tokens.")
	}
	if err := s.calls.ProtectConfigured(id, id.Namespace, in.User); err != nil {
		return Token{}, err
	}
	if err := s.cfg.Auth.MaySetPassword(id, id.Namespace, in.User); err != nil {
		return Token{}, rpc.ProblemFrom(err)
	}
	ttl, err := invitationTTL(in.TTL)
	if err != nil {
		return Token{}, err
	}
	if in.User != "" && s.cfg.Barrier != nil {
		// The token names the account, which another node may just have created. Without a quorum this node's store decides.
		_ = s.cfg.Barrier(ctx)
	}
	token, expires, err := s.cfg.Auth.RegisterToken(id, in.User, ttl)
	if err != nil {
		return Token{}, rpc.ProblemFrom(err)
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
