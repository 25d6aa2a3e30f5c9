package logins

import (
	"net/http"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	interval  = 8 * time.Second
	everyOnce = "auth.oidc.refresh_interval=8s"
	oneRound  = interval*5/4 + time.Second // the leader has asked about each user by then
)

func TestRemovedUserLosesAccess(t *testing.T) {
	t.Parallel()
	alumni := object{"groups": []string{"alumni"}}
	for name, c := range map[string]struct {
		claims    object
		behaviour oidctest.Behaviour
	}{
		"disabled":              {},
		"removed from Dex":      {behaviour: oidctest.Dex},
		"forbidden":             {alumni, oidctest.Behaviour{Failure: "access_denied", FailureStatus: http.StatusForbidden}},
		"an old ID token":       {alumni, oidctest.Behaviour{OldIDToken: true}},
		"out of the last group": {object{}, oidctest.Behaviour{OldIDToken: true}},
		"out of the group":      {claims: alumni},
		"without an ID token":   {alumni, oidctest.Behaviour{NoNewIDToken: true}},
		"conditional access":    {object{"groups": []string{"staff"}}, oidctest.Behaviour{Failure: "interaction_required"}},
		"only the name fails":   {alumni, oidctest.Behaviour{NoUserInfo: true}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sim.Always(t, func(t *testing.T) {
				p, o := startProvider(t, everyOnce, "auth.oidc.required_claims=groups=staff")
				n := testcluster.Start(t, o)
				l := logIn(t, p, n, joon)
				l.addPush(t, n)
				v5 := mqtttest.Flavour{Version: mqtttest.V5}
				online := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "-", Password: l.token})
				p.SetUser(joon, c.claims)
				p.Behave(c.behaviour)
				sim.Sleep(t, oneRound)

				online.Ended()
				expectRefusal(t, ssoAt(n, l.token), "GET /whoami", nil, http.StatusUnauthorized, "")
				if l.hasPush(t, n) {
					t.Error("the push token is still stored")
				}

				p.Behave(oidctest.Behaviour{})
				p.SetUser(joon, object{"groups": []string{"staff"}})
				logIn(t, p, n, joon).mustRenew(t, n)
				expectRefusal(t, ssoAt(n, l.token), "GET /whoami", nil, http.StatusUnauthorized, "")
				if status, response := l.renew(t, n); status != http.StatusUnauthorized || response["revoked"] == true {
					t.Errorf("renew: %d %v", status, response) // a revocation would delete the page's unsent messages
				}
			})
		})
	}
}

func TestRemovedUserLosesThePhoneToo(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce)
		o.Set = append(o.Set, p.TokenSettings()...)
		n := testcluster.Start(t, o)
		stays := logIn(t, p, n, joon)
		phone := &ssoLogin{user: logIn(t, p, n, mia).user, token: p.AccessToken(mia)}
		phone.addPush(t, n)
		p.SetUser(mia, nil)
		sim.Sleep(t, oneRound)
		expectRefusal(t, ssoAt(n, phone.token), "GET /whoami", nil, http.StatusUnauthorized, "")
		if phone.hasPush(t, n) {
			t.Error("the push token is still stored")
		}
		stays.mustRenew(t, n)

		p.SetUser(mia, object{}) // the refresh token had merely expired
		ssoAt(n, p.AccessToken(mia)).Must(t, "GET /whoami", nil)
	})
}

func TestRoleAndNameFollowTheProvider(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce)
		n := testcluster.Start(t, o)
		l := logIn(t, p, n, mia)
		link := ssoAt(n, l.token).Must(t, "POST /users/{user}/password-link", object{"user": "bob", "new": true})
		for _, group := range []string{"staff", "admins", "staff"} {
			p.SetUser(mia, object{"name": "Mia of " + group, "groups": []string{group}})
			sim.Sleep(t, oneRound)
			if self := l.whoami(t, n); self["admin"] != (group == "admins") || self["name"] != "Mia of "+group {
				t.Errorf("in %s: %v", group, self)
			}
		}
		password := object{"token": link["token"], "password": "a long password"}
		expectRefusal(t, ssoAt(n, ""), "POST /auth/password", password, http.StatusNotFound, "")
	})
}

func TestTroubleAtTheProviderLogsNobodyOut(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce, "auth.oidc.required_claims=groups=staff")
		n := testcluster.Start(t, o)
		l := logIn(t, p, n, mia)
		for _, b := range []oidctest.Behaviour{
			{Failure: "down"},
			{Failure: "invalid_client"},
			{Failure: "temporarily_unavailable"},
			{Failure: "access_denied", FailureStatus: http.StatusUnauthorized},
			{Failure: "invalid_request", FailureStatus: http.StatusTooManyRequests},
			{Failure: "invalid_request", FailureStatus: http.StatusInternalServerError},
			{Failure: "Not Found", FailureStatus: http.StatusNotFound},
			{WrongKey: true},
			{ThinIDToken: true, NoUserInfo: true},
			{ThinIDToken: true},
			{NoNewIDToken: true},
			{},
		} {
			p.Behave(b)
			p.RotateKey()
			sim.Sleep(t, oneRound)
			l.mustRenew(t, n)
			if l.whoami(t, n)["admin"] != true {
				t.Errorf("with %+v the user is no admin", b)
			}
		}
		logIn(t, p, n, joon) // with the new key
		p.SetUser(mia, nil)
		sim.Sleep(t, oneRound)
		expectRefusal(t, ssoAt(n, l.token), "GET /whoami", nil, http.StatusUnauthorized, "")
	})
}

