package logins

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestEachStepMayReachAnotherNode(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t)
		c := testcluster.StartCluster(t, 3, 0, o)
		leader, first, behind := c.Leader(), c.Followers()[0], c.Followers()[1]
		sim.Sleep(t, 5*time.Second)
		params := authorize(t, p, first, behind, mia)
		c.Isolate(behind)
		l := loginOf(ssoAt(leader, "").Must(t, finish, params))

		if self := l.whoami(t, first); self["user"] != l.user || self["name"] != "Mia Park" || self["admin"] != true {
			t.Errorf("whoami: %v", self)
		}
		expectRefusal(t, ssoAt(behind, l.token), "GET /whoami", nil, http.StatusServiceUnavailable, "")
		c.Heal()
		sim.Sleep(t, 20*time.Second)
		l.mustRenew(t, behind)
		if again := logIn(t, p, behind, mia); again.user != l.user {
			t.Errorf("the second login is that of %s, the first of %s", again.user, l.user)
		}
	})
}

func TestForgedLoginsAreRefused(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t)
		n := testcluster.Start(t, o)
		for name, b := range map[string]oidctest.Behaviour{
			"wrong issuer":     {Forged: object{"iss": "https://id.example.org"}},
			"wrong audience":   {Forged: object{"aud": "wiki"}},
			"another client":   {Forged: object{"aud": []string{"wiki", oidctest.ClientID}, "azp": "wiki"}},
			"expired":          {Forged: object{"exp": time.Now().Unix() - 1}},
			"no subject":       {Forged: object{"sub": ""}},
			"wrong key":        {WrongKey: true},
			"expired secret":   {Failure: "invalid_client"},
			"page of a proxy":  {Failure: "down"},
			"missing userinfo": {ThinIDToken: true, NoUserInfo: true},
		} {
			sim.Step(t, name, func(t *testing.T) {
				p.Behave(oidctest.Behaviour{})
				params := authorize(t, p, n, n, mia)
				p.Behave(b)
				expectRefusal(t, ssoAt(n, ""), finish, params, http.StatusServiceUnavailable, "login provider")
			})
		}
		// The node must refuse these even if the provider does not.
		for _, b := range []oidctest.Behaviour{{}, {IgnoresPKCE: true}} {
			p.Behave(b)
			stolen, own := authorize(t, p, n, n, mia), authorize(t, p, n, n, joon)
			stolen["verifier"] = own["verifier"]
			expectRefusal(t, ssoAt(n, ""), finish, stolen, http.StatusUnauthorized, "another browser")
			stolen["code"] = "invented"
			expectRefusal(t, ssoAt(n, ""), finish, stolen, http.StatusUnauthorized, "another browser")
			ssoAt(n, "").Must(t, finish, own)
			expectRefusal(t, ssoAt(n, ""), finish, own, http.StatusUnauthorized, "already used")
		}
	})
}

func TestBrowserReturnsOnlyToTheOwnPages(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t)
		n := testcluster.Start(t, o)
		for _, page := range []string{
			"https://evil.example/chat/", oidctest.Site + ".evil.example/chat/", "http://chat.example.com/chat/", "/chat/",
			oidctest.Site + "/chat/../files/", oidctest.Site + "/", "",
		} {
			expectRefusal(t, ssoAt(n, ""), "POST /auth/oidc/start", object{"page": page}, http.StatusForbidden, oidctest.Site)
		}
		for query, want := range map[string]string{
			"state=https://evil.example&code=1":            "",
			"code=1":                                       "",
			"state=inbox.1&code=1":                         "/support/inbox/#code=1&sso=inbox.1",
			"state=console.1&error=access_denied":          "/console/#error=access_denied&sso=console.1",
			"state=chat.1&code=1&iss=https://evil.example": "/chat/#error=the+response+is+from+another+issuer&sso=chat.1",
		} {
			values, _ := url.ParseQuery(query)
			if got := strings.TrimPrefix(callback(t, n, values), oidctest.Site); got != want {
				t.Errorf("%s leads to %q, want %q", query, got, want)
			}
		}
		again := ssoAt(n, "").Must(t, "POST /auth/oidc/start", object{"page": oidctest.Site + "/console/", "again": true})
		loginURL := again["url"].(string)
		if !strings.HasPrefix(loginURL, p.Issuer) || !strings.Contains(loginURL, "prompt=login") {
			t.Errorf("after a logout the login is at %s", loginURL)
		}
	})
}

func TestNodeStartsWhileTheProviderIsDown(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t)
		p.Behave(oidctest.Behaviour{Failure: "down"})
		n := testcluster.Start(t, o)
		page := object{"page": oidctest.Site + "/chat/"}
		expectRefusal(t, ssoAt(n, ""), "POST /auth/oidc/start", page, http.StatusServiceUnavailable, "login provider")
		p.Behave(oidctest.Behaviour{})
		sim.Sleep(t, 3*time.Second)
		logIn(t, p, n, mia)
	})
}

