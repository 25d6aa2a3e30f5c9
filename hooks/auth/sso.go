package auth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Package sso talks to the OpenID provider. This file maps its users to accounts, and issues and checks their tokens.

// claimUntil is in a refresh token: the expiry of a login that the provider cannot confirm.
const claimUntil = "until"

// entraHosts are those of Microsoft Entra's public and national clouds.
var entraHosts = []string{"login.microsoftonline.com", "login.microsoftonline.us", "login.partner.microsoftonline.cn"}

// ProviderClaims are the verified claims of an OpenID provider about a user. Numbers are of type json.Number.
type ProviderClaims map[string]any

// Find returns a claim, or nil. Dots lead into objects.
func (p ProviderClaims) Find(path string) any { return claims(p).find(path) }

// Text returns a claim, or "" if it is not a string.
func (p ProviderClaims) Text(path string) string {
	s, _ := p.Find(path).(string)
	return s
}

// Has reports whether a claim is the text, number or boolean want, or is a list that contains it.
func (p ProviderClaims) Has(path, want string) bool { return claims(p).has(path, want) }

// fullName joins the given and the family name. In Korean and Chinese characters the family name comes first.
func (p ProviderClaims) fullName() string {
	given, family := p.Text("given_name"), p.Text("family_name")
	if strings.ContainsFunc(given+family, func(r rune) bool { return !unicode.In(r, unicode.Hangul, unicode.Han) }) {
		return strings.TrimSpace(given + " " + family)
	}
	return family + given
}

// Subject returns what identifies the user at an issuer. Entra's sub differs between app registrations, and its oid
// does not.
func (p ProviderClaims) Subject(issuer string) string {
	if EntraTenant(issuer) != "" {
		return p.Text("tid") + "/" + cmp.Or(p.Text("oid"), p.Text(claimSubject))
	}
	return p.Text(claimSubject)
}

// EntraTenant returns the tenant in an issuer of Microsoft Entra, or "" for other issuers.
func EntraTenant(issuer string) string {
	host, path, _ := strings.Cut(strings.TrimPrefix(issuer, "https://"), "/")
	if !slices.Contains(entraHosts, host) {
		return ""
	}
	tenant, _, _ := strings.Cut(path, "/")
	return tenant
}

// CheckIssuerURL refuses an endpoint of an issuer whose responses could be read or forged on their way.
func CheckIssuerURL(endpoint string) error {
	u, err := url.Parse(endpoint)
	if err != nil {
		return err
	}
	return allowedJWKS(u)
}

// IsMultiTenant reports whether the users of all Entra tenants can log in at an issuer.
func IsMultiTenant(issuer string) bool {
	return slices.Contains([]string{"common", "organizations"}, strings.ToLower(EntraTenant(issuer)))
}

// isOfSSOIssuer reports whether the provider of auth.oidc has issued a token, whatever auth.jwt.issuer says. Google
// also names itself without a scheme, and Entra has another issuer for each tenant and version.
func (c *Chain) isOfSSOIssuer(p claims) bool {
	bare := func(issuer string) string { return strings.TrimSuffix(strings.TrimPrefix(issuer, "https://"), "/") }
	issuer, tenant := c.cfg.SSOIssuer, p.text(ClaimTenant)
	isOfTenant := tenant != "" && (IsMultiTenant(issuer) || strings.EqualFold(tenant, EntraTenant(issuer)))
	return issuer != "" && (isOfTenant || bare(p.text("iss")) == bare(issuer))
}

// sharesIssuer reports whether auth.jwt accepts tokens of the provider of auth.oidc.
func (c *Chain) sharesIssuer() bool {
	return c.cfg.SSOIssuer != "" && c.cfg.SSOIssuer == c.cfg.JWT.Issuer
}

// derivedUser returns the user id that belongs to a subject of the provider, and to nobody else. userOf hashes
// claims in the same way, but refuses control characters.
func (c *Chain) derivedUser(subject string) string {
	sum := sha256.Sum256([]byte(c.cfg.SSOIssuer + "\x00" + subject))
	return derivedPrefix + hex.EncodeToString(sum[:16])
}

// isBound reports whether an account belongs to a subject of the provider.
func (c *Chain) isBound(ns, user, subject string) (bool, *Refusal) {
	u, refusal := c.account(ns, user)
	return u != nil && u.SSO != nil && u.SSO.Issuer == c.cfg.SSOIssuer && u.SSO.Subject == subject, refusal
}

