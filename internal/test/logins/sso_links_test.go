package logins

import (
	"net/http"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	checkLink   = "POST /auth/password-link"
	oldPassword = "a long password"
)

// linking is a node with single sign-on, at which mia is a logged-in admin.
type linking struct {
	t     *testing.T
	p     *oidctest.Provider
	n     *testcluster.Node
	admin string // token
}

func startLinking(t *testing.T, p *oidctest.Provider, o testcluster.Options) *linking {
	t.Helper()
	n := testcluster.Start(t, o)
	return &linking{t: t, p: p, n: n, admin: logIn(t, p, n, mia).token}
}

func (w *linking) administer(op string, params object) object {
	w.t.Helper()
	return ssoAt(w.n, w.admin).Must(w.t, op, params)
}

// invite returns the token of a link for a user, who may exist.
func (w *linking) invite(user string) string {
	w.t.Helper()
	return w.administer("POST /users/{user}/password-link", object{"user": user, "reset": true})["token"].(string)
}

func (w *linking) params(subject, link string) object {
	w.t.Helper()
	params := authorize(w.t, w.p, w.n, w.n, subject)
	params["link"] = link
	return params
}

func (w *linking) redeem(subject, link, wantUser string) *ssoLogin {
	w.t.Helper()
	l := loginOf(ssoAt(w.n, "").Must(w.t, finish, w.params(subject, link)))
	if l.user != wantUser {
		w.t.Fatalf("%s has logged in as %s, want %s", subject, l.user, wantUser)
	}
	return l
}

func (w *linking) refuse(subject, link string, status int, text string) {
	w.t.Helper()
	expectRefusal(w.t, ssoAt(w.n, ""), finish, w.params(subject, link), status, text)
}

func (w *linking) deleteUser(user string) {
	w.t.Helper()
	w.administer("DELETE /users/{user}", object{"user": user, "mode": "erase"})
	sim.Eventually(w.t, "the deletion finishes", func() bool {
		u, err := w.n.Store().User("chat", user)
		return err == nil && u.Deletion == nil
	})
}

func TestLinkBindsAnAccountToAPerson(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce, longLogin)
		o.Set = append(o.Set, p.TokenSettings()...)
		p.SetUser("late", object{})
		w := startLinking(t, p, o)
		anybody, password := ssoAt(w.n, ""), object{"user": "jo", "password": oldPassword}
		w.administer("POST /users", object{"user": "jo", "password": oldPassword, "name": "Jo Imported"})
		before := loginOf(anybody.Must(t, "POST /auth/login", password))
		link := w.invite("jo")
		if got := anybody.Must(t, checkLink, object{"token": link}); got["password_only"] != nil {
			t.Errorf("the link is %v", got)
		}

		l := w.redeem(joon, link, "jo")
		if self := l.whoami(t, w.n); self["user"] != "jo" || self["name"] != "Jo Imported" || self["admin"] == true {
			t.Errorf("whoami: %v", self)
		}
		expectRefusal(t, ssoAt(w.n, before.token), "GET /whoami", nil, http.StatusUnauthorized, "")
		expectRefusal(t, anybody, "POST /auth/login", password, http.StatusUnauthorized, "")
		expectRefusal(t, anybody, checkLink, object{"token": link}, http.StatusNotFound, "was used")
		w.refuse("late", link, http.StatusNotFound, "was used")

		w.n.Restart()
		sim.Sleep(t, oneRound)
		l.mustRenew(t, w.n)
		w.redeem(joon, "", "jo")
		if phone := ssoAt(w.n, p.AccessToken(joon)).Must(t, "GET /whoami", nil); phone["user"] != "jo" {
			t.Errorf("the phone is %v", phone)
		}
		w.administer("PATCH /users/{user}", object{"user": "jo", "disabled": true})
		w.refuse(joon, "", http.StatusForbidden, "disabled")
		w.refuse(joon, w.invite("other"), http.StatusConflict, "already have the account jo;")
	})
}

