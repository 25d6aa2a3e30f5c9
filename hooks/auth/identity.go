package auth

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks/topic"
)

// Values of Identity.Method: how an identity was established.
const (
	MethodTrust      = "trust"       // auth.trust: the password was not checked
	MethodPassword   = "password"    // a password of the users file or of a registered user
	MethodJWT        = "jwt"         // a token signed by a key of auth.jwt
	MethodLogin      = "login"       // a token that the broker issued for a password (POST /auth/login)
	MethodGuest      = "guest"       // no user name; the name lasts as long as the connection
	MethodService    = "service_key" // a key of auth.service_keys_file
	MethodGuestToken = "guest_token" // a token that the broker issued for a guest (POST /auth/guest)
)

const (
	// TokenUser is the user name for a login whose password is a token; the token then determines the user.
	TokenUser = "-"

	guestPrefix      = "guest~"
	defaultNamespace = topic.DefaultNamespace
	maxUser          = topic.MaxUser
	maxNamespace     = topic.MaxNamespace // a user must be able to name a topic of the namespace
	maxDisplayName   = 64                 // characters
)

// Identity describes an authenticated connection or request. Copies are independent, except for Level, which must not
// be changed.
type Identity struct {
	Namespace string    // default "chat"; other logins are "ns/user"
	User      string    // "alice", or "guest~x" for a guest
	Name      string    // display name, "" = none
	Level     *int64    // the token's claim "level", nil = none
	Guest     bool      // may only read, unless a room allows more; nothing is stored for guests
	Admin     bool      // admin of the namespace
	Auditor   bool      // may read everything in the namespace; these reads are audited
	Service   bool      // a service key
	Expires   time.Time // zero = never
	Method    string    // one of the Method constants

	Scopes      Scope     // of a service key, or of the key that acts for this user
	By          string    // service key that acts for this user, "" = none
	Key         string    // SHA-256 of that key in hex
	Device      string    // client id of the connection, "" = HTTP
	TokenDevice string    // device for which the token was issued, "" = none
	TokenID     string    // token with which the user logged in, "" = a password
	Issued      time.Time // issue time of a token of another issuer
	Logouts     uint64    // number of the user's logouts when the identity was established
}

// Login returns the identity as "ns/user".
func (id Identity) Login() string { return id.Namespace + "/" + id.User }

// Expired reports whether the identity has an expiry at or before now.
func (id Identity) Expired(now time.Time) bool {
	return !id.Expires.IsZero() && !now.Before(id.Expires)
}

// LogValue returns the login and the method.
func (id Identity) LogValue() slog.Value {
	return slog.GroupValue(slog.String("user", id.Login()), slog.String("method", id.Method))
}

// Credentials are the fields of a CONNECT for authentication. Password is neither changed nor kept after the call.
type Credentials struct {
	HasUsername bool
	Username    string
	HasPassword bool
	Password    []byte
	ClientID    string
	Addr        netip.Addr // client address, for the back-off; the zero value counts as an address of its own
}

// SplitLogin splits a login, "user" or "ns/user", into namespace and user. Without a namespace it returns def. The
// error names the rule that the login breaks. Names reserved for the broker (with "~") and TokenUser are invalid.
func SplitLogin(login, def string) (namespace, user string, err error) {
	namespace, user, found := strings.Cut(login, "/")
	if !found {
		namespace, user = def, login
	}
	switch {
	case !ValidNamespace(namespace):
		return "", "", fmt.Errorf("%w: a namespace must be 1-%d of A-Z a-z 0-9 . _ : -", ErrBadName, maxNamespace)
	case strings.Contains(user, "~"):
		return "", "", fmt.Errorf("%w: names with ~ belong to the broker", ErrBadName)
	case !ValidUser(user) || user == TokenUser:
		return "", "", fmt.Errorf("%w: a user name must be 1-%d of A-Z a-z 0-9 . _ : @ | = -, and not %q alone",
			ErrBadName, maxUser, TokenUser)
	}
	return namespace, user, nil
}

// ValidUser reports whether s is a valid user name.
func ValidUser(s string) bool {
	return topic.ValidUser(s)
}

// ValidNamespace reports whether s is a valid namespace.
func ValidNamespace(s string) bool {
	return topic.ValidNamespace(s)
}

// validGuest reports whether s has the form of a name from newGuestName.
func validGuest(s string) bool {
	x, ok := strings.CutPrefix(s, guestPrefix)
	return ok && ValidUser(x) && len(s) <= maxUser
}
