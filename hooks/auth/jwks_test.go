package auth

import (
	"context"
	"crypto/ecdsa"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log/slog"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/internal/test/sim"
)

func raw64(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }

func jwkRSA(kid string) map[string]any {
	return map[string]any{
		"kty": "RSA", "kid": kid, "use": "sig", "alg": "RS256",
		"n": raw64(rsaKey.N.Bytes()), "e": raw64(big.NewInt(int64(rsaKey.E)).Bytes()),
	}
}

func jwkEC(kid string, key *ecdsa.PublicKey) map[string]any {
	point, err := key.Bytes() // 4, x, y
	if err != nil {
		panic(err)
	}
	return map[string]any{"kty": "EC", "kid": kid, "crv": "P-256", "x": raw64(point[1:33]), "y": raw64(point[33:])}
}

func jwkEd(kid string) map[string]any {
	return map[string]any{"kty": "OKP", "kid": kid, "crv": "Ed25519", "x": raw64(edPub)}
}

// issuer is a JWKS server with a configurable response.
type issuer struct {
	*httptest.Server
	hits atomic.Int64

	mu     sync.Mutex
	status int
	body   []byte
}

func newIssuer(t testing.TB, keys ...map[string]any) *issuer {
	i := &issuer{status: http.StatusOK}
	i.set(keys...)
	i.Server = sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		i.hits.Add(1)
		i.mu.Lock()
		defer i.mu.Unlock()
		w.WriteHeader(i.status)
		_, _ = w.Write(i.body)
	}))
	return i
}

func (i *issuer) set(keys ...map[string]any) {
	body, err := json.Marshal(map[string]any{"keys": keys})
	if err != nil {
		panic(err)
	}
	i.answer(http.StatusOK, body)
}

func (i *issuer) answer(status int, body []byte) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.status, i.body = status, body
}

func TestKeySet(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		oct := map[string]any{"kty": "oct", "kid": "sym", "k": raw64(hmacSecret)}
		encryption := jwkRSA("enc")
		encryption["use"] = "enc"
		otherAlg := jwkRSA("rs512")
		otherAlg["alg"] = "RS512"
		named := jwkEd("d2")
		named["alg"] = "Ed25519"
		broken := map[string]any{"kty": "RSA", "kid": "broken", "n": "!", "e": "AQAB"}
		idp := newIssuer(t, broken, oct, encryption, otherAlg, jwkRSA("r1"), jwkEC("e1", &ecKey.PublicKey), jwkEd("d1"), named, jwkEd("same"), jwkRSA("same"))
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: idp.URL}})
		sim.Settle() // the first fetch ends
		for _, tt := range []struct {
			name, token, want string
		}{
			{"RS256", mint(t, "RS256", rsaKey, with(), "kid", "r1"), ""},
			{"ES256", mint(t, "ES256", ecKey, with(), "kid", "e1"), ""},
			{"EdDSA", mint(t, "EdDSA", edKey, with(), "kid", "d1"), ""},
			{"Ed25519", mint(t, "EdDSA", edKey, with(), "kid", "d1", "alg", "Ed25519"), ""},
			{"Ed25519 of a key for Ed25519", mint(t, "EdDSA", edKey, with(), "kid", "d2", "alg", "Ed25519"), ""},
			{"two keys of one id", mint(t, "EdDSA", edKey, with(), "kid", "same"), ""},
			{"without key id", mint(t, "ES256", ecKey, with()), ""},
			{"key id of another kind of key", mint(t, "RS256", rsaKey, with(), "kid", "e1"), "key id is not in the key set"},
			{"unknown key id", mint(t, "RS256", rsaKey, with(), "kid", "r2"), "key id is not in the key set"},
			{"key id as a path", mint(t, "RS256", rsaKey, with(), "kid", "../r1"), "key id is not in the key set"},
			{"key id as a URL", mint(t, "RS256", rsaKey, with(), "kid", idp.URL), "key id is not in the key set"},
			{"for encryption", mint(t, "RS256", rsaKey, with(), "kid", "enc"), "key id is not in the key set"},
			{"for another algorithm", mint(t, "RS256", rsaKey, with(), "kid", "rs512"), "key id is not in the key set"},
			{"another key", mint(t, "RS256", otherRSA, with(), "kid", "r1"), "signature"},
			{"symmetric", mint(t, "HS256", hmacSecret, with(), "kid", "sym"), "no key for"},
			{"the token's own key", mint(t, "EdDSA", strangerEd, with(), "kid", "d1", "jwk", jwkEd("x"), "jku", idp.URL), "signature"},
		} {
			sim.Sleep(t, jwksOnDemand)
			id, err := c.VerifyToken(t.Context(), tt.token)
			if tt.want != "" {
				wantRefusal(t, fmt.Errorf("%s: %w", tt.name, err), CodeUnauthenticated, tt.want)
			} else if err != nil || describe(id) != "chat/alice jwt" {
				t.Errorf("%s: %+v, %v", tt.name, id, err)
			}
		}
		// One fetch at startup, and one more for each unknown key id.
		if n := idp.hits.Load(); n != 7 {
			t.Errorf("%d requests", n)
		}
	})
}

