package auth

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Values of Config.Guest.
const (
	GuestOff   = "off"
	GuestRead  = "read"
	GuestPlain = "plain" // like GuestRead, and guests use plain topics
)

// NoRoles is the value of JWTConfig.RolesClaim with which no token makes an admin or auditor.
const NoRoles = "none"

// JWTConfig has the keys that verify tokens of other issuers, and the claims that these tokens must have.
type JWTConfig struct {
	HMACSecretFile         string              // HS256; at least 32 bytes; one line break at the end is ignored
	HMACPreviousSecretFile string              // a second secret, during a rotation; it needs HMACSecretFile
	PublicKeyFile          string              // PEM, public keys or certificates: RSA (RS256), P-256 (ES256), Ed25519
	JWKSURL                string              // https, or http to a loopback address
	JWKSCAFile             string              // PEM, replaces the system's authorities for JWKSURL; "" = the system's
	JWKSCache              string              // file that stores the last valid key set; "" = none
	Issuer                 string              // required "iss"; "" = any
	Audience               string              // required "aud", alone or in a list; "" = any
	RequiredClaims         map[string][]string // by the name of a claim; one of the values must match
	AnonymousUsers         bool                // anonymous logins of Firebase and Supabase are users instead of guests

	// Names of claims.
	UserClaim    string   // default "sub"
	NameClaims   []string // the first one with a value counts; default "name"
	PictureClaim string   // default "picture"
	RolesClaim   string   // default "roles"; NoRoles = tokens grant no role

	Dial outbound.Dial // connects to JWKSURL; nil = the operating system's
}

func (c *JWTConfig) setDefaults() {
	c.UserClaim = cmp.Or(c.UserClaim, claimSubject)
	c.PictureClaim = cmp.Or(c.PictureClaim, "picture")
	c.RolesClaim = cmp.Or(c.RolesClaim, "roles")
	if len(c.NameClaims) == 0 {
		c.NameClaims = []string{"name"}
	}
}

func (c JWTConfig) keys() bool {
	return c.HMACSecretFile != "" || c.PublicKeyFile != "" || c.JWKSURL != ""
}

// Config configures New. With the zero value every login is refused.
type Config struct {
	Trust            bool        // every password is accepted for every user; "admin" is admin
	UsersFile        string      // users and passwords; "" = none
	Accounts         Accounts    // registered users; nil = none
	Log              command.Log // records logins in Accounts; nil = they are not recorded
	ServiceKeysFile  string      // "" = none
	Guest            string      // GuestOff (default), GuestRead or GuestPlain
	JWT              JWTConfig
	SSOIssuer        string       // auth.oidc.issuer; "" = no single sign-on
	SSORequired      Rules        // auth.oidc.required_claims, which also apply to that issuer's tokens
	SSOOnly          bool         // stored passwords are suspended where single sign-on serves
	PasswordUsers    []string     // logins that SSOOnly exempts
	DefaultNamespace string       // default "chat"
	Admins           []string     // logins that are admin of their namespace, except by a JWT of another issuer
	Auditors         []string     // logins that are auditor of their namespace, likewise
	Desks            access.Desks // namespaces that have visitors
	BackOff          bool         // slow down password guessing; off in --dev

	Uses Uses // nil = push tokens do not expire

	Placement func(ns string) storage.Placement // nil = all namespaces are served

	Tenants     Tenants // nil = no namespace has a limit, or is suspended
	OnlyCreated bool    // tokens of issuers and keys for all namespaces cannot begin a namespace; needs Tenants

	// AwaitCleared waits until this node's memory has nothing of a namespace's former owner. It returns false if that
	// takes too long. It may be nil.
	AwaitCleared func(ns string) bool

	// MayAwaitRestore reports whether a restore may bring back logins that this cluster does not know. It may be nil.
	MayAwaitRestore func() bool

	CatchUp func(context.Context) error // waits until this node has all acknowledged writes; nil = it always has
	Behind  func() error                // why this node does not follow the log, or nil; nil = it always does

	Hook         hooks.LoginHook // asked before Trust and the stored passwords; nil = none
	GuestHook    hooks.GuestHook // asked before Guest; nil = none
	Remote       hooks.LoginHook // asked after Hook, for users without a stored password; nil = none
	RemoteAdmins bool            // Remote may make admins

	HashConcurrency int           // concurrent password hashes; default half of the processors, at least 1
	WeakHashes      bool          // new hashes have the lowest cost; only for tests
	CacheTTL        time.Duration // how long a verified password is cached; default 5 min, negative = not at all
	LoginTTL        time.Duration // lifetime of tokens issued by Login; default 12 h
	RenewalTTL      time.Duration // how long a renewal secret is valid after its last use; default 30 days
	GuestTTL        time.Duration // lifetime of tokens issued by GuestToken without a ttl; default 30 days

	Logger *slog.Logger // default: nothing is logged
}

// Reloadable has the values of Config that can change while the Chain is in use.
type Reloadable struct {
	Admins, Auditors       []string
	HMACPreviousSecretFile string
}

// withDefaults sets the defaults and refuses contradictory settings.
func (c Config) withDefaults() (Config, error) {
	c.Guest = cmp.Or(c.Guest, GuestOff)
	c.DefaultNamespace = cmp.Or(c.DefaultNamespace, defaultNamespace)
	c.HashConcurrency = cmp.Or(c.HashConcurrency, max(1, runtime.GOMAXPROCS(0)/2))
	c.CacheTTL = cmp.Or(c.CacheTTL, 5*time.Minute)
	c.LoginTTL = cmp.Or(c.LoginTTL, 12*time.Hour)
	c.RenewalTTL = cmp.Or(c.RenewalTTL, 30*24*time.Hour)
	c.GuestTTL = cmp.Or(c.GuestTTL, 30*24*time.Hour)
	c.JWT.setDefaults()
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	switch {
	case c.Guest != GuestOff && c.Guest != GuestRead && c.Guest != GuestPlain:
		return c, fmt.Errorf("%w: auth.guest is %q; it may be off, read or plain", ErrBadConfig, c.Guest)
	case !ValidNamespace(c.DefaultNamespace):
		return c, fmt.Errorf("%w: the default namespace %q is not 1-%d of A-Z a-z 0-9 . _ : -",
			ErrBadConfig, c.DefaultNamespace, maxNamespace)
	case c.HashConcurrency < 1:
		return c, fmt.Errorf("%w: the number of concurrent password hashes must be at least 1", ErrBadConfig)
	case c.LoginTTL < time.Second || c.RenewalTTL < time.Second || c.GuestTTL < time.Second:
		return c, fmt.Errorf("%w: tokens must be valid for at least one second", ErrBadConfig)
	case !c.JWT.keys() && (c.JWT.Issuer != "" || c.JWT.Audience != ""):
		return c, fmt.Errorf("%w: auth.jwt.issuer and audience have no effect without a key; set one of "+
			"auth.jwt.hmac_secret_file, public_key_file and jwks_url", ErrBadConfig)
	}
	return c, nil
}

// loginSet returns the logins of a list as a set of "ns/user".
func loginSet(key string, logins []string, def string) (map[string]bool, error) {
	set := make(map[string]bool, len(logins))
	for _, login := range logins {
		ns, user, err := SplitLogin(login, def)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %q: %w", ErrBadConfig, key, login, err)
		}
		set[ns+"/"+user] = true
	}
	return set, nil
}
