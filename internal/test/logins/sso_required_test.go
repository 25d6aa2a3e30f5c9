package logins

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/config"
)

func TestRequiredSingleSignOnWarnsOfBots(t *testing.T) {
	set := []string{"auth.oidc.issuer=https://id.example", "auth.oidc.password_form=false"}
	for _, want := range []bool{true, false} {
		c, err := config.Load(config.Options{Set: set})
		if err != nil || strings.Contains(strings.Join(c.Warnings(), " "), "password_users") != want {
			t.Errorf("%v gives %q, %v", set, c.Warnings(), err)
		}
		set = append(set, "auth.oidc.password_users=bot")
	}
}

func TestRequiredSingleSignOnSuspendsPasswords(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		service := pushtest.NewWebPush(t)
		_, o := startProvider(t, append(service.Set(), "auth.register=open", "auth.oidc.password_users=bot")...)
		form := "auth.oidc.password_form=true"
		o.SetOf = func(string) []string { return []string{form} }
		n := testcluster.Start(t, o)
		credentials := func(user string) object { return object{"user": user, "password": "a long password"} }
		for _, user := range []string{"eva", "bot"} {
			ssoAt(n, "").Must(t, "POST /users", credentials(user))
		}
		login := ssoAt(n, "").Must(t, "POST /auth/login", object{"user": "eva", "password": "a long password", "device": "d"})
		token, renewal := login["token"].(string), object{"renewal": login["renewal"]}
		ssoAt(n, token).Must(t, "PUT /me/devices/d/push", object{"provider": "webpush", "token": service.Token("d")})
		bot := webtest.Login(t, n.Addr("web"), "bot", "a long password").Token
		ssoAt(n, bot).Must(t, "POST /rooms", object{"room": "r", "members": []string{"eva"}})
		isPushed := func(text string) bool {
			ssoAt(n, bot).Must(t, "POST /rooms/r/messages", object{"data": object{"text": text}})
			sim.Sleep(t, 10*time.Second)
			return slices.ContainsFunc(service.Pushes("d"), func(p pushtest.Push) bool { return strings.Contains(p.Body, text) })
		}

		form = "auth.oidc.password_form=false"
		n.Restart()
		expectRefusal(t, ssoAt(n, token), "GET /whoami", nil, http.StatusUnauthorized, "single sign-on")
		expectRefusal(t, ssoAt(n, ""), "POST /auth/renew", renewal, http.StatusUnauthorized, "single sign-on")
		expectRefusal(t, ssoAt(n, ""), "POST /auth/login", credentials("eva"), http.StatusUnauthorized, "single sign-on")
		expectRefusal(t, ssoAt(n, ""), "POST /users", credentials("new"), http.StatusForbidden, "single sign-on")
		ssoAt(n, "").Must(t, "POST /auth/login", credentials("bot"))
		if isPushed("during the suspension") {
			t.Error("the suspended account still gets pushes")
		}
		if got := n.Metric(`madang_alert{name="passwords_suspended"}`); got != 1 {
			t.Errorf("the alert is %v", got)
		}

		form = "auth.oidc.password_form=true"
		n.Restart()
		ssoAt(n, token).Must(t, "GET /whoami", nil)
		ssoAt(n, "").Must(t, "POST /auth/renew", renewal)
		if !isPushed("after it") {
			t.Error("the pushes stay suspended")
		}
	})
}