func TestDemandingProviderConfirmsItsUsers(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce)
		p.Behave(oidctest.Behaviour{NeedsConsent: true, PostsSecret: true})
		n := testcluster.Start(t, o)
		l := logIn(t, p, n, joon)
		sim.Sleep(t, oneRound)
		l.mustRenew(t, n)
		p.SetUser(joon, nil)
		sim.Sleep(t, oneRound)
		expectRefusal(t, ssoAt(n, l.token), "GET /whoami", nil, http.StatusUnauthorized, "")
	})
}

func TestAccountsOfAPersonShareOneRefreshToken(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, _ := startProvider(t)
		p.Behave(oidctest.Dex)
		n := testcluster.Start(t, testcluster.Options{Desk: true, Set: append(p.Settings(), everyOnce)})
		atDesk := func(subject string) object {
			params := authorize(t, p, n, n, subject)
			params["namespace"] = "shop"
			return params
		}
		chat, notAgent := logIn(t, p, n, mia), logIn(t, p, n, joon)
		inbox := loginOf(ssoAt(n, "").Must(t, finish, atDesk(mia)))
		expectRefusal(t, ssoAt(n, ""), finish, atDesk(joon), http.StatusForbidden, "not an agent")
		sim.Sleep(t, 2*oneRound)
		if got := p.Refreshes(); got != 4 {
			t.Errorf("%d refreshes for two people in two intervals", got)
		}
		params := authorize(t, p, n, n, mia)
		params["device"] = "tablet"
		second := loginOf(ssoAt(n, "").Must(t, finish, params))
		sim.Sleep(t, oneRound)
		for _, l := range []*ssoLogin{chat, inbox, second, notAgent} {
			l.mustRenew(t, n)
		}

		p.SetUser(mia, nil)
		sim.Sleep(t, oneRound)
		for _, l := range []*ssoLogin{chat, inbox, second} {
			expectRefusal(t, ssoAt(n, l.token), "GET /whoami", nil, http.StatusUnauthorized, "")
		}
		notAgent.mustRenew(t, n)
	})
}

// The provider accepts each refresh token once, so a second user of a token would log the user out.
func TestOnlyTheLeaderRefreshes(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce)
		c := testcluster.StartCluster(t, 3, 0, o)
		old := c.Leader()
		l := logIn(t, p, old, joon)
		sim.Sleep(t, oneRound)
		c.Kill(old)
		sim.Sleep(t, 2*oneRound)
		if got := p.Refreshes(); got != 3 {
			t.Errorf("%d refreshes in three intervals", got)
		}
		l.mustRenew(t, c.LeaderOf(old))
	})
}

func TestShortRefreshTokenIsUsedInTime(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, "auth.oidc.refresh_interval=40s")
		p.Behave(oidctest.Behaviour{RefreshSeconds: 30})
		logIn(t, p, testcluster.Start(t, o), joon)
		sim.Sleep(t, 29*time.Second)
		if got := p.Refreshes(); got != 1 {
			t.Errorf("%d refreshes before the token expires", got)
		}
	})
}

func TestTokenIsDroppedAfterTheLastLogout(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce, "auth.login_ttl=5s")
		n := testcluster.Start(t, o)
		ssoAt(n, logIn(t, p, n, joon).token).Must(t, "POST /auth/logout", nil)
		sim.Sleep(t, 2*oneRound)
		if got := p.Refreshes(); got != 0 {
			t.Errorf("%d refreshes for a user without a login", got)
		}
		logIn(t, p, n, joon).mustRenew(t, n)
	})
}

func TestLoginWithoutRefreshTokenLastsADay(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce)
		p.Behave(oidctest.Behaviour{NoRefreshToken: true})
		n := testcluster.Start(t, o)
		l, end := logIn(t, p, n, joon), time.Now().Add(24*time.Hour)
		l.addPush(t, n)
		n.Stop()
		sim.Sleep(t, 24*time.Hour-time.Minute)
		n.Restart()
		status, response := l.renew(t, n)
		for _, field := range []string{"expires_at", "renewal_expires_at"} {
			if ms, _ := response[field].(float64); status != http.StatusOK || int64(ms) > end.UnixMilli() {
				t.Errorf("%s is after %d: %d %v", field, end.UnixMilli(), status, response)
			}
		}

		sim.Sleep(t, time.Minute+oneRound)
		if status, response := l.renew(t, n); status != http.StatusUnauthorized || response["revoked"] == true {
			t.Errorf("renew after a day: %d %v", status, response) // a revocation would delete the page's drafts
		}
		if l.hasPush(t, n) {
			t.Error("the push token is still stored")
		}
		logIn(t, p, n, joon).mustRenew(t, n)
		if status, _ := l.renew(t, n); status != http.StatusUnauthorized {
			t.Errorf("the next login has revived the old one: %d", status)
		}
	})
}

func TestAnotherIssuerGetsNoTokenAndNoAccount(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce)
		other, otherOptions := startProvider(t, everyOnce)
		set := o.Set
		o.Set, o.SetOf = nil, func(string) []string { return set }
		n := testcluster.Start(t, o)
		l := logIn(t, p, n, mia)
		set = otherOptions.Set
		n.Restart()

		expectRefusal(t, ssoAt(n, l.token), "GET /whoami", nil, http.StatusUnauthorized, "")
		sim.Sleep(t, oneRound)
		if got := other.Refreshes(); got != 0 {
			t.Errorf("the new issuer got %d tokens of the old one", got)
		}
		if logIn(t, other, n, mia).user == l.user {
			t.Error("the same subject of another issuer has the account")
		}
	})
}
