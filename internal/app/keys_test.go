package app_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/app"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// TestReadyWithTheKeysOfTheIssuer checks that a node is not ready while it cannot check tokens, which needs the
// issuer's keys. After the keys were loaded once, a restart works without the issuer.
func TestReadyWithTheKeysOfTheIssuer(t *testing.T) {
	var up atomic.Bool
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !up.Load() {
			http.Error(w, "down", http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, `{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"k","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}`)
	}))
	defer issuer.Close()
	c := load(t, "auth.jwt.jwks_url="+issuer.URL)
	start := func() *app.App {
		t.Helper()
		a, err := app.New(c, options())
		if err != nil {
			t.Fatal(err)
		}
		a.Start()
		select {
		case <-a.Ready():
		case <-time.After(patience):
			t.Fatal("the node does not answer clients")
		}
		return a
	}
	a := start()
	waitReady(t, a, 503, "[-]auth: the keys of auth.jwt.jwks_url cannot be loaded: status 503")
	up.Store(true)
	if err := a.Reload(); err != nil {
		t.Fatal(err)
	}
	waitReady(t, a, 200, "ok")
	stop(t, a)

	up.Store(false)
	a = start()
	waitReady(t, a, 200, "ok")
	stop(t, a)
}

// waitReady waits until /readyz answers with the status and the text.
func waitReady(t *testing.T, a *app.App, status int, text string) {
	t.Helper()
	got := ""
	for end := time.Now().Add(patience); time.Now().Before(end); {
		code, body := webtest.Get(t, "http://"+a.Addr("ops")+"/readyz")
		if got = body; code == status && strings.Contains(got, text) {
			return
		}
	}
	t.Fatalf("/readyz answers %s; want %d with %s", got, status, text)
}