// TestKeySetChange checks that a token with a new key id is accepted at once, without waiting for the regular refresh.
// A withdrawn key is refused after the next fetch.
func TestKeySetChange(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp := newIssuer(t, jwkRSA("old"))
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: idp.URL}})
		old, fresh := mint(t, "RS256", rsaKey, with(), "kid", "old"), mint(t, "ES256", ecKey, with(), "kid", "new")
		if _, err := c.VerifyToken(t.Context(), old); err != nil {
			t.Fatal(err)
		}
		idp.set(jwkEC("new", &ecKey.PublicKey))
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() {
				if _, err := c.VerifyToken(t.Context(), fresh); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if n := idp.hits.Load(); n != 2 {
			t.Errorf("%d requests", n)
		}
		_, err := c.VerifyToken(t.Context(), old)
		wantRefusal(t, err, CodeUnauthenticated, "key id is not in the key set")
	})
}

// TestKeySetChangeDuringFetch checks that a new key id is accepted although the running fetch brings the set before it.
func TestKeySetChangeDuringFetch(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp := newIssuer(t, jwkRSA("old"))
		slow := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			idp.Config.Handler.ServeHTTP(w, r)
			sim.Stall(time.Second) // the response leaves when the handler returns
		}))
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: slow.URL}})
		sim.Settle()
		idp.set(jwkEC("new", &ecKey.PublicKey))
		if _, err := c.VerifyToken(t.Context(), mint(t, "ES256", ecKey, with(), "kid", "new")); err != nil {
			t.Fatal(err)
		}
		sim.ExpectTime(t, "the login ends after the second fetch", sim.Start, 2*time.Second, 2*time.Second)
	})
}

// TestKeySetOutOfReach checks that the start does not wait for the key set. Until the first set is loaded, tokens are
// refused with a retry time. Later the last valid set stays in use.
func TestKeySetOutOfReach(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp := newIssuer(t)
		idp.answer(http.StatusBadGateway, []byte("<html>"))
		token := mint(t, "RS256", rsaKey, with(), "kid", "r1")
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: idp.URL}})
		_, err := c.VerifyToken(t.Context(), token)
		if r := wantRefusal(t, err, CodeNoQuorum, "not available yet"); r.RetryAfter <= 0 {
			t.Error("no RetryAfter")
		}
		if err := c.KeysReady(); err == nil || !strings.Contains(err.Error(), "502") {
			t.Errorf("ready without keys: %v", err)
		}
		idp.answer(200, []byte(`{"keys":[]}`))
		refetch(t, c)
		if err := c.KeysReady(); err == nil || !strings.Contains(err.Error(), "no key") {
			t.Errorf("ready with an empty key set: %v", err)
		}
		idp.set(jwkRSA("r1"))
		refetch(t, c)
		if _, err := c.VerifyToken(t.Context(), token); err != nil {
			t.Fatal(err)
		}
		if err := c.KeysReady(); err != nil {
			t.Error(err)
		}
		for name, answer := range map[string]struct {
			status int
			body   string
		}{
			"an error":       {500, `{"keys":[]}`},
			"not JSON":       {200, `<html>`},
			"no keys member": {200, `{}`},
			"too large":      {200, `{"keys":[],"pad":"` + strings.Repeat("x", maxJWKS) + `"}`},
			"an empty set":   {200, `{"keys":[]}`},
			"no usable key":  {200, `{"keys":[{"kty":"oct","k":"AAAA"}]}`},
		} {
			idp.answer(answer.status, []byte(answer.body))
			refetch(t, c)
			if _, err := c.VerifyToken(t.Context(), token); err != nil {
				t.Errorf("after %s: %v", name, err)
			}
		}
		idp.set(jwkEd("d1")) // without r1
		refetch(t, c)
		_, err = c.VerifyToken(t.Context(), token)
		wantRefusal(t, err, CodeUnauthenticated, "not in the key set")
	})
}

// refetch makes the chain fetch its key set and waits for the result.
func refetch(t *testing.T, c *Chain) {
	t.Helper()
	c.jwks.demand.SetLimit(rate.Inf)
	for range 2 { // the first fetch may have begun before the change
		if !c.jwks.awaitFetch(t.Context(), c.jwks.keys.Load()) {
			t.Fatal("no fetch")
		}
	}
}

