package auth

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/topic"
)

const (
	claimSubject = "sub"

	maxSubject    = 255   // bytes; OpenID Connect Core 1.0, section 2
	derivedPrefix = "id=" // begins the user ids that are hashes of a claim
)

// appClaims are the claims in which issuers name the app that a token was made for.
var appClaims = []string{"aud", "azp", "appid", "client_id"}

// identifyExternal returns the identity of a token that a key of auth.jwt has signed.
func (c *Chain) identifyExternal(t *token) (Identity, *Refusal) {
	want, p := &c.cfg.JWT, t.claims()
	if refusal := c.checkIssuer(t); refusal != nil {
		return Identity{}, refusal
	}
	id := Identity{Method: MethodJWT}
	var err error
	if id.Namespace, id.User, err = c.userOf(p); err != nil {
		return Identity{}, unauthenticated("the token's subject (claim " + want.UserClaim + ") is not a valid user name: " + err.Error())
	}
	for _, claim := range want.NameClaims {
		if name := p.find(claim); name != nil && id.Name == "" {
			s, ok := name.(string)
			if !ok {
				return Identity{}, unauthenticated("the token's claim " + claim + " is not a string")
			}
			id.Name = displayName(s)
		}
	}
	var ok bool
	if id.Level, ok = p.level(); !ok {
		return Identity{}, unauthenticated("the token's claim level is not an integer")
	}
	if id.Admin, id.Auditor, ok = p.roles(want.RolesClaim); !ok {
		return Identity{}, unauthenticated("the token's claim " + want.RolesClaim + " is not a list of strings")
	}
	if guest := p["guest"]; guest != nil && guest != false {
		return Identity{}, unauthenticated("only the broker itself issues tokens for guests (POST /auth/guest)")
	}
	id.Issued, _ = p.seconds("iat") // checkTimes refuses an invalid iat
	var refusal *Refusal
	if id.Expires, refusal = p.checkTimes(clock.Now(), false); refusal != nil {
		return Identity{}, refusal
	}
	if p.isAnonymous() && !want.AnonymousUsers {
		return c.anonymousGuest(id)
	}
	picture, _ := p.find(want.PictureClaim).(string)
	id.Claims = newClaims(id.Name, picture, id.Issued, id.Expires)
	return c.withSSOAccount(id, p)
}

// checkIssuer refuses a token that its issuer has made for another app, or for a user whom single sign-on refuses.
func (c *Chain) checkIssuer(t *token) *Refusal {
	want, p, needsApp := &c.cfg.JWT, t.claims(), !c.isOfOwnBackend(t)
	if want.Issuer != "" && p.text("iss") != want.Issuer {
		return unauthenticated("the token's issuer (claim iss) is not the one configured here").
			withHint("auth.jwt.issuer is %q, and the token has %s", want.Issuer, p.show("iss"))
	}
	if needsApp && want.Audience != "" && !p.hasAudience(want.Audience) {
		return unauthenticated("the token is not meant for this service (claim aud)").
			withHint("auth.jwt.audience is %q, and the token has %s", want.Audience, p.show("aud"))
	}
	for name, values := range want.RequiredClaims {
		applies := needsApp || !slices.Contains(appClaims, name)
		if applies && !slices.ContainsFunc(values, func(value string) bool { return p.has(name, value) }) {
			return unauthenticated("the token's claim "+name+" does not have a required value").
				withHint("auth.jwt.required_claims allows %q, and the token has %s", values, p.show(name))
		}
	}
	if !c.isOfSSOIssuer(p) {
		return nil
	}
	if rule := c.cfg.SSORequired.Refusing(ProviderClaims(p)); rule != "" {
		name, _, _ := strings.Cut(rule, "=")
		return unauthenticated("the token's claim "+name+" does not have a value of auth.oidc.required_claims").
			withHint("the rule is %s, and the token has %s", rule, p.show(name))
	}
	return nil
}

// isOfOwnBackend reports whether createToken may have made a token, on a node that also has the public keys of an
// outside issuer. The audience is meant for that issuer, and createToken names neither an issuer nor an app.
func (c *Chain) isOfOwnBackend(t *token) bool {
	hasPublicKeys, p := c.cfg.JWT.JWKSURL != "" || c.cfg.JWT.PublicKeyFile != "", t.claims()
	return hasPublicKeys && t.alg == "HS256" && p["iss"] == nil &&
		!slices.ContainsFunc(appClaims, func(name string) bool { return p[name] != nil })
}

