package auth

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

func derived(claim string) string { return fmt.Sprintf("id=%.16x", sha256.Sum256([]byte(claim))) }

func TestClaimsOfRealIssuers(t *testing.T) {
	const (
		uuid      = "0a1b2c3d-0000-4000-8000-000000000001"
		federated = "f:" + uuid + ":" + uuid
	)
	type object = map[string]any
	keycloak := JWTConfig{RolesClaim: "resource_access.my.app.roles", RequiredClaims: map[string][]string{"azp": {"my.app", "phone"}}}
	byMail := JWTConfig{UserClaim: "email", RequiredClaims: map[string][]string{"email_verified": {"true"}}}
	byFirebase := func(provider string) object { return with("firebase", object{"sign_in_provider": provider}) }
	boss := []string{"admin"}
	admin := object{"my.app": object{"roles": []string{"admin"}}}
	key := writeFile(t, "key.pem", publicPEM(t, edPub))
	for _, tt := range []struct {
		name   string
		jwt    JWTConfig
		claims object
		want   string
	}{
		{"a long subject", JWTConfig{}, with("sub", federated), "chat/" + derived(federated) + " jwt"},
		{"a plus, in a namespace", JWTConfig{}, with("sub", "shop/ann+x@example.com"), "shop/" + derived("ann+x@example.com") + " jwt"},
		{"a URL", JWTConfig{}, with("sub", "https://id.example/ann"), "chat/" + derived("https://id.example/ann") + " jwt"},
		{"a derived id", JWTConfig{}, with("sub", derived(federated)), "chat/" + derived(federated) + " jwt"},
		{"256 bytes", JWTConfig{}, with("sub", strings.Repeat("x", 256)), "unauthenticated: 1-255 bytes"},

		{"another claim", byMail, with("email", "ann@example.com", "email_verified", true), "chat/ann@example.com jwt"},
		{"not verified", byMail, with("email", "ann@example.com", "email_verified", false), "unauthenticated: claim email_verified"},
		{"the claim is missing", byMail, with("email_verified", true), "unauthenticated: claim email"},
		{"a chosen namespace", JWTConfig{UserClaim: "login"}, with("login", "shop/admin"), "chat/" + derived("shop/admin") + " jwt"},
		{"a chosen derived id", JWTConfig{UserClaim: "login"}, with("login", derived("a+b")), "chat/" + derived(derived("a+b")) + " jwt"},
		{"a number", JWTConfig{UserClaim: "user.id"}, with("user", object{"id": 42}), "chat/42 jwt"},

		{"roles of the client", keycloak, with("azp", "phone", "resource_access", admin), "chat/alice jwt admin"},
		{"the default claim no longer counts", keycloak, with("azp", "my.app", "roles", []string{"admin"}), "chat/alice jwt"},
		{"another client of the realm", keycloak, with("azp", "wiki", "resource_access", admin), "unauthenticated: claim azp"},
		{"no client", keycloak, with(), "unauthenticated: claim azp"},
		{"a URL as name", JWTConfig{RolesClaim: "https://example.com/roles"}, with("https://example.com/roles", []string{"admin"}), "chat/alice jwt admin"},
		{"a required group", JWTConfig{RequiredClaims: map[string][]string{"groups": {"staff"}}}, with("groups", []string{"all", "staff"}), "chat/alice jwt"},

		{"no roles", JWTConfig{RolesClaim: NoRoles}, with("roles", boss, NoRoles, boss), "chat/alice jwt"},
		{"roles of Zitadel", JWTConfig{}, with("roles", object{"admin": object{"1": "a.example"}}), "chat/alice jwt admin"},
		{"a role that is off", JWTConfig{}, with("roles", object{"admin": false, "auditor": true}), "chat/alice jwt auditor"},

		{"anonymous at Supabase", JWTConfig{}, with("is_anonymous", true), "unauthenticated: anonymous"},
		{"an account at Supabase", JWTConfig{}, with("is_anonymous", false), "chat/alice jwt"},
		{"anonymous at Firebase", JWTConfig{}, byFirebase("anonymous"), "unauthenticated: anonymous"},
		{"an account at Firebase", JWTConfig{}, byFirebase("password"), "chat/alice jwt"},
		{"anonymous on purpose", JWTConfig{AnonymousUsers: true}, with("is_anonymous", true), "chat/alice jwt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.jwt.PublicKeyFile = key
			c := newChain(t, Config{JWT: tt.jwt})
			id, err := c.VerifyToken(t.Context(), mint(t, "EdDSA", edKey, tt.claims))
			if code, title, isRefused := strings.Cut(tt.want, ": "); isRefused {
				wantRefusal(t, err, code, title)
			} else if err != nil || describe(id) != tt.want {
				t.Errorf("%s, %v; want %s", describe(id), err, tt.want)
			}
		})
	}
}