// TestKeySetSchedule checks the pauses between fetches. After failures they double from 5 s up to the regular 5 minutes.
func TestKeySetSchedule(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp := newIssuer(t)
		newChain(t, Config{JWT: JWTConfig{JWKSURL: idp.URL}})
		fetches := func(pauses ...time.Duration) {
			t.Helper()
			for _, pause := range pauses {
				sim.Sleep(t, 0)
				before := idp.hits.Load()
				sim.Sleep(t, pause*time.Second-time.Millisecond)
				early := idp.hits.Load() - before
				if sim.Sleep(t, time.Millisecond); early != 0 || idp.hits.Load() != before+1 {
					t.Fatalf("pause of %d s: %d fetches, %d of them early", pause, idp.hits.Load()-before, early)
				}
			}
		}
		fetches(5, 10, 20, 40, 80, 160, 300)
		idp.set(jwkEd("d1"))
		fetches(300, 300)
		idp.set()
		fetches(300, 5, 10)
	})
}

// TestUnknownKeyIDsFetchRarely checks that tokens with unknown key ids cause one fetch in 10 s.
func TestUnknownKeyIDsFetchRarely(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp := newIssuer(t, jwkEd("d1"))
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: idp.URL}})
		forged := mint(t, "EdDSA", edKey, with(), "kid", "d2")
		for _, step := range []struct {
			after time.Duration
			hits  int64
		}{{0, 2}, {0, 2}, {10*time.Second - time.Millisecond, 2}, {time.Millisecond, 3}} {
			sim.Sleep(t, step.after)
			_, err := c.VerifyToken(t.Context(), forged)
			wantRefusal(t, err, CodeUnauthenticated, "not in the key set")
			if n := idp.hits.Load(); n != step.hits {
				t.Errorf("%d fetches after %v, want %d", n, time.Since(sim.Start), step.hits)
			}
		}
	})
}

// TestKeySetSilentServer checks how long a login, a fetch and Close wait for an issuer that does not answer.
func TestKeySetSilentServer(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		ended := make(chan struct{}, 2)
		silent := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			<-r.Context().Done()
			ended <- struct{}{}
		}))
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: silent.URL}})
		for limit, wait := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: 3 * time.Second} {
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			began := time.Now()
			_, err := c.VerifyToken(ctx, mint(t, "RS256", rsaKey, with(), "kid", "r1"))
			cancel()
			wantRefusal(t, err, CodeNoQuorum, "not available yet")
			sim.ExpectTime(t, "the login is refused", began, wait, wait)
		}
		<-ended
		sim.ExpectTime(t, "the fetch ends", sim.Start, 10*time.Second, 10*time.Second)
		sim.Sleep(t, 6*time.Second)
		c.Close()
		<-ended
		sim.ExpectTime(t, "Close cancels the second fetch", sim.Start, 16*time.Second, 16*time.Second)
	})
}

func TestKeySetRedirects(t *testing.T) {
	s, err := newKeySet(JWTConfig{JWKSURL: "https://idp.example/keys"}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	for to, allowed := range map[string]bool{
		"https://other.example/": true, "http://127.0.0.1:8000/": true, "http://[::1]/": true, "http://localhost/": true,
		"http://idp.example/": false, "http://169.254.169.254/": false, "ftp://idp.example/": false,
	} {
		u, err := url.Parse(to)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.client.Load().CheckRedirect(&http.Request{URL: u}, make([]*http.Request, 1)); (err == nil) != allowed {
			t.Errorf("%s: %v", to, err)
		}
		if err := s.client.Load().CheckRedirect(&http.Request{URL: u}, make([]*http.Request, 3)); err == nil {
			t.Errorf("a third redirect to %s is followed", to)
		}
	}
}

func TestParseKeySetIsBounded(t *testing.T) {
	var keys []map[string]any
	for i := range 200 {
		keys = append(keys, jwkEd(fmt.Sprint(i)))
	}
	body, _ := json.Marshal(map[string]any{"keys": keys})
	got, skipped, err := parseKeySet(body)
	if err != nil || len(got) != maxJWKSKeys || len(skipped) != 200-maxJWKSKeys {
		t.Errorf("%d keys, %d skipped, %v", len(got), len(skipped), err)
	}
}

func FuzzParseKeySet(f *testing.F) {
	body, _ := json.Marshal(map[string]any{"keys": []any{jwkEd("d"), jwkRSA("r"), jwkEC("e", &ecKey.PublicKey)}})
	f.Add(body)
	f.Add([]byte(`{"keys":[{"kty":"EC","crv":"P-256","x":"AA","y":"AA"},{"kty":"RSA","n":"AA","e":"AAAAAAAAAAAAAAAA"}]}`))
	f.Add([]byte(`{"keys":null}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		keys, _, err := parseKeySet(body)
		if err != nil {
			return
		}
		for _, list := range keys {
			for _, k := range list {
				if alg, err := algorithmOf(k.key); err != nil || alg != k.alg {
					t.Fatalf("a key of %T for %s: %v", k.key, k.alg, err)
				}
				token{alg: k.alg, signed: "a.b", signature: []byte("x")}.verifiedBy([]any{k.key})
			}
		}
	})
}
