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

// provider makes the requests to one OpenID provider. It is immutable.
type provider struct {
	cfg      *Config
	client   *http.Client
	remote   *oidc.Provider
	verifier *oidc.IDTokenVerifier
	endpoint oauth2.Endpoint
	issuer   string // as discovered, so it may contain tenantPlaceholder
	scopes   []string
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
	if isMultiTenant(issuer) {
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
		verifier: remote.Verifier(&oidc.Config{ClientID: cfg.ClientID, SkipIssuerCheck: isMultiTenant(cfg.Issuer)}),
	}
	userInfo := cmp.Or(remote.UserInfoEndpoint(), cfg.Issuer) // it is optional
	for _, endpoint := range []string{p.endpoint.AuthURL, p.endpoint.TokenURL, document.Keys, userInfo} {
		if err := auth.CheckIssuerURL(endpoint); err != nil {
			return nil, fmt.Errorf("the discovery document of auth.oidc.issuer has the endpoint %q: %w", endpoint, err)
		}
	}
	// Without a style, package oauth2 would send a code twice to find it.
	p.endpoint.AuthStyle = oauth2.AuthStyleInParams
	if len(document.Methods) == 0 || slices.Contains(document.Methods, "client_secret_basic") {
		p.endpoint.AuthStyle = oauth2.AuthStyleInHeader
	}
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

func (p *provider) oauth(secret string) *oauth2.Config {
	return &oauth2.Config{
		ClientID: p.cfg.ClientID, ClientSecret: secret, Endpoint: p.endpoint, RedirectURL: p.cfg.RedirectURL(),
		Scopes: p.scopes,
	}
}

// loginURL returns the provider's page for a login. With asksAgain the provider ignores its own session.
func (p *provider) loginURL(state, verifier string, asksAgain bool) string {
	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(verifier), oidc.Nonce(nonceOf(verifier))}
	switch {
	case p.cfg.Issuer == googleIssuer: // it gives a refresh token only after a consent, and has no prompt=login
		options = append(options, oauth2.AccessTypeOffline, oauth2.SetAuthURLParam("prompt", "select_account consent"))
	case asksAgain:
		options = append(options, oauth2.SetAuthURLParam("prompt", "login"))
	}
	return p.oauth("").AuthCodeURL(state, options...)
}

// requestToken calls the token endpoint. It reads the secret each time, so that a new one applies at once.
func (p *provider) requestToken(
	ctx context.Context, request func(context.Context, *oauth2.Config) (*oauth2.Token, error),
) (*oauth2.Token, error) {
	secret, err := ReadSecret(p.cfg.ClientSecretFile)
	if err != nil {
		return nil, fmt.Errorf("auth.oidc.client_secret_file: %w", err)
	}
	token, err := request(oidc.ClientContext(ctx, p.client), p.oauth(secret))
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

// needsLogin reports whether the provider has permanently refused a code or token. Entra has two more errors for
// that, which its Conditional Access causes.
func needsLogin(err error) bool {
	refusal, ok := errors.AsType[*oauth2.RetrieveError](err)
	return ok && slices.Contains([]string{"invalid_grant", "interaction_required", "consent_required"}, refusal.ErrorCode)
}

// refreshTokenOf returns what the log stores of a response. Keycloak says when an unused refresh token expires.
func refreshTokenOf(token *oauth2.Token) command.ProviderToken {
	seconds, _ := token.Extra("refresh_expires_in").(float64)
	return command.ProviderToken{Value: token.RefreshToken, TTL: int64(min(max(seconds, 0), 1e9)) * 1000}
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
	if isMultiTenant(p.cfg.Issuer) {
		tenant := claims.Text(claimTenant)
		if tenant == "" || idToken.Issuer != strings.Replace(p.issuer, tenantPlaceholder, tenant, 1) {
			return person{}, fmt.Errorf("the ID token's issuer %q is not that of its tenant", idToken.Issuer)
		}
	}
	return who, nil
}

// complete adds the claims of the userinfo endpoint if the name or a claim of a rule is missing. Okta and Authelia
// leave such claims out of the ID token. It fails only if a rule needs the endpoint.
func (p *provider) complete(ctx context.Context, token *oauth2.Token, claims auth.ProviderClaims) error {
	switch {
	case !p.hasUserInfo():
	case p.cfg.Required.lacksClaim(claims) || p.cfg.Admins.lacksClaim(claims):
		return p.addUserInfo(ctx, token, claims)
	case claims["name"] == nil:
		_ = p.addUserInfo(ctx, token, claims)
	}
	return nil
}

// hasUserInfo is false for Entra, whose endpoint has fewer claims than its ID token.
func (p *provider) hasUserInfo() bool {
	return p.remote.UserInfoEndpoint() != "" && auth.EntraTenant(p.cfg.Issuer) == ""
}

func (p *provider) addUserInfo(ctx context.Context, token *oauth2.Token, claims auth.ProviderClaims) error {
	info, err := p.remote.UserInfo(oidc.ClientContext(ctx, p.client), oauth2.StaticTokenSource(token))
	if err != nil {
		return fmt.Errorf("read the userinfo endpoint: %.200s", err.Error())
	}
	more, err := decodeClaims(info.Claims)
	if err != nil || info.Subject != claims.Text("sub") {
		return errors.New("the userinfo endpoint describes another user than the ID token")
	}
	if email := claims.Text(claimEmail); email != "" && email != more.Text(claimEmail) {
		delete(more, claimEmailVerified) // it is about another address
	} else if email == "" {
		delete(claims, claimEmailVerified)
	}
	maps.Copy(more, claims)
	maps.Copy(claims, more)
	return nil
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
