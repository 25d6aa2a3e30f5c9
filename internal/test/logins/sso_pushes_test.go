package logins

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestPushesWaitForTheProvider(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		service := pushtest.NewWebPush(t)
		p, o := startProvider(t, append(service.Set(), everyOnce, longLogin)...)
		all := o.Set
		settings := []string{"auth.register=open"}
		o.Set = slices.DeleteFunc(slices.Clone(all), func(s string) bool { return strings.HasPrefix(s, "auth.oidc.") })
		o.SetOf = func(string) []string { return settings }
		n := testcluster.Start(t, o)
		ssoAt(n, "").Must(t, "POST /users", object{"user": "ann", "password": "a long password"})
		ann := webtest.Login(t, n.Addr("web"), "ann", "a long password").Token
		restartWith := func(set []string) {
			settings = set
			n.Restart()
		}
		restartWith(all)
		l := logIn(t, p, n, joon)
		ssoAt(n, l.token).Must(t, "PUT /me/devices/laptop/push", object{"provider": "webpush", "token": service.Token("d")})
		ssoAt(n, ann).Must(t, "POST /rooms", object{"room": "r", "members": []string{l.user}})
		expectPush := func(text string, want bool) {
			t.Helper()
			ssoAt(n, ann).Must(t, "POST /rooms/r/messages", object{"data": object{"text": text}})
			sim.Sleep(t, 10*time.Second)
			hasText := func(push pushtest.Push) bool { return strings.Contains(push.Body, text) }
			if got := slices.ContainsFunc(service.Pushes("d"), hasText); got != want {
				t.Errorf("%s: pushed %v, want %v", text, got, want)
			}
		}
		expectPush("after the login", true)
		restartWith(nil)
		expectPush("without auth.oidc", false)
		restartWith(all)
		expectPush("with auth.oidc again", true)

		p.Behave(oidctest.Behaviour{Failure: "down"})
		for range 2 {
			skip(t, n, day)
			sim.Sleep(t, oneRound)
		}
		expectPush("during the suspension", false)
		p.Behave(oidctest.Behaviour{})
		sim.Sleep(t, oneRound)
		expectPush("after the confirmation", true)
	})
}
