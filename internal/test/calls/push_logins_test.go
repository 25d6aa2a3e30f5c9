package calls

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	day              = 24 * time.Hour
	pushIssuerSecret = "the secret of the issuer in a test"
)

// loginWorld is a node without --dev. The user reg is registered, hook logs in by auth.http, and the others have tokens
// of an issuer.
type loginWorld struct {
	*world
	settings []string // read at each startup
}

func newLoginWorld(t *testing.T, level int) *loginWorld {
	plain, mock := newWorld(t)
	hook := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"result":"allow"}`)
	}))
	w := &loginWorld{plain, []string{"auth.register=open"}}
	w.node = testcluster.Start(t, testcluster.Options{
		Prod: true, Level: level, Set: mock.Set(),
		SetOf: func(string) []string { return w.settings },
	})
	chat.MustRequest(t, w.node, "", "POST /users", `{"user":"reg","password":"a long password"}`)
	w.settings = []string{
		"auth.jwt.hmac_secret_file=" + writePushFile(t, pushIssuerSecret),
		"auth.http.url=" + hook.URL, "auth.http.allow_private=true",
	}
	w.node.Restart()
	for _, user := range []string{"reg", "hook"} {
		var login struct{ Token string }
		chat.Post(t, w.node, "/auth/login", "", fmt.Sprintf(`{"user":%q,"password":"a long password"}`, user), &login)
		w.logins[user] = login.Token
	}
	for _, user := range []string{"ann", "idle", "active"} {
		w.logins[user] = w.issue(user, pushIssuerSecret, 1000*day)
	}
	w.room("r", "reg", "hook", "idle", "active")
	return w
}

func (w *loginWorld) issue(user, secret string, ttl time.Duration) string {
	token, err := auth.IssueToken([]byte(secret), user, auth.TokenClaims{}, ttl)
	if err != nil {
		w.t.Fatal(err)
	}
	return token
}

// restartAfter lets time pass while the node is stopped.
func (w *loginWorld) restartAfter(d time.Duration) {
	w.node.Stop()
	sim.Sleep(w.t, d)
	w.node.Begin()
}

func (w *loginWorld) use(user, device string) {
	mqtttest.Dial(w.t, w.node.At(), mqtttest.Options{User: "-", Password: w.logins[user], ClientID: device}).Disconnect()
	sim.Sleep(w.t, time.Second)
}

func (w *loginWorld) expectNotified(users ...string) {
	w.t.Helper()
	w.say("r", "hi")
	for i := range users {
		users[i] += ": ann: hi"
	}
	w.expect(time.Minute, users...)
}

func TestUncheckedLoginLosesPushesAfter90Days(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newLoginWorld(t, 0)
		w.restartAfter(89 * day)
		w.use("active", "phone")
		w.use("idle", "laptop")
		w.expectNotified("reg", "hook", "idle", "active")

		w.restartAfter(2 * day)
		w.expectNotified("reg", "active")
		if got := w.call("idle", "POST /users/idle/push", `{"title":"test"}`); !strings.Contains(got, "90 days") {
			t.Errorf("push.send: %s", got)
		}
		w.use("idle", "phone")
		w.expectNotified("reg", "idle", "active")
	})
}

func TestOldPushTokensExpire90DaysAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newLoginWorld(t, 7)
		w.restartAfter(100 * day)
		w.expectNotified("reg", "hook", "idle", "active")
		w.node.RestartAtNewestLevel()
		w.restartAfter(89 * day)
		w.expectNotified("reg", "hook", "idle", "active")
		w.restartAfter(2 * day)
		w.expectNotified("reg")
	})
}

func TestPushesFollowTheConfiguration(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newLoginWorld(t, 0)
		all := w.settings
		w.settings = all[:1]
		w.node.Restart()
		w.expectNotified("reg", "idle", "active")

		next := strings.Repeat("n", 32)
		w.settings = append([]string{"auth.jwt.hmac_secret_file=" + writePushFile(t, next)}, all[1:]...)
		w.node.Restart()
		w.logins["ann"], w.logins["active"] = w.issue("ann", next, day), w.issue("active", next, day)
		w.use("active", "phone")
		w.expectNotified("reg", "hook", "active")
	})
}

func TestExpiredTokenLogsOutOnlyItsDevice(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newLoginWorld(t, 0)
		old := w.issue("idle", pushIssuerSecret, time.Minute)
		w.restartAfter(day)
		newer := w.issue("idle", pushIssuerSecret, time.Minute)
		chat.MustRequest(t, w.node, newer, "PUT /me/devices/tablet/push", `{"provider":"other","token":"t"}`)
		for _, body := range []string{`{"all":true}`, `{"device":"tablet"}`, `{"device":"x"}`, `{"user":"reg","all":true}`} {
			if code, _ := chat.Request(t, w.node, old, "POST /auth/logout", body).Code(); code != "token_expired" {
				t.Errorf("%s: %q", body, code)
			}
		}
		if r := chat.Request(t, w.node, old+"x", "POST /auth/logout", `{"device":"phone"}`); r.Status != 401 {
			t.Errorf("a wrong signature: %v", r)
		}
		chat.MustRequest(t, w.node, old, "POST /auth/logout", `{"device":"phone"}`)
		chat.MustRequest(t, w.node, w.logins["hook"], "POST /auth/logout", `{}`)
		w.expectNotified("reg", "active")
	})
}