func TestAnonymousTokenIsAGuestWhereGuestsAreAdmitted(t *testing.T) {
	c := newChain(t, Config{Guest: GuestRead, JWT: JWTConfig{PublicKeyFile: writeFile(t, "key.pem", publicPEM(t, edPub))}})
	verify := func(subject string) (Identity, error) {
		claims := with("sub", subject, "is_anonymous", true, "roles", []string{"admin"}, "name", "Mia", "level", 9)
		return c.VerifyToken(t.Context(), mint(t, "EdDSA", edKey, claims))
	}
	first, err := verify("x7Kq")
	if err != nil || !first.Guest || !validGuest(first.User) || first.Admin || first.Name != "" || first.Level != nil {
		t.Fatalf("%+v, %v", first, err)
	}
	again, _ := verify("x7Kq")
	other, _ := verify("y8Lr")
	if again.User != first.User || other.User == first.User {
		t.Errorf("the guest %s returns as %s, and another one is %s", first.User, again.User, other.User)
	}
	_, err = verify("shop/x7Kq")
	wantRefusal(t, err, CodeUnauthenticated, "anonymous")
}

func TestOwnBackendNeedsNoAudienceBesideAnOutsideIssuer(t *testing.T) {
	secret, key := writeFile(t, "secret", string(hmacSecret)), writeFile(t, "key.pem", publicPEM(t, edPub))
	c := newChain(t, Config{JWT: JWTConfig{
		HMACSecretFile: secret, PublicKeyFile: key, Audience: "chat", RequiredClaims: map[string][]string{"azp": {"web"}},
	}})
	own := mint(t, "HS256", hmacSecret, with())
	if _, err := c.VerifyToken(t.Context(), own); err != nil {
		t.Errorf("a token of createToken: %v", err)
	}
	for _, token := range []string{
		mint(t, "EdDSA", edKey, with()), mint(t, "HS256", hmacSecret, with("aud", "wiki")),
		mint(t, "HS256", hmacSecret, with("iss", "supabase")),
	} {
		_, err := c.VerifyToken(t.Context(), token)
		wantRefusal(t, err, CodeUnauthenticated, "claim aud")
	}
	_, err := newChain(t, Config{JWT: JWTConfig{HMACSecretFile: secret, Audience: "chat"}}).VerifyToken(t.Context(), own)
	wantRefusal(t, err, CodeUnauthenticated, "claim aud")
}

func TestRulesOfSingleSignOnCoverEachNameOfItsIssuer(t *testing.T) {
	const entra = "https://login.microsoftonline.com/"
	key := writeFile(t, "key.pem", publicPEM(t, edPub))
	for _, tt := range []struct {
		provider  string
		claims    map[string]any
		isRefused bool
	}{
		{"https://accounts.google.com", with("iss", "accounts.google.com"), true},
		{entra + "ours/v2.0", with("iss", "https://sts.windows.net/ours/", "tid", "ours"), true},
		{entra + "organizations/v2.0", with("iss", entra+"theirs/v2.0", "tid", "theirs"), true},
		{"https://id.example.com", with("iss", "https://id.example.com", "groups", "staff"), false},
		{"https://id.example.com", with("iss", "https://customers.example.com"), false},
		{"https://id.example.com", with(), false},
	} {
		rules := Rules{"groups": {"staff"}}
		c := newChain(t, Config{JWT: JWTConfig{PublicKeyFile: key}, SSOIssuer: tt.provider, SSORequired: rules})
		if _, err := c.VerifyToken(t.Context(), mint(t, "EdDSA", edKey, tt.claims)); (err != nil) != tt.isRefused {
			t.Errorf("%v beside %s: %v", tt.claims, tt.provider, err)
		}
	}
}

func TestRegistrationTokenOfAnotherProject(t *testing.T) {
	key := writeFile(t, "key.pem", publicPEM(t, edPub))
	c := newChain(t, Config{JWT: JWTConfig{PublicKeyFile: key, Audience: "mine"}})
	_, _, err := c.VerifyRegister(t.Context(), mint(t, "EdDSA", edKey, with("use", "register", "iss", "https://securetoken.google.com/other")))
	wantRefusal(t, err, CodeUnauthenticated, "not issued for this broker")
}

