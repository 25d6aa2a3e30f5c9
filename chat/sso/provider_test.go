package sso

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"
)

// documents answers each request in memory, with the discovery document or the key set.
type documents map[string]any

func (d documents) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	err := json.NewEncoder(w).Encode(d[r.URL.Path[strings.LastIndex(r.URL.Path, "/"):]])
	return w.Result(), err
}

// discoverFrom returns the provider for a configured issuer, and the key that signs its tokens.
func discoverFrom(issuer string, document map[string]any) (*provider, ed25519.PrivateKey, error) {
	public, private, _ := ed25519.GenerateKey(nil)
	key := map[string]string{"kty": "OKP", "crv": "Ed25519", "x": base64.RawURLEncoding.EncodeToString(public)}
	whole := map[string]any{
		"issuer": issuer, "authorization_endpoint": issuer + "/auth", "token_endpoint": issuer + "/token",
		"jwks_uri": issuer + "/keys", "id_token_signing_alg_values_supported": []string{"EdDSA"},
	}
	maps.Copy(whole, document)
	keys := map[string]any{"keys": []any{key}}
	client := &http.Client{Transport: documents{"/openid-configuration": whole, "/keys": keys}}
	cfg := &Config{Issuer: issuer, ClientID: "madang", RedirectURL: func() string { return CallbackPath }}
	p, err := discover(cfg, client)
	return p, private, err
}

func TestTokenOfAnEntraTenantMustHaveItsIssuer(t *testing.T) {
	const entra = "https://login.microsoftonline.com/"
	p, key, err := discoverFrom(entra+"organizations/v2.0", map[string]any{"issuer": entra + "{tenantid}/v2.0"})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ issuer, tenant, want string }{
		{entra + "ours/v2.0", "ours", "ours/object"},
		{entra + "theirs/v2.0", "ours", ""},
		{entra + "/v2.0", "", ""},
		{"https://evil.example/ours/v2.0", "ours", ""},
	} {
		signed, _ := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
			"iss": c.issuer, "tid": c.tenant, "oid": "object", "sub": "pairwise", "aud": "madang",
			"exp": time.Now().Add(time.Hour).Unix(),
		}).SignedString(key)
		who, err := p.verify(t.Context(), new(oauth2.Token).WithExtra(map[string]any{"id_token": signed}))
		if who.subject != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%s with the tenant %q is %q: %v", c.issuer, c.tenant, who.subject, err)
		}
	}
}

func TestLoginAsksForARefreshToken(t *testing.T) {
	for issuer, c := range map[string]struct {
		offered                   []string
		scope, accessType, prompt string
	}{
		googleIssuer:               {[]string{"openid"}, "openid profile email", "offline", "select_account consent"},
		"https://example.okta.com": {[]string{"offline_access"}, "openid profile email offline_access", "", "consent"},
		"https://id.example.com":   {[]string{"openid"}, "openid profile email", "", ""},

		"https://login.microsoftonline.com/ours/v2.0": {
			[]string{"offline_access"}, "openid profile email offline_access", "", "",
		},
	} {
		p, _, err := discoverFrom(issuer, map[string]any{"scopes_supported": c.offered})
		if err != nil {
			t.Fatal(err)
		}
		u, _ := url.Parse(p.loginURL("state", "verifier", false))
		query := u.Query()
		if query.Get("scope") != c.scope || query.Get("access_type") != c.accessType || query.Get("prompt") != c.prompt {
			t.Errorf("the login is at %s", u)
		}
	}
}

func TestUnsafeDiscoveryDocumentIsRefused(t *testing.T) {
	for field, value := range map[string]string{
		"issuer": "https://id.example.com/", "authorization_endpoint": "javascript:alert(1)",
		"token_endpoint": "http://id.example.com/token", "jwks_uri": "http://id.example.com/keys",
		"userinfo_endpoint": "http://id.example.com/userinfo",
	} {
		if _, _, err := discoverFrom("https://id.example.com", map[string]any{field: value}); err == nil {
			t.Errorf("%s may be %s", field, value)
		}
	}
}