// isAnonymous reports whether the claims are those that Supabase or Firebase gives to anybody who opens the app.
func (c claims) isAnonymous() bool {
	return c.has("is_anonymous", "true") || c.has("firebase.sign_in_provider", "anonymous")
}

// anonymousGuest turns the identity of an anonymous token into a guest, whose name is the same for all its tokens.
func (c *Chain) anonymousGuest(id Identity) (Identity, *Refusal) {
	if !c.mayHaveGuests() || id.Namespace != c.cfg.DefaultNamespace {
		return Identity{}, unauthenticated("the token is from an anonymous login, and guests are not admitted here; " +
			"log in with an account (auth.jwt.refuse_anonymous)")
	}
	sum := sha256.Sum256([]byte(id.User))
	name := guestPrefix + hex.EncodeToString(sum[:10])
	return Identity{Namespace: id.Namespace, User: name, Guest: true, Method: MethodGuestToken, Expires: id.Expires}, nil
}

// userOf returns the user whom a token names.
func (c *Chain) userOf(p claims) (namespace, user string, err error) {
	claim := c.cfg.JWT.UserClaim
	user, _ = p.find(claim).(string)
	if number, ok := p.find(claim).(json.Number); ok && claim != claimSubject {
		user = number.String()
	}
	return c.userOfClaim(c.cfg.DefaultNamespace, user)
}

// UserID returns the id that a user of a namespace gets from a token whose auth.jwt.user_claim has the given value.
func (c *Chain) UserID(namespace, value string) (string, error) {
	named, user, err := c.userOfClaim(namespace, value)
	if err == nil && named != namespace {
		return "", fmt.Errorf("it names the namespace %s, not %s", named, namespace)
	}
	return user, err
}

// userOfClaim returns the user for a value of the user claim. Only sub can name another namespace than the given one,
// since users can often choose other claims.
func (c *Chain) userOfClaim(namespace, user string) (string, string, error) {
	claim := c.cfg.JWT.UserClaim
	if claim == claimSubject && !strings.Contains(user, "://") {
		if first, rest, found := strings.Cut(user, "/"); found {
			namespace, user = first, rest
		}
		if !ValidNamespace(namespace) || strings.Contains(user, "/") {
			return "", "", errors.New("it must be a user, a URL or namespace/user")
		}
	}
	switch {
	case user == "" || len(user) > maxSubject || strings.ContainsFunc(user, unicode.IsControl):
		return "", "", fmt.Errorf("it must be one line of 1-%d bytes", maxSubject)
	case user == TokenUser || topic.IsGuest(user) || topic.IsService(user):
		return "", "", errors.New("it is a reserved name")
	case ValidUser(user) && (claim == claimSubject || !strings.HasPrefix(user, derivedPrefix)):
		return namespace, user, nil
	}
	sum := sha256.Sum256([]byte(user))
	return namespace, derivedPrefix + hex.EncodeToString(sum[:16]), nil
}

// find returns a claim, or nil. Dots lead into objects, unless they belong to a name, as in the URLs of Auth0.
func (c claims) find(path string) any {
	if v, ok := c[path]; ok && path != "" {
		return v
	}
	for i := range len(path) {
		if inner, ok := c[path[:i]].(map[string]any); ok && path[i] == '.' {
			return claims(inner).find(path[i+1:])
		}
	}
	return nil
}

// list returns the members of a claim that is a list. Zitadel sends roles as the keys of an object, so an object counts
// as the list of its keys whose value is true or an object.
func (c claims) list(path string) (members []any, isList bool) {
	switch v := c.find(path).(type) {
	case []any:
		return v, true
	case map[string]any:
		for key, value := range v {
			if _, isObject := value.(map[string]any); isObject || value == true {
				members = append(members, key)
			}
		}
		return members, true
	}
	return nil, false
}

// has reports whether a claim is the text, number or boolean want, or is a list that contains it.
func (c claims) has(path, want string) bool {
	values, isList := c.list(path)
	if !isList {
		values = []any{c.find(path)}
	}
	return slices.ContainsFunc(values, func(v any) bool {
		switch v.(type) {
		case string, json.Number, bool:
			return fmt.Sprint(v) == want
		}
		return false
	})
}

// show returns a claim as JSON for a hint, or "none".
func (c claims) show(path string) string {
	var b []byte
	if v := c.find(path); v != nil {
		b, _ = json.Marshal(v) // it was decoded from JSON
	}
	return cmp.Or(string(b), "none")
}
