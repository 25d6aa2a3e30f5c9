// Package oidctest is an OpenID provider for tests in simulated time. Its responses and errors have the forms of
// Keycloak's, against which make test-services runs the same logins. A Behaviour imitates other providers.
package oidctest

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

// The client that the provider knows, and the address under which its pages are.
const (
	ClientID = "madang"
	Site     = "https://chat.example.com"

	clientSecret = "a secret with + and %"
	redirectURL  = Site + "/api/v1/auth/oidc/callback"
)

// Claims are those of a user.
type Claims = map[string]any

// Behaviour has the ways in which providers differ or fail. The zero value is a healthy Keycloak that rotates its
// refresh tokens.
type Behaviour struct {
	Failure        string // error code of the token endpoint, or "down" for the page of a proxy
	NoRefreshToken bool
	NoRotation     bool   // a used refresh token stays valid
	NoNewIDToken   bool   // the response to a refresh has none
	RefreshSeconds int    // refresh_expires_in
	IgnoresPKCE    bool   // and accepts a code more than once
	ThinIDToken    bool   // only the userinfo endpoint has the user's claims
	NoUserInfo     bool   // that endpoint fails
	Forged         Claims // they replace claims of each ID token
	WrongKey       bool   // ID tokens have a signature of an unpublished key

	FailureStatus int    // of Failure; 0 = 400
	DeadToken     string // error code for an unknown refresh token; "" = invalid_grant
	OneToken      bool   // a login deletes the user's other refresh tokens
	NeedsConsent  bool   // only a login with prompt=consent gets a refresh token
	PostsSecret   bool   // the client is registered for client_secret_post
	OldIDToken    bool   // a refresh repeats the claims of the login, and only the userinfo endpoint has the present ones
}

// Dex follows server/grants/refresh.go and server/tokens/refresh_store.go of Dex. Zitadel has the same error code.
var Dex = Behaviour{DeadToken: "invalid_request", OneToken: true}

// Provider is safe for concurrent use.
type Provider struct {
	Issuer     string
	secretFile string

	mu        sync.Mutex
	behaviour Behaviour
	key       ed25519.PrivateKey
	keyID     string
	users     map[string]Claims // by subject
	atLogin   map[string]Claims // the same at their last login
	codes     map[string]url.Values
	tokens    map[string]string // subjects by refresh token
	refreshes int
}

// Start runs a provider until the test ends.
func Start(t testing.TB) *Provider {
	p := &Provider{
		secretFile: filepath.Join(t.TempDir(), "oidc.secret"),
		users:      map[string]Claims{}, codes: map[string]url.Values{}, tokens: map[string]string{},
		atLogin: map[string]Claims{},
	}
	if err := os.WriteFile(p.secretFile, []byte(clientSecret+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p.RotateKey()
	p.Issuer = sim.Server(t, http.HandlerFunc(p.serve)).URL + "/realms/team"
	return p
}

// Settings returns the configuration of a node that uses the provider.
func (p *Provider) Settings() []string {
	return []string{
		"auth.oidc.issuer=" + p.Issuer, "auth.oidc.client_id=" + ClientID, "auth.oidc.redirect_url=" + redirectURL,
		"auth.oidc.client_secret_file=" + p.secretFile, "auth.oidc.admin_claims=groups=admins", "listeners.web.pages=true",
		"auth.oidc.required_claims=*",
	}
}

// TokenSettings returns the configuration with which a node also accepts the provider's access tokens.
func (p *Provider) TokenSettings() []string {
	return []string{
		"auth.jwt.jwks_url=" + p.Issuer + "/certs", "auth.jwt.issuer=" + p.Issuer, "auth.jwt.audience=" + ClientID,
		"auth.jwt.roles_claim=none",
	}
}

// Behave changes the behaviour from the next request on.
func (p *Provider) Behave(b Behaviour) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.behaviour = b
}

// SetUser adds or changes a user. nil disables them.
func (p *Provider) SetUser(subject string, claims Claims) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users[subject] = claims
}

// RotateKey replaces the signing key, and withdraws the old one.
func (p *Provider) RotateKey() {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, p.key, _ = ed25519.GenerateKey(nil)
	p.keyID = rand.Text()
}

// Refreshes returns the number of requests with a refresh token.
func (p *Provider) Refreshes() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.refreshes
}

