package webhook

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// secretFile writes the secret of the example to a file.
func secretFile(t *testing.T) string {
	t.Helper()
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(exampleSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	return secret
}

// endpoint returns an Endpoint for a server of the test.
func endpoint(t *testing.T, url string, change ...func(*Target)) *Endpoint {
	t.Helper()
	target := Target{URL: url, SecretFile: secretFile(t), AllowPrivate: true, Timeout: 10 * time.Second}
	for _, f := range change {
		f(&target)
	}
	e, err := NewEndpoint(target)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	return e
}

// Endpoints follow no redirects and read a limited part of a response. Without allow_private they refuse addresses of
// this machine.
func TestEndpointIsCareful(t *testing.T) {
	asked := 0
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked++
		switch r.URL.Path {
		case "/away":
			http.Redirect(w, r, "/other", http.StatusTemporaryRedirect)
		case "/other":
			t.Error("a redirect was followed")
		case "/long":
			for range 1000 {
				if _, err := w.Write(make([]byte, 1<<10)); err != nil {
					return
				}
			}
		case "/busy":
			w.Header().Set("Retry-After", "7")
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer srv.Close()
	ctx := context.Background()
	if a, err := endpoint(t, srv.URL+"/away").Post(ctx, "1", nil); err != nil || a.Status != http.StatusTemporaryRedirect || a.OK() {
		t.Errorf("redirected: %+v, %v", a, err)
	}
	if a, err := endpoint(t, srv.URL+"/long").Post(ctx, "1", nil); err != nil || len(a.Body) != outbound.MaxAnswer || !a.Cut {
		t.Errorf("a long answer: %d bytes, cut %v, %v", len(a.Body), a.Cut, err)
	}
	if a, err := endpoint(t, srv.URL+"/busy").Post(ctx, "1", nil); err != nil || a.RetryAfter != 7*time.Second {
		t.Errorf("busy: %+v, %v", a, err)
	}
	before := asked
	closed := endpoint(t, strings.Replace(srv.URL, "http:", "https:", 1), func(t *Target) { t.AllowPrivate = false })
	if _, err := closed.Post(ctx, "1", nil); !errors.Is(err, outbound.ErrAddress) || strings.Contains(err.Error(), "https:") {
		t.Errorf("to this machine: %v", err)
	}
	if asked != before {
		t.Error("it was asked all the same")
	}
}

// The guard also checks the addresses of Target.Dial. A receiver that does not answer fails after the time-out.
func TestEndpointOnAnotherNetwork(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		srv := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
		var dialled atomic.Int64
		inMemory := func(t *Target) {
			t.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				dialled.Add(1)
				return sim.Dial(ctx, network, address)
			}
		}
		for name, e := range map[string]*Endpoint{
			"a private address": endpoint(t, "https://"+srv.Listener.Addr().String(), inMemory, func(t *Target) { t.AllowPrivate = false }),
			"a name":            endpoint(t, "http://localhost", inMemory),
		} {
			if _, err := e.Post(t.Context(), "1", nil); !errors.Is(err, outbound.ErrAddress) || dialled.Load() != 0 {
				t.Errorf("%s: %v, %d connections", name, err, dialled.Load())
			}
		}
		began := time.Now()
		if _, err := endpoint(t, srv.URL, inMemory).Post(t.Context(), "1", nil); err == nil || dialled.Load() != 1 {
			t.Errorf("a silent receiver: %v, %d connections", err, dialled.Load())
		}
		sim.ExpectTime(t, "the request fails", began, 10*time.Second, 10*time.Second)
	})
}

// The id in the header contains no dots, because dots separate the signed parts. Ids without a dot stay as they are.
func TestIdsHoldNoDots(t *testing.T) {
	signer, err := ParseSecrets(exampleSecret)
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	srv := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		got = r.Header.Get(HeaderID)
		seconds, err := strconv.ParseInt(r.Header.Get(HeaderTimestamp), 10, 64)
		if err != nil || r.Header.Get(HeaderSignature) != signer.Sign(got, seconds, []byte("{}")) {
			t.Errorf("%s is not the id that was signed", got)
		}
	}))
	defer srv.Close()
	e := endpoint(t, srv.URL)
	for id, want := range map[string]string{
		"chat/general/42": "chat/general/42", "shop.eu/support.de/7": "shop,eu/support,de/7", "chat/bob/user.online-5": "chat/bob/user,online-5",
	} {
		if a, err := e.Post(t.Context(), id, []byte("{}")); err != nil || !a.OK() || got != want {
			t.Errorf("%s was sent as %s, want %s: %v", id, got, want, err)
		}
	}
}

// A certificate of a private authority is trusted with ca_file, and only with it.
func TestReceiverOfAPrivateAuthority(t *testing.T) {
	dir := t.TempDir()
	ca := certtest.New(t)
	srv := tlsServer(t, ca, dir)
	if _, err := endpoint(t, srv.URL).Post(t.Context(), "1", nil); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("without ca_file: %v", err)
	}
	e := endpoint(t, srv.URL, func(t *Target) { t.CAFile = filepath.Join(dir, "ca.pem") })
	if a, err := e.Post(t.Context(), "1", nil); err != nil || !a.OK() {
		t.Errorf("with ca_file: %+v, %v", a, err)
	}
	if _, err := NewEndpoint(Target{URL: srv.URL, AllowPrivate: true, SecretFile: secretFile(t), CAFile: dir + "/missing"}); err == nil ||
		!strings.Contains(err.Error(), "ca_file") {
		t.Errorf("a file that is missing: %v", err)
	}
}

// tlsServer answers 200 over TLS. It writes the certificate of its authority to dir/ca.pem.
func tlsServer(t *testing.T, ca *certtest.Authority, dir string) *httptest.Server {
	t.Helper()
	ca.File(t, dir)
	pair, err := tls.LoadX509KeyPair(ca.Issue(t, filepath.Join(dir, "receiver.pem")))
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	srv.StartTLS()
	t.Cleanup(srv.Close)
	return srv
}

// Webhooks use the proxy of the environment. Receivers in a private network are reached directly.
func TestProxyOfTheEnvironment(t *testing.T) {
	var asked atomic.Pointer[string]
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Store(&r.RequestURI)
		w.WriteHeader(http.StatusForbidden) // it refuses every connection
	}))
	defer proxy.Close()
	t.Setenv("HTTPS_PROXY", proxy.URL)
	t.Setenv("HTTP_PROXY", proxy.URL)
	t.Setenv("NO_PROXY", "")
	public := func(t *Target) { t.AllowPrivate = false }
	if _, err := endpoint(t, "https://receiver.invalid/hook", public).Post(t.Context(), "1", nil); err == nil {
		t.Error("the proxy refused, and the event was sent")
	}
	if got := asked.Load(); got == nil || *got != "receiver.invalid:443" {
		t.Fatalf("the proxy was asked for %v", got)
	}
	asked.Store(nil)
	srv := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer srv.Close()
	if a, err := endpoint(t, srv.URL).Post(t.Context(), "1", nil); err != nil || !a.OK() || asked.Load() != nil {
		t.Errorf("to a private network: %+v, %v", a, err)
	}
}