func TestRequiredClaimsLimitLogins(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, "auth.oidc.required_claims=groups=staff,email=*@example.com")
		n := testcluster.Start(t, o)
		for _, b := range []oidctest.Behaviour{{}, {ThinIDToken: true}} {
			p.Behave(b)
			for _, claims := range []object{
				{"groups": []string{"staff"}, "email": "ann@example.com"},
				{"groups": []string{"staff"}, "email": "ann@example.com", "email_verified": false},
				{"groups": []string{"staff"}, "email": "ann@notexample.com", "email_verified": true},
				{"groups": []string{"guests"}, "email": "ann@example.com", "email_verified": true},
			} {
				p.SetUser("ann", claims)
				expectRefusal(t, ssoAt(n, ""), finish, authorize(t, p, n, n, "ann"), http.StatusForbidden, "required_claims")
			}
			p.SetUser("ann", object{"groups": []string{"staff"}, "email": "Ann@Example.com", "email_verified": true})
			logIn(t, p, n, "ann")
		}
	})
}

func TestRequiredClaimsLimitTheIssuersTokens(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, "auth.oidc.required_claims=groups=staff")
		p.SetUser("eve", object{"groups": []string{"customers"}})
		for _, issuer := range []string{p.Issuer, ""} {
			o.Set = append(append(o.Set, p.TokenSettings()...), "auth.jwt.issuer="+issuer)
			n := testcluster.Start(t, o)
			ssoAt(n, p.AccessToken(mia)).Must(t, "GET /whoami", nil)
			expectRefusal(t, ssoAt(n, p.AccessToken("eve")), "GET /whoami", nil, http.StatusUnauthorized, "oidc.required_claims")
		}
	})
}

func TestNamesAndRolesOfOtherProviders(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const roles = "urn:zitadel:iam:org:project:roles"
		p, o := startProvider(t, "auth.oidc.required_claims="+roles+"=staff", "auth.oidc.admin_claims="+roles+"=boss")
		n := testcluster.Start(t, o)
		organization := object{"1001": "team.example.com"}
		for want, claims := range map[string]object{
			"Mia Holm": {"given_name": "Mia", "family_name": "Holm", "preferred_username": "mholm"},
			"Holm":     {"family_name": "Holm"},
			"박미아":      {"given_name": "미아", "family_name": "박"},
			"Dr. Holm": {"name": "Dr. Holm", "given_name": "Mia"},
		} {
			claims[roles] = object{"staff": organization, "boss": false}
			p.SetUser(want, claims)
			if self := logIn(t, p, n, want).whoami(t, n); self["name"] != want || self["admin"] == true {
				t.Errorf("%v is %v", claims, self)
			}
		}
		p.SetUser(mia, object{roles: object{"staff": organization, "boss": organization}})
		if self := logIn(t, p, n, mia).whoami(t, n); self["admin"] != true {
			t.Errorf("the boss is %v", self)
		}
		p.SetUser(joon, object{roles: object{"guest": object{"staff": "team.example.com"}}})
		expectRefusal(t, ssoAt(n, ""), finish, authorize(t, p, n, n, joon), http.StatusForbidden, "required_claims")
	})
}

func TestNobodyTakesOverALocalAccount(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, "auth.admins=admin", "auth.register=open", "node.accept_risks=open_registration")
		p.SetUser("admin", object{"preferred_username": "admin", "email": "admin"})
		n := testcluster.Start(t, o)
		ssoAt(n, "").Must(t, "POST /users", object{"user": "bob", "password": "a long password"})
		for _, subject := range []string{"admin", joon} {
			if self := logIn(t, p, n, subject).whoami(t, n); self["user"] == "admin" || self["admin"] == true {
				t.Errorf("%s is %v", subject, self)
			}
		}

		// With this setting, users of the provider choose their ids.
		o.Set = append(append(o.Set, p.TokenSettings()...), "auth.jwt.user_claim=preferred_username")
		n = testcluster.Start(t, o)
		ssoAt(n, "").Must(t, "POST /users", object{"user": "bob", "password": "a long password"})
		p.SetUser("1", object{"preferred_username": "ann"})
		logIn(t, p, n, "1")
		for name, status := range map[string]int{
			"admin": http.StatusForbidden, "Admin": http.StatusForbidden, "bob": http.StatusConflict, "ann": http.StatusConflict,
		} {
			p.SetUser("2", object{"preferred_username": name})
			expectRefusal(t, ssoAt(n, ""), finish, authorize(t, p, n, n, "2"), status, "another account")
		}
	})
}

