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

	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/clock"
)

const (
	claimSubject = "sub"

	maxSubject    = 255   // bytes; OpenID Connect Core 1.0, section 2
	derivedPrefix = "id=" // begins the user ids that are hashes of a claim
)

// appClaims are the claims in which issuers name the app that a token was made for.
var appClaims = []string{"aud", "azp", "appid", "client_id"}

// identifyExternal returns the identity of a token that a key of auth.jwt has signed.
func (c *Chain) identifyExternal(p claims) (Identity, *Refusal) {
	want := &c.cfg.JWT
	if refusal := c.checkIssuer(p); refusal != nil {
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
	if refusal := c.checkGuest(p); refusal != nil {
		return Identity{}, refusal
	}
	id.Issued, _ = p.seconds("iat") // checkTimes refuses an invalid iat
	var refusal *Refusal
	if id.Expires, refusal = p.checkTimes(clock.Now(), false); refusal != nil {
		return Identity{}, refusal
	}
	picture, _ := p.find(want.PictureClaim).(string)
	id.Claims = newClaims(id.Name, picture, id.Issued, id.Expires)
	return c.withSSOAccount(id, p)
}

// checkIssuer refuses a token that its issuer has made for another app.
func (c *Chain) checkIssuer(p claims) *Refusal {
	want, issuer := &c.cfg.JWT, p.text("iss")
	if want.Issuer != "" && issuer != want.Issuer {
		return unauthenticated("the token's issuer (claim iss) is not the one configured here").
			withHint("auth.jwt.issuer is %q, and the token has %s", want.Issuer, p.show("iss"))
	}
	if want.Audience != "" && !p.hasAudience(want.Audience) {
		return unauthenticated("the token is not meant for this service (claim aud)").
			withHint("auth.jwt.audience is %q, and the token has %s", want.Audience, p.show("aud"))
	}
	for name, values := range want.RequiredClaims {
		if !slices.ContainsFunc(values, func(value string) bool { return p.has(name, value) }) {
			return unauthenticated("the token's claim "+name+" does not have a required value").
				withHint("auth.jwt.required_claims allows %q, and the token has %s", values, p.show(name))
		}
	}
	namesApp := want.Audience != "" || slices.ContainsFunc(appClaims, func(name string) bool { return want.RequiredClaims[name] != nil })
	if isShared, namesCustomer := sharesKeys(issuer); isShared && !namesApp && (!namesCustomer || want.Issuer == "") {
		const why = "the token's issuer signs for all its customers with the same keys; set auth.jwt.audience to the id of your app"
		c.warnOfSharedKeys.Do(func() { c.log.Warn("a token is refused: "+why, "issuer", issuer) })
		return unauthenticated(why)
	}
	return nil
}

// sharesKeys reports whether an issuer signs the tokens of all its customers with the same keys. namesCustomer is true
// if each customer has an own value of iss.
func sharesKeys(issuer string) (isShared, namesCustomer bool) {
	const personalAccounts = "9188040d-6c67-4c5b-b112-36a304b66dad" // Microsoft's tenant for all private users
	host, path, _ := strings.Cut(strings.TrimPrefix(issuer, "https://"), "/")
	switch host {
	case "securetoken.google.com", "session.firebase.google.com":
		return true, true
	case "login.microsoftonline.com", "sts.windows.net":
		return true, !strings.HasPrefix(path, personalAccounts)
	case "accounts.google.com", "appleid.apple.com", "www.facebook.com", "kauth.kakao.com", "access.line.me":
		return true, false
	}
	return strings.HasSuffix(host, ".ciamlogin.com"), true
}

// checkGuest refuses a token that is meant for a guest, so that it does not count as a user's.
func (c *Chain) checkGuest(p claims) *Refusal {
	if guest := p["guest"]; guest != nil && guest != false {
		return unauthenticated("only the broker itself issues tokens for guests (POST /auth/guest)")
	}
	if !p.has("is_anonymous", "true") && !p.has("firebase.sign_in_provider", "anonymous") { // Supabase and Firebase
		return nil
	}
	if c.cfg.JWT.RefuseAnonymous {
		return unauthenticated("the token is from an anonymous login; log in with an account (auth.jwt.refuse_anonymous)")
	}
	c.warnOfAnonymous.Do(func() {
		c.log.Warn("the issuer's anonymous visitors log in as users, so anybody can write; set auth.jwt.refuse_anonymous to refuse them")
	})
	return nil
}

// userOf returns the user whom a token names. Only sub can name a namespace, since users can often choose other claims.
func (c *Chain) userOf(p claims) (namespace, user string, err error) {
	claim, namespace := c.cfg.JWT.UserClaim, c.cfg.DefaultNamespace
	user, _ = p.find(claim).(string)
	if number, ok := p.find(claim).(json.Number); ok && claim != claimSubject {
		user = number.String()
	}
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

// has reports whether a claim is the text, number or boolean want, or is a list that contains it.
func (c claims) has(path, want string) bool {
	values, isList := c.find(path).([]any)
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