// Authorize logs a user in at the provider's page, and returns the query of the redirect.
func (p *Provider) Authorize(t testing.TB, loginURL, subject string) url.Values {
	t.Helper()
	u, err := url.Parse(loginURL)
	if err != nil {
		t.Fatal(err)
	}
	request := u.Query()
	isValid := request.Get("client_id") == ClientID && request.Get("redirect_uri") == redirectURL &&
		request.Get("response_type") == "code" && request.Get("code_challenge_method") == "S256"
	if !isValid {
		t.Fatalf("the provider refuses %s", loginURL)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	code := rand.Text()
	request.Set("sub", subject)
	p.codes[code] = request
	return url.Values{"code": {code}, "state": {request.Get("state")}, "iss": {p.Issuer}, "session_state": {rand.Text()}}
}

// AccessToken returns a token for an app on a phone, which auth.jwt can accept.
func (p *Provider) AccessToken(subject string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sign(subject, p.users[subject])
}

func (p *Provider) serve(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	status, body := p.respond(r)
	p.mu.Unlock()
	if body == nil {
		http.Error(w, "<html>Bad Gateway</html>", status)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}

func (p *Provider) respond(r *http.Request) (status int, body Claims) {
	if p.behaviour.Failure == "down" {
		return http.StatusBadGateway, nil
	}
	switch strings.TrimPrefix(r.URL.Path, "/realms/team") {
	case "/.well-known/openid-configuration":
		return http.StatusOK, Claims{
			"issuer": p.Issuer, "authorization_endpoint": p.Issuer + "/auth", "token_endpoint": p.Issuer + "/token",
			"userinfo_endpoint": p.Issuer + "/userinfo", "jwks_uri": p.Issuer + "/certs",
			"id_token_signing_alg_values_supported": []string{"EdDSA"},
			"scopes_supported":                      []string{"openid", "profile", "email", "offline_access"},
		}
	case "/certs":
		x := base64.RawURLEncoding.EncodeToString(p.key[ed25519.SeedSize:])
		return http.StatusOK, Claims{"keys": []Claims{{"kty": "OKP", "crv": "Ed25519", "kid": p.keyID, "x": x}}}
	case "/userinfo":
		subject, _ := url.QueryUnescape(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
		if p.behaviour.NoUserInfo || p.users[subject] == nil {
			return http.StatusUnauthorized, nil
		}
		claims := maps.Clone(p.users[subject])
		claims["sub"] = subject
		return http.StatusOK, claims
	case "/token":
		return p.grant(r)
	}
	return http.StatusNotFound, nil
}

func (p *Provider) grant(r *http.Request) (status int, body Claims) {
	b := p.behaviour
	id, secret, _ := r.BasicAuth()
	if b.PostsSecret {
		id, secret = r.PostFormValue("client_id"), url.QueryEscape(r.PostFormValue("client_secret"))
	}
	if id != ClientID || secret != url.QueryEscape(clientSecret) {
		return http.StatusUnauthorized, Claims{"error": "unauthorized_client"}
	}
	claims, subject, refusal := Claims{}, "", "invalid_grant"
	if used := r.PostFormValue("refresh_token"); used != "" {
		p.refreshes++
		subject, refusal = p.tokens[used], cmp.Or(b.DeadToken, refusal)
		if b.Failure == "" && !b.NoRotation {
			delete(p.tokens, used)
		}
	} else if request := p.codes[r.PostFormValue("code")]; request != nil {
		challenge := oauth2.S256ChallengeFromVerifier(r.PostFormValue("code_verifier"))
		if b.IgnoresPKCE || challenge == request.Get("code_challenge") {
			subject, claims["nonce"] = request.Get("sub"), request.Get("nonce")
			p.atLogin[subject] = p.users[subject]
		}
		if b.OneToken {
			maps.DeleteFunc(p.tokens, func(_, owner string) bool { return owner == subject })
		}
		b.NoRefreshToken = b.NoRefreshToken || (b.NeedsConsent && !strings.Contains(request.Get("prompt"), "consent"))
		if !b.IgnoresPKCE {
			delete(p.codes, r.PostFormValue("code"))
		}
	}
	switch {
	case b.Failure != "":
		return cmp.Or(b.FailureStatus, http.StatusBadRequest), Claims{"error": b.Failure}
	case p.users[subject] == nil:
		return http.StatusBadRequest, Claims{"error": refusal, "error_description": "Code not valid"}
	case b.OldIDToken:
		maps.Copy(claims, p.atLogin[subject])
	case !b.ThinIDToken:
		maps.Copy(claims, p.users[subject])
	}
	body = Claims{
		"access_token": url.QueryEscape(subject), "token_type": "Bearer", "expires_in": 300,
		"id_token": p.sign(subject, claims), "refresh_expires_in": b.RefreshSeconds,
	}
	if b.NoNewIDToken && claims["nonce"] == nil {
		delete(body, "id_token")
	}
	if !b.NoRefreshToken {
		next := rand.Text()
		p.tokens[next], body["refresh_token"] = subject, next
	}
	return http.StatusOK, body
}

func (p *Provider) sign(subject string, more Claims) string {
	now := clock.Now().Unix()
	claims := jwt.MapClaims{
		"iss": p.Issuer, "sub": subject, "aud": ClientID, "azp": ClientID, "iat": now, "exp": now + 300,
	}
	maps.Copy(claims, more)
	maps.Copy(claims, p.behaviour.Forged)
	token, key := jwt.NewWithClaims(jwt.SigningMethodEdDSA, claims), p.key
	token.Header["kid"] = p.keyID
	if p.behaviour.WrongKey {
		_, key, _ = ed25519.GenerateKey(nil)
	}
	signed, _ := token.SignedString(key) // the key has the right type
	return signed
}
