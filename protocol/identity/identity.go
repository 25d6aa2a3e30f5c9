// Package identity describes the sender of a packet or request. Package auth establishes an identity, and package
// hooks decides what it may do. Both import this package, so that auth can import hooks.
package identity

import (
	"log/slog"
	"time"
)

// MethodGuest is the Method of a guest without a token. Its name lasts as long as the connection.
const MethodGuest = "guest"

// Identity describes an authenticated connection or request. Copies are independent, except for Level, which must not
// be changed.
type Identity struct {
	Namespace   string    // default "chat"; other logins are "ns/user"
	User        string    // "alice", or "guest~x" for a guest
	Spelling    string    // the name in the users file, if User is its escaped form
	Name        string    // display name, "" = none
	Customer    string    // the id that the site has signed for a visitor, "" = none
	Level       *int64    // the token's claim "level", nil = none
	Guest       bool      // may only read, unless a room allows more; nothing is stored for guests
	Visitor     bool      // of a support desk; may only read and write one conversation
	Admin       bool      // admin of the namespace
	Auditor     bool      // may read everything in the namespace; these reads are audited
	Service     bool      // a service key
	OfAll       bool      // the service key serves all namespaces
	AdminByHook bool      // a login hook made the user an admin, whatever auth.admins says
	TokenSecret uint16    // number of the cluster's secret that verified the token, 0 = none
	Expires     time.Time // zero = never
	Method      string    // one of the Method constants of package auth

	Scopes      Scope     // of a service key, or of the key that acts for this user
	By          string    // service key that acts for this user, "" = none
	Key         string    // SHA-256 of that key in hex
	Device      string    // client id of the connection, "" = HTTP
	RequestID   string    // X-Request-Id of an HTTP request, for its audit lines; "" = none
	TokenDevice string    // device for which the token was issued, "" = none
	TokenID     string    // token with which the user logged in, "" = a password
	Issued      time.Time // issue time of a token of another issuer
	LoginID     string    // the same for all tokens that follow from one check of a password
	Password    string    // fingerprint of the user's hash in the users file at the login, "" = none
	Signer      string    // fingerprint of the key of auth.jwt that verified the token, "" = none
	IsByKeyFile bool      // that key is in a file, and not in the issuer's key set
	Logouts     uint64    // number of the user's logouts when the identity was established
	Source      Source

	IsOperatorCall bool      // the request is for a call that the operator can make in a suspended namespace
	Home           *Identity // the login of an admin who acts as a key in another namespace; nil = none

	Claims *Claims // of the login; package auth removes them when it has recorded them
}

// Source names the namespace and the account from which an identity has its rights, by their creations.
type Source struct {
	Namespace uint64 // 0 = the first one with its name
	Account   uint64 // 0 = the user has no account with a password
	IsOldForm bool   // the token or link was issued below level 5, and names neither
}

// Claims are the name and the picture that a token of another issuer, or a login hook, gives a user.
type Claims struct {
	Name    string
	Picture string
	Issued  int64 // seconds since the epoch
	Expires int64 // orders tokens without Issued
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