func TestNameAndPictureOfOtherClaims(t *testing.T) {
	c := newChain(t, Config{JWT: JWTConfig{
		HMACSecretFile: writeFile(t, "secret", string(hmacSecret)), NameClaims: []string{"meta.name", "preferred_username"}, PictureClaim: "meta.avatar",
	}})
	for want, meta := range map[string]map[string]string{"Ann Lee /a.png": {"name": "Ann Lee", "avatar": "/a.png"}, "ann ": {"name": ""}} {
		parsed, _ := parseToken(mint(t, "HS256", hmacSecret, with("meta", meta, "preferred_username", "ann", "name", "Other")))
		if id, err := c.identify(parsed, false); err != nil || id.Name+" "+id.Claims.Picture != want {
			t.Errorf("%+v, %v; want %s", id, err, want)
		}
	}
}

func TestConnectWithTheSubjectAsUserName(t *testing.T) {
	c := newChain(t, Config{JWT: JWTConfig{HMACSecretFile: writeFile(t, "secret", string(hmacSecret))}})
	token := mint(t, "HS256", hmacSecret, with("sub", "ann+x"))
	for _, name := range []string{"ann+x", derived("ann+x")} {
		if id, err := c.Authenticate(t.Context(), login(name, token)); err != nil || id.User != derived("ann+x") {
			t.Errorf("%s: %+v, %v", name, id, err)
		}
	}
	_, err := c.Authenticate(t.Context(), login("ann+y", token))
	wantRefusal(t, err, CodeUnauthenticated, "another user's")
}

func TestIssuedTokenFitsTheSettings(t *testing.T) {
	jwt := JWTConfig{
		HMACSecretFile: writeFile(t, "secret", string(hmacSecret)), UserClaim: "email", NameClaims: []string{"meta.name"},
		RolesClaim: "meta.roles", RequiredClaims: map[string][]string{"email_verified": {"true"}},
	}
	token, err := IssueToken(hmacSecret, "ann", TokenClaims{Name: "Ann", Roles: []string{"admin"}, For: jwt}, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if id, err := CheckToken(t.Context(), Config{JWT: jwt}, token); err != nil || id.User != "ann" || id.Name != "Ann" || !id.Admin {
		t.Errorf("%+v, %v", id, err)
	}
}

func TestKeySetsOfRealIssuers(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		odd, weak := jwkRSA("odd"), jwkRSA("weak")
		odd["x5t"], odd["x5c"], weak["n"] = raw64([]byte(strings.Repeat("AB", 20))), []string{"no certificate"}, raw64(bytes.Repeat([]byte{0xff}, 128))
		idp, log := newIssuer(t, odd, weak), new(bytes.Buffer)
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: idp.URL}, Logger: slog.New(slog.NewTextHandler(log, nil))})
		if _, err := c.VerifyToken(t.Context(), mint(t, "RS256", rsaKey, with(), "kid", "odd")); err != nil {
			t.Errorf("a key with a wrong thumbprint: %v", err)
		}
		refetch(t, c)
		if n := strings.Count(log.String(), `kid=weak reason="invalid key: an RSA key of 1024 bits`); n != 1 {
			t.Errorf("%d lines name the skipped key:\n%s", n, log)
		}

		certificates, _ := json.Marshal(map[string]string{"f1": certificatePEM(t, ecKey)})
		idp.answer(http.StatusOK, certificates)
		if _, err := c.VerifyToken(t.Context(), mint(t, "ES256", ecKey, with(), "kid", "f1")); err != nil {
			t.Errorf("a map of certificates: %v", err)
		}
	})
}

func TestCheckTokenNamesTheCause(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp, now := newIssuer(t, jwkEd("d")), clock.Now().Unix()
		cfg := Config{JWT: JWTConfig{JWKSURL: idp.URL, Audience: "chat", Dial: sim.Dial}}
		for _, tt := range []struct{ token, want string }{
			{mint(t, "EdDSA", edKey, with("aud", []string{"account"})), `auth.jwt.audience is "chat", and the token has ["account"]`},
			{mint(t, "EdDSA", edKey, with("aud", "chat", "iat", now+40)), "iat is 40s ahead"},
			{mint(t, "EdDSA", edKey, with("aud", "chat", "exp", now-90)), "exp was 1m30s ago"},
			{mint(t, "EdDSA", edKey, with(), "kid", "x"), `no EdDSA key with the id "x"`},
			{mint(t, "HS256", hmacSecret, with(), "kid", brokerKeyID), "whoami"},
			{"an opaque access token", "not a JWT"},
		} {
			if _, err := CheckToken(t.Context(), cfg, tt.token); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("%v, want %s", err, tt.want)
			}
		}
		idp.answer(http.StatusNotFound, nil)
		if _, err := CheckToken(t.Context(), cfg, mint(t, "EdDSA", edKey, with())); err == nil || !strings.Contains(err.Error(), "status 404") {
			t.Errorf("a wrong jwks_url: %v", err)
		}
	})
}