func TestRefusalLeavesTheLinkValid(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, "auth.oidc.required_claims=groups=staff", "auth.admins=root")
		o.Set = append(o.Set, p.TokenSettings()...)
		p.SetUser("outsider", object{})
		p.SetUser("phone", object{"name": "Only On The Phone", "groups": []string{"staff"}})
		w := startLinking(t, p, o)
		link := w.invite("jo")
		w.refuse("outsider", link, http.StatusForbidden, "required_claims")
		w.refuse(mia, link, http.StatusConflict, "already have the account "+mia+";")
		ssoAt(w.n, p.AccessToken("phone")).Must(t, "GET /whoami", nil)
		sim.Eventually(t, "the login is recorded", func() bool {
			u, _ := w.n.Store().User("chat", "phone")
			return u != nil
		})
		w.refuse("phone", link, http.StatusConflict, "already have the account phone;")
		w.refuse(joon, link+"a", http.StatusNotFound, "incomplete")

		ofAdmin := w.invite("root")
		w.refuse(joon, ofAdmin, http.StatusForbidden, "needs a password")
		if got := ssoAt(w.n, "").Must(t, checkLink, object{"token": ofAdmin}); got["password_only"] != true {
			t.Errorf("the link of a configured admin is %v", got)
		}
		brief := w.administer("POST /users/{user}/password-link", object{"user": "brief", "ttl": 60})["token"].(string)
		sim.Sleep(t, 2*time.Minute)
		w.refuse(joon, brief, http.StatusUnauthorized, "expired")

		// The usual mistake is a login before the link is opened.
		early := logIn(t, p, w.n, joon)
		w.refuse(joon, link, http.StatusConflict, "already have the account "+early.user+";")
		w.deleteUser(early.user)
		w.redeem(joon, link, "jo")

		last := w.invite("last")
		w.deleteUser("phone")
		p.SetUser(mia, object{"groups": []string{"staff"}})
		logIn(t, p, w.n, mia)
		w.refuse("phone", last, http.StatusNotFound, "rights of its maker")
	})
}

func TestDeletedPersonNeverGetsTheNextOwnerOfTheName(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t)
		o.Set = append(o.Set, p.TokenSettings()...)
		p.SetUser("next", object{})
		w := startLinking(t, p, o)
		w.redeem(joon, w.invite("jo"), "jo")
		expectRefused := func() {
			t.Helper()
			sim.Sleep(t, time.Minute)
			w.refuse(joon, "", http.StatusForbidden, "was deleted")
			expectRefusal(t, ssoAt(w.n, p.AccessToken(joon)), "GET /whoami", nil, http.StatusUnauthorized, "was deleted")
		}
		w.deleteUser("jo")
		expectRefused()
		w.administer("POST /users", object{"user": "jo"})
		expectRefused()
		w.redeem("next", w.invite("jo"), "jo")
		expectRefused()
		w.redeem(joon, w.invite("jo2"), "jo2")
	})
}

func TestLinkOfADeskNeedsAnAgent(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, _ := startProvider(t)
		w := startLinking(t, p, testcluster.Options{Desk: true, Set: p.Settings()})
		atDesk := func(subject, link string) object {
			params := w.params(subject, link)
			params["namespace"] = "shop"
			return params
		}
		anybody := ssoAt(w.n, "")
		w.admin = loginOf(anybody.Must(t, finish, atDesk(mia, ""))).token
		link := w.invite("jo")
		w.refuse(joon, link, http.StatusForbidden, "another namespace")
		expectRefusal(t, anybody, finish, atDesk(joon, link), http.StatusForbidden, "not an agent")
		w.administer("POST /rooms/desk/invite", object{"user": "jo"})
		for _, link := range []string{link, ""} {
			if agent := loginOf(anybody.Must(t, finish, atDesk(joon, link))); agent.user != "shop/jo" {
				t.Errorf("the agent is %s", agent.user)
			}
		}
		if inChat := logIn(t, p, w.n, joon); inChat.user == "jo" {
			t.Error("the link of a desk has given the person a name in the chat")
		}
	})
}