// A password would outlive the user at the provider.
func TestAccountGetsNoPassword(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, "auth.register=open")
		n := testcluster.Start(t, o)
		admin, user := logIn(t, p, n, mia), logIn(t, p, n, joon)
		password := object{"user": user.user, "password": "a long password"}
		expectRefusal(t, ssoAt(n, ""), "POST /users", password, http.StatusConflict, "exists already")
		expectRefusal(t, ssoAt(n, admin.token), "PATCH /users/{user}", password, http.StatusConflict, "single sign-on")
		link := object{"user": user.user, "reset": true}
		expectRefusal(t, ssoAt(n, admin.token), "POST /users/{user}/password-link", link, http.StatusConflict,
			"single sign-on")
		if status, response := ssoAt(n, user.token).Ask(t, "PATCH /users/{user}", password); status == http.StatusOK {
			t.Errorf("the user has set a password: %v", response)
		}
	})
}

func TestPhoneAndPageShareAnAccount(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t)
		var jwt []string
		o.SetOf = func(string) []string { return jwt }
		n := testcluster.Start(t, o)
		early := logIn(t, p, n, joon)

		jwt = p.TokenSettings()
		n.Restart()
		sim.Sleep(t, time.Second)
		late := logIn(t, p, n, mia)
		for subject, want := range map[string]string{joon: early.user, mia: mia} {
			phone := ssoAt(n, p.AccessToken(subject)).Must(t, "GET /whoami", nil)
			if page := logIn(t, p, n, subject); phone["user"] != want || page.user != want {
				t.Errorf("%s is %s on the phone and %s on the page, want %s", subject, phone["user"], page.user, want)
			}
		}

		jwt = nil
		n.Restart()
		if got := logIn(t, p, n, mia).user; got != late.user {
			t.Errorf("without auth.jwt, %s has become %s", late.user, got)
		}
	})
}

func TestLogoutDisableAndDelete(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t)
		n := testcluster.Start(t, o)
		admin, user := ssoAt(n, logIn(t, p, n, mia).token), logIn(t, p, n, joon)
		expectRevoked := func() {
			t.Helper()
			expectRefusal(t, ssoAt(n, user.token), "GET /whoami", nil, http.StatusUnauthorized, "")
			if status, response := user.renew(t, n); status != http.StatusUnauthorized || response["revoked"] != true {
				t.Errorf("renew: %d %v", status, response)
			}
		}
		ssoAt(n, user.token).Must(t, "POST /auth/logout", nil)
		expectRevoked()

		user = logIn(t, p, n, joon)
		admin.Must(t, "PATCH /users/{user}", object{"user": user.user, "disabled": true})
		expectRevoked()
		expectRefusal(t, ssoAt(n, ""), finish, authorize(t, p, n, n, joon), http.StatusForbidden, "disabled")
		admin.Must(t, "PATCH /users/{user}", object{"user": user.user, "disabled": false})

		user = logIn(t, p, n, joon)
		_, export := ssoAt(n, user.token).Send(t, "GET /users/"+user.user+"/export", "")
		if !strings.Contains(string(export), `"subject":"`+joon) {
			t.Errorf("the export lacks the subject: %s", export)
		}
		admin.Must(t, "DELETE /users/{user}", object{"user": user.user, "mode": "erase"})
		expectRevoked()
		expectRefusal(t, ssoAt(n, ""), finish, authorize(t, p, n, n, joon), http.StatusForbidden, "deleted")
		sim.Sleep(t, 10*time.Second)
		admin.Must(t, "POST /users", object{"user": user.user})
		logIn(t, p, n, joon).whoami(t, n)
		expectRevoked()
	})
}

func TestOnlyAdminsAndAgentsEnterADesk(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, _ := startProvider(t)
		n := testcluster.Start(t, testcluster.Options{Desk: true, Set: p.Settings()})
		params := func(subject, namespace string) object {
			all := authorize(t, p, n, n, subject)
			all["namespace"] = namespace
			return all
		}
		id := logIn(t, p, n, joon).user
		expectRefusal(t, ssoAt(n, ""), finish, params(mia, "tenant"), http.StatusForbidden, "no support desk")
		expectRefusal(t, ssoAt(n, ""), finish, params(joon, "shop"), http.StatusForbidden, id)

		admin := loginOf(ssoAt(n, "").Must(t, finish, params(mia, "shop")))
		webtest.Caller{Addr: n.At().Web, Token: admin.token}.Must(t, "POST /rooms/desk/invite", object{"user": id})
		agent := loginOf(ssoAt(n, "").Must(t, finish, params(joon, "shop")))
		agent.mustRenew(t, n)
		if self := agent.whoami(t, n); agent.user != "shop/"+id || self["namespace"] != "shop" || self["admin"] == true {
			t.Errorf("%s is %v", agent.user, self)
		}
	})
}
