package app_test

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
)

// TestReadyWithTheKeysOfTheIssuer checks that a node is not ready while it cannot check tokens, which needs the
// issuer's keys. After the keys were loaded once, a restart works without the issuer.
func TestReadyWithTheKeysOfTheIssuer(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var up atomic.Bool
		issuer := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if !up.Load() {
				http.Error(w, "down", http.StatusServiceUnavailable)
				return
			}
			_, _ = io.WriteString(w, `{"keys":[{"kty":"OKP","crv":"Ed25519","kid":"k","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}`)
		}))
		c := load(t, "auth.jwt.jwks_url="+issuer.URL)
		a := start(t, c, options())
		waitReady(t, a, 503, "[-]auth: the keys of auth.jwt.jwks_url cannot be loaded: status 503")
		up.Store(true)
		if err := a.Reload(); err != nil {
			t.Fatal(err)
		}
		waitReady(t, a, 200, "ok")
		stop(t, a)

		up.Store(false)
		a = start(t, c, options())
		waitReady(t, a, 200, "ok")
	})
}

// waitReady waits until /readyz answers with the status and the text. That must take less than the pause between fetches.
func waitReady(t *testing.T, a *app.App, status int, text string) {
	t.Helper()
	defer sim.ExpectTime(t, "/readyz answers "+text, time.Now(), 0, sim.SettleTime)
	sim.Eventually(t, "/readyz answers "+text, func() bool {
		code, body := webtest.Get(t, "http://"+a.Addr("ops")+"/readyz")
		return code == status && strings.Contains(body, text)
	})
}
