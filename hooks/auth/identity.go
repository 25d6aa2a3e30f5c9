package auth

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/protocol/topic"
)

// Values of Identity.Method: how an identity was established.
const (
	MethodTrust      = "trust"              // auth.trust: the password was not checked
	MethodPassword   = "password"           // a password of the users file or of a registered user
	MethodHook       = "hook"               // Config.Hook accepted the password, now or when the token was issued
	MethodJWT        = "jwt"                // a token signed by a key of auth.jwt
	MethodOIDC       = "oidc"               // a token that the broker issued after a single sign-on
	MethodLogin      = "login"              // a token that the broker issued for a password (POST /auth/login)
	MethodGuest      = identity.MethodGuest // no user name; the name lasts as long as the connection
	MethodService    = "service_key"        // a key of auth.service_keys_file
	MethodGuestToken = "guest_token"        // a token of POST /auth/guest, or an issuer's anonymous token
	MethodVisitor    = "visitor"            // a token that the broker issued for an anonymous visitor of a support desk
	MethodIdentified = "identified_visitor" // the same for a visitor whom the site has identified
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

// Identity describes an authenticated connection or request.
type Identity = identity.Identity

// Credentials are the fields of a CONNECT for authentication. Password is neither changed nor kept after the call.
type Credentials struct {
	HasUsername bool
	Username    string
	HasPassword bool
	Password    []byte
	ClientID    string
	Addr        netip.Addr // client address, for the back-off; the zero value counts as an address of its own
}

func (cr *Credentials) login() hooks.Login {
	return hooks.Login{User: cr.Username, Password: string(cr.Password), ClientID: cr.ClientID, Addr: cr.Addr}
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
