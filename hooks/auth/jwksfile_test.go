package auth

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// A node that starts while the issuer is down verifies tokens with the keys of its last run.
func TestKeySetSurvivesARestart(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp := newIssuer(t, jwkRSA("r1"))
		cfg := JWTConfig{JWKSURL: idp.URL, JWKSCache: filepath.Join(t.TempDir(), "jwks.json")}
		token := mint(t, "RS256", rsaKey, with(), "kid", "r1")
		first := newChain(t, Config{JWT: cfg})
		if _, err := first.VerifyToken(t.Context(), token); err != nil {
			t.Fatal(err)
		}
		first.Close()
		if info, err := os.Stat(cfg.JWKSCache); err != nil || info.Mode().Perm() != 0o600 {
			t.Fatalf("%v, %v", info, err)
		}

		idp.answer(http.StatusServiceUnavailable, nil)
		second := newChain(t, Config{JWT: cfg})
		if err := second.KeysReady(); err != nil {
			t.Error(err)
		}
		if _, err := second.VerifyToken(t.Context(), token); err != nil {
			t.Error(err)
		}
		second.Close()

		// After a day the log warns that withdrawn keys are still accepted.
		for _, step := range []struct {
			after time.Duration
			warns bool
		}{{24 * time.Hour, false}, {time.Second, true}} {
			sim.Sleep(t, step.after)
			var log bytes.Buffer
			later := newChain(t, Config{JWT: cfg, Logger: slog.New(slog.NewTextHandler(&log, nil))})
			refetch(t, later)
			later.Close()
			if strings.Contains(log.String(), "withdrawn are still accepted") != step.warns {
				t.Errorf("log after %v: %s", time.Since(sim.Start), log.String())
			}
		}

		// Keys of another issuer and a damaged file are ignored.
		other := newIssuer(t)
		for name, change := range map[string]func(c *JWTConfig) error{
			"another URL": func(c *JWTConfig) error { c.JWKSURL = other.URL; return nil },
			"half a file": func(c *JWTConfig) error { return os.Truncate(c.JWKSCache, 100) },
		} {
			c := cfg
			if err := change(&c); err != nil {
				t.Fatal(err)
			}
			chain := newChain(t, Config{JWT: c})
			if err := chain.KeysReady(); err == nil {
				t.Errorf("%s: the stored keys are in use", name)
			}
			chain.Close()
		}
	})
}

// With auth.jwt.jwks_ca_file an issuer may have a certificate of a private authority. A reload reads that file again.
func TestKeySetOfAPrivateAuthority(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		dir := t.TempDir()
		ca := certtest.New(t)
		cert, key := ca.Issue(t, filepath.Join(dir, "issuer.pem"))
		idp := newIssuer(t, jwkRSA("r1"))
		srv := sim.UnstartedServer(t, idp.Config.Handler)
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			t.Fatal(err)
		}
		srv.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		srv.StartTLS()
		trusted := certtest.New(t).File(t, dir)                                  // by another authority
		dial := func(ctx context.Context, network, _ string) (net.Conn, error) { // the certificate names another address
			return sim.Dial(ctx, network, srv.Listener.Addr().String())
		}
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: "https://127.0.0.1", JWKSCAFile: trusted, Dial: dial}})
		refetch(t, c)
		if err := c.KeysReady(); err == nil || !strings.Contains(err.Error(), "certificate") {
			t.Fatalf("an authority that is not trusted: %v", err)
		}
		ca.File(t, dir)
		if err := c.Reload(); err != nil {
			t.Fatal(err)
		}
		refetch(t, c)
		if err := c.KeysReady(); err != nil {
			t.Error(err)
		}
		if _, err := New(t.Context(), Config{JWT: JWTConfig{JWKSURL: srv.URL, JWKSCAFile: dir + "/missing"}}); err == nil ||
			!strings.Contains(err.Error(), "auth.jwt.jwks_ca_file") {
			t.Errorf("a file that is missing: %v", err)
		}
	})
}

// TestFlippedBitInTheStoredKeySet checks that a node starts with the stored keys or with none, and that the next fetch
// repairs the file.
func TestFlippedBitInTheStoredKeySet(t *testing.T) {
	cfg := JWTConfig{JWKSURL: "https://127.0.0.1", JWKSCache: filepath.Join(t.TempDir(), "jwks.json")}
	body, err := json.Marshal(map[string]any{"keys": []any{jwkEd("d1")}})
	if err != nil {
		t.Fatal(err)
	}
	start := func(content []byte) *keySet {
		if err := os.WriteFile(cfg.JWKSCache, content, 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := newKeySet(cfg, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	at := time.UnixMilli(1795430000000)
	store := func(s *keySet) []byte {
		if err := s.file.write(body, at); err != nil {
			t.Fatal(err)
		}
		content, err := os.ReadFile(cfg.JWKSCache)
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	whole := store(start(nil))
	want := start(whole).keys.Load()
	if want == nil {
		t.Fatalf("no keys in %s", whole)
	}
	for damaged := range disktest.Flips(whole) {
		if got := start(damaged).keys.Load(); got != nil && !reflect.DeepEqual(got, want) {
			t.Fatalf("the node uses %s", damaged)
		}
	}
	older, _, _ := bytes.Cut(whole, []byte(`,"sum"`))
	older = fmt.Appendf(nil, "%s}", older)
	if got := start(older).keys.Load(); !reflect.DeepEqual(got, want) {
		t.Errorf("a file without a checksum gives %v", got)
	}
	for _, content := range [][]byte{older, bytes.Replace(whole, []byte("1795"), []byte("1794"), 1)} {
		if got := store(start(content)); !bytes.Equal(got, whole) {
			t.Errorf("after a fetch the file has %s", got)
		}
	}
}
