package sso

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/storage/command"
)

const (
	requestTimeout = 8 * time.Second
	discoveryAge   = time.Hour // the discovery document and the keys are then fetched again, so withdrawn keys expire
	discoveryRetry = 2 * time.Second

	maxSubject       = 255      // bytes; OpenID Connect Core 1.0, section 2
	maxProviderToken = 16 << 10 // bytes

	tenantPlaceholder = "{tenantid}" // in the issuer of Entra's multi-tenant discovery documents
)

// discovery caches what the provider's discovery document says.
type discovery struct {
	cfg     *Config
	fetches singleflight.Group

	mu      sync.Mutex
	last    *provider // nil before the first success
	err     error     // of the last fetch
	expires time.Time
}

// provider makes the requests to one OpenID provider. It is safe for concurrent use.
type provider struct {
	cfg      *Config
	client   *http.Client
	remote   *oidc.Provider
	verifier *oidc.IDTokenVerifier
	endpoint oauth2.Endpoint
	issuer   string // as discovered, so it may contain tenantPlaceholder
	scopes   []string

	// A provider may offer both client_secret_basic and client_secret_post, and accept only one from each client.
	offersBoth  bool
	postsSecret atomic.Bool
}

// get returns the provider. While the discovery fails, it returns the last known one.
func (d *discovery) get() (*provider, error) {
	d.mu.Lock()
	isFresh := clock.Now().Before(d.expires)
	d.mu.Unlock()
	if !isFresh {
		_, _, _ = d.fetches.Do("", func() (any, error) {
			d.fetch()
			return nil, nil
		})
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.last == nil {
		return nil, d.err
	}
	return d.last, nil
}

func (d *discovery) fetch() {
	var p *provider
	client, err := newClient(d.cfg)
	if err == nil {
		p, err = discover(d.cfg, client)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.err, d.expires = err, clock.Now().Add(discoveryRetry)
	if err == nil {
		d.last, d.expires = p, clock.Now().Add(discoveryAge)
	}
}

func discover(cfg *Config, client *http.Client) (*provider, error) {
	ctx := oidc.ClientContext(context.Background(), client) // all waiting logins share this request
	issuer := cfg.Issuer
	if auth.IsMultiTenant(issuer) {
		issuer = strings.Replace(issuer, "/"+auth.EntraTenant(issuer), "/"+tenantPlaceholder, 1)
		ctx = oidc.InsecureIssuerURLContext(ctx, issuer) // verify compares the issuer of each token
	}
	remote, err := oidc.NewProvider(ctx, cfg.Issuer)
	if err != nil {
		return nil, fmt.Errorf("read the discovery document of auth.oidc.issuer: %w", err)
	}
	var document struct {
		Keys    string   `json:"jwks_uri"`
		Scopes  []string `json:"scopes_supported"`
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err := remote.Claims(&document); err != nil {
		return nil, fmt.Errorf("read the discovery document of auth.oidc.issuer: %w", err)
	}
	p := &provider{
		cfg: cfg, client: client, remote: remote, endpoint: remote.Endpoint(), issuer: issuer, scopes: cfg.Scopes,
		verifier: remote.Verifier(&oidc.Config{ClientID: cfg.ClientID, SkipIssuerCheck: auth.IsMultiTenant(cfg.Issuer)}),
	}
	userInfo := cmp.Or(remote.UserInfoEndpoint(), cfg.Issuer) // it is optional
	for _, endpoint := range []string{p.endpoint.AuthURL, p.endpoint.TokenURL, document.Keys, userInfo} {
		if err := auth.CheckIssuerURL(endpoint); err != nil {
			return nil, fmt.Errorf("the discovery document of auth.oidc.issuer has the endpoint %q: %w", endpoint, err)
		}
	}
	offers := func(method string) bool {
		return len(document.Methods) == 0 || slices.Contains(document.Methods, method)
	}
	p.offersBoth = offers("client_secret_basic") && offers("client_secret_post")
	p.postsSecret.Store(!offers("client_secret_basic"))
	if len(p.scopes) == 0 {
		p.scopes = []string{oidc.ScopeOpenID, "profile", "email"}
		if slices.Contains(document.Scopes, oidc.ScopeOfflineAccess) {
			p.scopes = append(p.scopes, oidc.ScopeOfflineAccess)
		}
	}
	return p, nil
}

func newClient(cfg *Config) (*http.Client, error) {
	trust, err := outbound.TLS(cfg.CAFile)
	if err != nil {
		return nil, fmt.Errorf("auth.oidc.ca_file: %w", err)
	}
	return &http.Client{
		Timeout: requestTimeout,
		Transport: &http.Transport{
			Proxy:       func(r *http.Request) (*url.URL, error) { return outbound.Proxy(r.URL) },
			DialContext: cfg.Dial, TLSClientConfig: trust, DisableKeepAlives: true,
		},
		// A redirect could take the client's secret to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}

// ReadSecret returns the client's secret from a file.
func ReadSecret(path string) (string, error) {
	content, err := textfile.Read(path)
	if err != nil {
		return "", err
	}
	secret := string(bytes.TrimSpace(content))
	if secret == "" || strings.Contains(secret, "\n") {
		return "", fmt.Errorf("%s must have one line: the client secret that the provider shows", path)
	}
	return secret, nil
}

func (p *provider) oauth(secret string, postsSecret bool) *oauth2.Config {
	c := &oauth2.Config{
		ClientID: p.cfg.ClientID, ClientSecret: secret, Endpoint: p.endpoint, RedirectURL: p.cfg.RedirectURL(),
		Scopes: p.scopes,
	}
	// Without a style, package oauth2 would send a code or refresh token again after any error.
	c.Endpoint.AuthStyle = oauth2.AuthStyleInHeader
	if postsSecret {
		c.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return c
}

// loginURL returns the provider's page for a login. With asksAgain the provider ignores its own session.
func (p *provider) loginURL(state, verifier string, asksAgain bool) string {
	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(verifier), oidc.Nonce(nonceOf(verifier))}
	var prompts []string
	if asksAgain {
		prompts = append(prompts, "login")
	}
	switch {
	case p.cfg.Issuer == googleIssuer: // it gives a refresh token only after a consent, and has no prompt=login
		options, prompts = append(options, oauth2.AccessTypeOffline), []string{"select_account", "consent"}
	case auth.EntraTenant(p.cfg.Issuer) != "": // it needs no consent, and many tenants forbid their users to give one
	case slices.Contains(p.scopes, oidc.ScopeOfflineAccess): // OpenID Connect Core 1.0, section 11
		prompts = append(prompts, "consent")
	}
	if prompts != nil {
		options = append(options, oauth2.SetAuthURLParam("prompt", strings.Join(prompts, " ")))
	}
	return p.oauth("", false).AuthCodeURL(state, options...)
}

// requestToken calls the token endpoint. It reads the secret each time, so that a new one applies at once.
func (p *provider) requestToken(
	ctx context.Context, request func(context.Context, *oauth2.Config) (*oauth2.Token, error),
) (*oauth2.Token, error) {
	secret, err := ReadSecret(p.cfg.ClientSecretFile)
	if err != nil {
		return nil, fmt.Errorf("auth.oidc.client_secret_file: %w", err)
	}
	ctx, posts := oidc.ClientContext(ctx, p.client), p.postsSecret.Load()
	token, err := request(ctx, p.oauth(secret, posts))
	if p.offersBoth && blamesClient(err) { // the provider has not looked at the code or refresh token then
		if token, err = request(ctx, p.oauth(secret, !posts)); err == nil {
			p.postsSecret.Store(!posts)
		}
	}
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refusal.ErrorCode == "" {
		return nil, fmt.Errorf("the token endpoint answered %s", refusal.Response.Status) // its body may be a whole page
	}
	if err == nil && len(token.RefreshToken) > maxProviderToken {
		return nil, errors.New("the provider's refresh token is larger than 16 KiB")
	}
	return token, err
}

func (p *provider) exchange(ctx context.Context, code, verifier string) (*oauth2.Token, error) {
	return p.requestToken(ctx, func(ctx context.Context, c *oauth2.Config) (*oauth2.Token, error) {
		return c.Exchange(ctx, code, oauth2.VerifierOption(verifier))
	})
}

func (p *provider) refresh(ctx context.Context, refreshToken string) (*oauth2.Token, error) {
	return p.requestToken(ctx, func(ctx context.Context, c *oauth2.Config) (*oauth2.Token, error) {
		return c.TokenSource(ctx, &oauth2.Token{RefreshToken: refreshToken}).Token()
	})
}

// refreshTokenOf returns what the log stores of a response. Keycloak says when an unused refresh token expires.
func refreshTokenOf(token *oauth2.Token, userInfo []string) command.ProviderToken {
	seconds, _ := token.Extra("refresh_expires_in").(float64)
	ttl := int64(min(max(seconds, 0), 1e9)) * 1000
	return command.ProviderToken{Value: token.RefreshToken, TTL: ttl, UserInfo: userInfo}
}

// person is what a verified ID token says.
type person struct {
	subject string // unique at the configured issuer
	nonce   string
	claims  auth.ProviderClaims
}

// verify checks the signature, issuer, audience and expiry of the ID token in a response.
func (p *provider) verify(ctx context.Context, token *oauth2.Token) (person, error) {
	raw, _ := token.Extra("id_token").(string)
	if raw == "" {
		return person{}, errors.New("the provider sent no ID token")
	}
	idToken, err := p.verifier.Verify(ctx, raw)
	if err != nil {
		return person{}, err
	}
	claims, err := decodeClaims(idToken.Claims)
	if err != nil {
		return person{}, err
	}
	who := person{subject: claims.Subject(p.cfg.Issuer), nonce: idToken.Nonce, claims: claims}
	if party := claims.Text("azp"); party != p.cfg.ClientID && (party != "" || len(idToken.Audience) > 1) {
		return person{}, fmt.Errorf("the ID token was issued to the client %q (claim azp)", party)
	}
	if idToken.Subject == "" || len(idToken.Subject) > maxSubject {
		return person{}, errors.New("the ID token has no valid subject (claim sub)")
	}
	if auth.IsMultiTenant(p.cfg.Issuer) {
		tenant := claims.Text(auth.ClaimTenant)
		if tenant == "" || idToken.Issuer != strings.Replace(p.issuer, tenantPlaceholder, tenant, 1) {
			return person{}, fmt.Errorf("the ID token's issuer %q is not that of its tenant", idToken.Issuer)
		}
	}
	return who, nil
}

// complete replaces claims by those of the userinfo endpoint. Okta and Authelia leave claims out of the ID token, and
// some providers repeat the ID token of the login at each refresh.
//
// sentBefore names the claims of rules that the endpoint has sent earlier, and the result adds the present ones.
// A claim that it no longer sends is empty, because providers omit the list of a user who has left their last group.
// complete fails only if a rule needs the endpoint.
func (p *provider) complete(
	ctx context.Context, token *oauth2.Token, claims auth.ProviderClaims, sentBefore []string,
) (sent []string, err error) {
	if !p.hasUserInfo() {
		return nil, nil
	}
	info, err := p.userInfo(ctx, token, claims.Text("sub"))
	if err != nil {
		isUndecided := p.cfg.Required.LacksClaim(claims) || p.cfg.Admins.LacksClaim(claims) || len(sentBefore) > 0
		isRefused := !p.cfg.Required.LacksClaim(claims) && p.cfg.Required.Refusing(claims) != ""
		if isRefused || !isUndecided {
			err = nil
		}
		return sentBefore, err
	}
	if email := info.Text(auth.ClaimEmail); email == "" { // email_verified belongs to the address beside it
		delete(info, auth.ClaimEmailVerified)
	} else if email != claims.Text(auth.ClaimEmail) {
		delete(claims, auth.ClaimEmailVerified)
	}
	names := slices.Concat(p.cfg.Required.Claims(), p.cfg.Admins.Claims())
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		switch value := info.Find(name); {
		case value != nil:
			sent = append(sent, name)
		case slices.Contains(sentBefore, name):
			sent, info[name] = append(sent, name), []any{}
		case claims.Find(name) != nil: // an object of the endpoint must not hide a nested claim of the ID token
			info[name] = claims.Find(name)
		}
	}
	maps.Copy(claims, info)
	return sent, nil
}

// hasUserInfo is false for Entra, whose endpoint has fewer claims than its ID token.
func (p *provider) hasUserInfo() bool {
	return p.remote.UserInfoEndpoint() != "" && auth.EntraTenant(p.cfg.Issuer) == ""
}

func (p *provider) userInfo(ctx context.Context, token *oauth2.Token, subject string) (auth.ProviderClaims, error) {
	info, err := p.remote.UserInfo(oidc.ClientContext(ctx, p.client), oauth2.StaticTokenSource(token))
	if err != nil {
		return nil, fmt.Errorf("read the userinfo endpoint: %.200s", err.Error())
	}
	claims, err := decodeClaims(info.Claims)
	if err != nil || info.Subject != subject {
		return nil, errors.New("the userinfo endpoint describes another user than the ID token")
	}
	return claims, nil
}

// decodeClaims keeps numbers as text, so that a rule can compare them exactly.
func decodeClaims(read func(any) error) (claims auth.ProviderClaims, err error) {
	var raw json.RawMessage
	if err := read(&raw); err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	err = decoder.Decode(&claims)
	return claims, err
}
