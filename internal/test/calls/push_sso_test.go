package calls

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// signOn logs a user of the provider in to the chat page.
func (w *world) signOn(p *oidctest.Provider, user string) {
	var attempt struct{ URL, Verifier string }
	var login struct{ Token string }
	chat.Post(w.t, w.node, "/auth/oidc/start", "", fmt.Sprintf(`{"page":"%s/chat/"}`, oidctest.Site), &attempt)
	params := fmt.Sprintf(`{"code":%q,"verifier":%q}`, p.Authorize(w.t, attempt.URL, user).Get("code"), attempt.Verifier)
	chat.Post(w.t, w.node, "/auth/oidc/finish", "", params, &login)
	w.logins[user] = login.Token
}

// Each user has an account of single sign-on, and is named after the login that has set their push token.
func TestSuspendedSignOnGetsNoPushes(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		plain, mock := newWorld(t)
		w, p := &loginWorld{world: plain}, oidctest.Start(t)
		scopes, _ := auth.ParseScopes("send_as,users")
		key, line, err := auth.NewServiceKey("backend", "chat", scopes)
		if err != nil {
			t.Fatal(err)
		}
		w.node = testcluster.Start(t, testcluster.Options{
			Prod: true, Set: slices.Concat(mock.Set(), p.Settings(), p.TokenSettings(), []string{
				"auth.oidc.refresh_interval=8s", "auth.service_keys_file=" + writePushFile(t, line+"\n"),
			}),
		})
		for _, user := range []string{"page", "app", "backend"} {
			p.SetUser(user, oidctest.Claims{})
			w.signOn(p, user)
		}
		w.logins["ann"], w.logins["app"] = p.AccessToken("ann"), p.AccessToken("app")
		w.room("r", "page", "app")
		w.call("backend", "POST /rooms/r/join", "")
		token := fmt.Sprintf(`{"provider":"webpush","token":%q}`, w.tokenOf("backend"))
		chat.MustRequest(t, w.node, key, "PUT /me/devices/phone/push", token, "Madang-As: backend")
		expectLater := func(users ...string) {
			t.Helper()
			sim.Sleep(t, 15*time.Second)
			w.logins["ann"] = p.AccessToken("ann")
			w.expectNotified(users...)
		}

		p.Behave(oidctest.Behaviour{Failure: "server_error", FailureStatus: 500})
		expectLater("page", "app", "backend")
		w.restartAfter(day)
		expectLater()
		p.Behave(oidctest.Behaviour{})
		expectLater("page", "app", "backend")
	})
}
