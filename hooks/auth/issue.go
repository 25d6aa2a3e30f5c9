package auth

import (
	"crypto/rand"
	"encoding/base32"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Claims of the tokens that the broker issues. The key id alone selects the key that verifies a token;
// issuer and audience are checked in addition.
const (
	brokerIssuer = "madang"

	useLogin   = "login"
	useGuest   = "guest"
	useVisitor = "visitor" // releases without support desks refuse it

	useRegister = "register" // allows its bearer to register, and nothing else
)

// TokenClaims are the claims of a token by IssueToken, beside its user. The zero value adds none.
type TokenClaims struct {
	Name     string
	Level    *int64
	Roles    []string // of "admin" and "auditor"
	Register bool     // for registering as the user, or with "*" or "ns/*" under any name; not valid for a login

	For JWTConfig // of the nodes; the token gets the claims that they require, under their names
}

// IssueToken returns a token for user ("alice" or "ns/alice") that is valid for ttl. It is signed with the secret of
// auth.jwt.hmac_secret_file (see ReadSecretFile). Every broker with that secret accepts it.
func IssueToken(secret []byte, user string, claims TokenClaims, ttl time.Duration) (string, error) {
	if err := checkSecret(secret); err != nil {
		return "", err
	}
	named := user
	if ns, everybody := strings.CutSuffix(user, anyUser); everybody && claims.Register && (ns == "" || strings.HasSuffix(ns, "/")) {
		named = ns + "user"
	}
	if _, _, err := SplitLogin(named, defaultNamespace); err != nil {
		return "", err
	}
	if ttl < time.Second {
		return "", fmt.Errorf("%w: a token must be valid for at least one second", ErrBadConfig)
	}
	now := clock.Now()
	want := &claims.For
	want.setDefaults()
	payload := map[string]any{}
	for name, values := range want.RequiredClaims {
		payload[name] = values[0]
	}
	payload[claimSubject], payload["iat"], payload["exp"] = user, now.Unix(), now.Add(ttl).Unix()
	switch {
	case claims.Register:
		payload["use"] = useRegister
	case want.UserClaim != claimSubject && strings.Contains(user, "/"):
		return "", fmt.Errorf("%w: auth.jwt.user_claim is %s, which cannot name a namespace", ErrBadName, want.UserClaim)
	default:
		payload[want.UserClaim] = user
	}
	if claims.Name != "" {
		if !ValidDisplayName(claims.Name) {
			return "", fmt.Errorf("%w: %s", ErrBadName, displayNameRule)
		}
		payload[want.NameClaims[0]] = claims.Name
	}
	if claims.Level != nil {
		payload["level"] = *claims.Level
	}
	for _, r := range claims.Roles {
		if r != "admin" && r != "auditor" {
			return "", fmt.Errorf("%w: the roles of a token are admin and auditor", ErrBadConfig)
		}
	}
	if len(claims.Roles) > 0 {
		if want.RolesClaim == NoRoles {
			return "", fmt.Errorf("%w: auth.jwt.roles_claim is none, so a token cannot have a role", ErrBadConfig)
		}
		payload[want.RolesClaim] = claims.Roles
	}
	if want.Issuer != "" {
		payload["iss"] = want.Issuer
	}
	if want.Audience != "" {
		payload["aud"] = want.Audience
	}
	return sign(secret, "", payload)
}

const displayNameRule = "a display name must be one line of 1-64 visible characters"

// issue returns a token signed by the broker. It returns a *Refusal while the cluster's secret is unknown.
func (b *brokerKeys) issue(id Identity, use, via string, ttl time.Duration) (string, time.Time, error) {
	return b.issueWith(nil, id, use, via, ttl)
}

// issueWith is issue with more claims.
func (b *brokerKeys) issueWith(
	more claims, id Identity, use, via string, ttl time.Duration,
) (string, time.Time, error) {
	key, refusal := b.current(id.Namespace)
	if refusal != nil {
		return "", time.Time{}, refusal
	}
	now := clock.Now()
	expires := time.Unix(now.Add(ttl).Unix(), 0)
	payload := map[string]any{
		"iss": brokerIssuer, "aud": brokerIssuer, "sub": id.Login(), "iat": now.Unix(), "exp": expires.Unix(),
		"use": use, "via": via,
	}
	maps.Copy(payload, more)
	payload["jti"] = newID()
	if id.LoginID != "" {
		payload["sid"] = id.LoginID
	}
	if id.Password != "" {
		payload["pw"] = id.Password
	}
	switch { // for other logins, the name is looked up
	case id.Claims != nil:
		payload["name"] = id.Claims.Name
	case id.Name != "" && use != useLogin:
		payload["name"] = id.Name
	}
	if id.Customer != "" {
		payload["cus"] = id.Customer
	}
	if id.AdminByHook {
		payload["adm"] = true
	}
	if id.TokenDevice != "" {
		payload["dev"] = id.TokenDevice
	}
	if id.Logouts > 0 {
		payload["lo"] = id.Logouts
	}
	signed, err := key.signToken(payload, id.Source)
	if err != nil {
		return "", time.Time{}, fmt.Errorf("sign token: %w", err)
	}
	return signed, expires, nil
}

func errNotReady() *Refusal {
	return &Refusal{
		Code: CodeNoQuorum, Title: "this node is not ready to check or issue tokens yet, try again", RetryAfter: time.Second,
	}
}

// newGuestName returns a random name of 80 bits, which is unique and cannot be guessed.
func newGuestName() string {
	var b [10]byte
	rand.Read(b[:]) // never fails
	return guestPrefix + strings.ToLower(base32.StdEncoding.EncodeToString(b[:]))
}
