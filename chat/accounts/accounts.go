// Package accounts has the calls about a user's account: profiles, passwords, tokens, devices with their keys, and
// private settings. Package auth checks the passwords and signs the tokens.
package accounts

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Tokens issues tokens and checks passwords; *auth.Chain implements it.
type Tokens interface {
	LoginOn(
		ctx context.Context, user, password, device string, addr netip.Addr,
	) (string, time.Time, auth.Identity, error)
	LoginRenewable(
		ctx context.Context, user, password, device string, addr netip.Addr,
	) (string, time.Time, auth.Renewal, error)
	Renew(
		ctx context.Context, secret string, addr netip.Addr, use func(auth.Renewal) (auth.Renewed, error),
	) (string, time.Time, error)
	GuestToken(ctx context.Context, name string, ttl time.Duration) (token, user string, expires time.Time, err error)
	HashPassword(ctx context.Context, password string) (string, error)
	MaySetPassword(by auth.Identity, ns, user string) error
	CheckPassword(ctx context.Context, id auth.Identity, password string, addr netip.Addr) (hash string, err error)
	LinkMakerOf(id auth.Identity) (*command.LinkMaker, error)
	RecheckLinkMaker(ns string, link *storage.PasswordLink) (auth.Identity, error)
	Imitates(ns, user string) bool
	IsLockedOut(ns, user string) bool
	SuspendsPassword(ns, user string) bool
	TokenLife() time.Duration
	RegisterToken(by auth.Identity, user string, ttl time.Duration) (token string, expires time.Time, err error)
	VerifyRegister(ctx context.Context, token string) (ns, user string, err error)
	SetsFirstPassword(ctx context.Context, token string, u *storage.User) bool
}

// Config has the parts that a Service needs. Calls, Store and Auth are required.
type Config struct {
	Calls *calls.Calls
	Store *storage.Store
	Auth  Tokens

	// Only password links need these two.
	Barrier   func(context.Context) error // waits until this node has all acknowledged writes
	LoginPage func(ns string) string      // the URL at which the users of a namespace log in

	Push      PushChecks    // nil = push tokens and madang.push are not checked
	Node      string        // shown by whoami; "" = not shown
	Register  string        // who may register: RegisterOpen, RegisterToken, RegisterClosed (the default)
	Registers *quota.Quotas // limits for registrations per address; nil = no limits

	MinPasswordLength int // characters of a new password
}

// Service implements the calls about accounts. It is safe for concurrent use.
type Service struct {
	cfg       Config
	calls     *calls.Calls
	shared    *calls.Config
	log       *slog.Logger
	keyClaims *quota.Quotas
}

// New returns a service. There is nothing to close.
func New(cfg Config) *Service {
	cfg.Register = cmp.Or(cfg.Register, RegisterClosed)
	return &Service{
		cfg: cfg, calls: cfg.Calls, shared: cfg.Calls.Config(), log: cfg.Calls.Logger(),
		keyClaims: quota.New(quota.Limits{Messages: claimsPerHour, Period: time.Hour}),
	}
}