// linkedUser returns the user whose password link a subject has redeemed, or "". If that user was deleted, it refuses
// the subject.
func (c *Chain) linkedUser(ns, subject string) (string, *Refusal) {
	if c.cfg.Accounts == nil {
		return "", nil
	}
	switch linked, err := c.cfg.Accounts.LinkedSubject(ns, c.cfg.SSOIssuer, subject); {
	case err != nil:
		c.log.Error("read the account of a subject", "namespace", ns, "err", err)
		return "", refuse(CodeNoQuorum, "this node cannot read its users, try another one")
	case linked == nil:
		return "", nil
	case linked.User == "":
		deleted := unauthenticated("the user was deleted; ask an admin for a new invitation")
		deleted.IsRevoked = true
		return "", deleted
	default:
		return linked.User, nil
	}
}

// SSOUser returns the user id for a subject of the provider: the account whose password link they have redeemed, or
// else that of UnlinkedUser. The error is a *Refusal.
func (c *Chain) SSOUser(ns, subject string, p ProviderClaims) (string, error) {
	unlinked, err := c.UnlinkedUser(ns, subject, p)
	if err != nil {
		return "", err
	}
	linked, refusal := c.linkedUser(ns, subject)
	if refusal != nil {
		if refusal.IsRevoked { // a page takes unauthenticated for a stale login
			refusal = refuse(CodeForbidden, refusal.Title)
		}
		return "", refusal
	}
	user := cmp.Or(linked, unlinked)
	if c.Imitates(ns, user) || c.cfg.Desks.ReservesUser(ns, user) {
		return "", refuse(CodeForbidden, "the user "+user+" belongs to another account; ask an admin")
	}
	return user, nil
}

// UnlinkedUser returns the user id for a subject who has redeemed no password link. If auth.jwt has the same issuer,
// that is the id of its tokens, which name no support desk. An existing account keeps its id when that setting changes.
// The error is a *Refusal.
func (c *Chain) UnlinkedUser(ns, subject string, p ProviderClaims) (string, error) {
	if err := c.CheckNamespace(ns); err != nil {
		return "", err
	}
	derived := c.derivedUser(subject)
	tokenNS, byToken, err := c.userOf(claims(p))
	if hasTokenID := err == nil && tokenNS == ns && ns == c.cfg.DefaultNamespace; hasTokenID {
		hasDerived, first := c.isBound(ns, derived, subject)
		hasByToken, second := c.isBound(ns, byToken, subject)
		if refusal := cmp.Or(first, second); refusal != nil {
			return "", refusal
		}
		if !hasDerived && (hasByToken || c.sharesIssuer()) {
			return byToken, nil
		}
	}
	return derived, nil
}

// withSSOAccount moves the identity of a token of auth.jwt to the account that its subject has linked, or that single
// sign-on created before auth.jwt named the same issuer.
func (c *Chain) withSSOAccount(id Identity, p claims) (Identity, *Refusal) {
	if !c.sharesIssuer() {
		return id, nil
	}
	subject := ProviderClaims(p).Subject(c.cfg.SSOIssuer)
	if linked, refusal := c.linkedUser(id.Namespace, subject); linked != "" || refusal != nil {
		id.User = linked
		return id, refusal
	}
	derived := c.derivedUser(subject)
	isBound, refusal := c.isBound(id.Namespace, derived, subject)
	if isBound {
		id.User = derived
	}
	return id, refusal
}

// SSOGrant is a login that the log has recorded with command.SSOLogin.
type SSOGrant struct {
	Key             storage.UserKey
	Device          string // "" = no refresh token
	Claims          ProviderClaims
	Number, Logouts uint64
	Until           time.Time // zero = as long as the provider confirms the user
}

// LoginSSO issues the token of a login by single sign-on, and a refresh token for its device. The error is a *Refusal.
func (c *Chain) LoginSSO(ctx context.Context, g SSOGrant) (token string, expires time.Time, r Renewal, err error) {
	key, refusal := c.broker.current(g.Key.NS)
	if refusal != nil {
		return "", time.Time{}, Renewal{}, refusal
	}
	id := Identity{
		Namespace: g.Key.NS, User: g.Key.User, Method: MethodOIDC, TokenDevice: g.Device,
		LoginID: command.SSOLoginID(g.Number, newID()), Logouts: g.Logouts,
	}
	id.Source = c.currentSource(&id, nil)
	c.RecordProfile(ctx, g.Key, g.Claims)
	token, expires, err = c.issueSSO(id, g.Until)
	if err != nil || g.Device == "" {
		return token, expires, Renewal{}, err
	}
	payload := claims{
		"use": useRenewal, "via": MethodOIDC, "sub": id.Login(), "dev": g.Device, "jti": newID(), "prf": newID(),
		"sid": id.LoginID, "lo": id.Logouts,
	}
	if !g.Until.IsZero() {
		payload[claimUntil] = g.Until.Unix()
	}
	r = c.rotatingRenewal(id, key, payload, 1)
	r.TTL = limitTTL(r.TTL, g.Until)
	r.Secret, err = r.SecretOf(1, "")
	return token, expires, r, err
}

// RecordProfile stores the name and the picture that the provider gives a user, if they have changed.
func (c *Chain) RecordProfile(ctx context.Context, k storage.UserKey, p ProviderClaims) {
	name, picture := "", "picture"
	if c.sharesIssuer() { // other claims would rename the user at each change between phone and page
		picture = c.cfg.JWT.PictureClaim
		for _, claim := range c.cfg.JWT.NameClaims {
			name = cmp.Or(name, displayName(p.Text(claim)))
		}
	}
	for _, text := range []string{p.Text("name"), p.fullName(), p.Text("preferred_username"), p.Text("nickname")} {
		name = cmp.Or(name, displayName(text))
	}
	profile := newClaims(name, p.Text(picture), clock.Now(), time.Time{})
	c.record(ctx, Identity{Namespace: k.NS, User: k.User, Claims: profile}, true)
}

func (c *Chain) issueSSO(id Identity, until time.Time) (string, time.Time, error) {
	return c.broker.issue(id, useLogin, MethodOIDC, limitTTL(c.cfg.LoginTTL, until))
}

// limitTTL shortens a lifetime so that it ends at until; zero = no limit.
func limitTTL(ttl time.Duration, until time.Time) time.Duration {
	if until.IsZero() {
		return ttl
	}
	return min(ttl, clock.Until(until))
}

// renewSSO is the part of Renew that follows the checks of signature and namespace. id is the login that the refresh
// token names.
func (c *Chain) renewSSO(id Identity, t token, use func(Renewal) (Renewed, error)) (string, time.Time, error) {
	payload := t.claims()
	until, _ := payload.seconds(claimUntil)
	if _, refusal := c.checkSSO(id); refusal != nil {
		return "", time.Time{}, refusal
	}
	if limitTTL(time.Second, until) < time.Second {
		return "", time.Time{}, errSSOExpired()
	}
	signer, refusal := c.broker.current(id.Namespace)
	if refusal != nil {
		return "", time.Time{}, refusal
	}
	generation, _ := payload.count("gen")
	r := c.rotatingRenewal(id, signer, payload, generation)
	r.TTL, r.Signer, r.IsRetired = limitTTL(r.TTL, until), t.secret-1, c.broker.isRetired(t.secret)
	got, err := use(r)
	if err != nil {
		return "", time.Time{}, err
	}
	if !got.Valid {
		return "", time.Time{}, c.markRevoked(errSSOExpired(), id)
	}
	id.Logouts = got.Logouts
	return c.issueSSO(id, until)
}

// checkSSO returns the identity of a login by single sign-on with its current role. Only the provider makes admins
// here: auth.admins lists names, and a user of the provider may be able to choose theirs.
func (c *Chain) checkSSO(id Identity) (Identity, *Refusal) {
	id.Method, id.Admin, id.Auditor = MethodOIDC, false, false
	u, refusal := c.account(id.Namespace, id.User)
	if refusal != nil {
		return Identity{}, refusal
	}
	if u == nil || !u.SSO.HasLogins() || u.SSO.Issuer != c.cfg.SSOIssuer {
		return Identity{}, cmp.Or(c.refuseUnserved(id), c.markRevoked(errSSOExpired(), id))
	}
	if u.SSO.SuspendedAt != 0 {
		return Identity{}, c.markRevoked(errSSOSuspended(), id)
	}
	id.Admin = u.SSO.Admin
	return id, nil
}

func errSSOExpired() *Refusal {
	return unauthenticated("the single sign-on has expired or was revoked; log in again")
}

func errSSOSuspended() *Refusal {
	return unauthenticated("the login is suspended, because the provider has not confirmed it for 24 hours; log in again")
}

// namesNewerSSOLogin reports whether a token of the broker comes from a login that this node has not applied yet.
func (c *Chain) namesNewerSSOLogin(t *token) bool {
	number := command.SSOLoginNumber(t.claims().text("sid"))
	if number == 0 {
		return false
	}
	ns, user, _ := strings.Cut(t.claims().text(claimSubject), "/")
	u, _ := c.account(ns, user) // the caller's own read reports a failure
	return u == nil || u.SSO == nil || u.SSO.LastLogin < number
}
