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
	day       = 24 * time.Hour
	longLogin = "auth.login_ttl=100h"
)

// skip lets time pass while the node is stopped, which takes no simulated heartbeats.
func skip(t *testing.T, n *testcluster.Node, d time.Duration) {
	t.Helper()
	n.Stop()
	sim.Sleep(t, d)
	n.Restart()
}

func TestLoginIsSuspendedADayAfterTheFirstFailure(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, everyOnce, longLogin)
		n := testcluster.Start(t, o)
		l := logIn(t, p, n, joon)
		l.addPush(t, n)
		expectAlert := func(want float64) {
			t.Helper()
			if got := n.Metric(`madang_alert{name="sso_failing"}`); got != want {
				t.Errorf("the alert is %v, want %v", got, want)
			}
		}
		for range 2 { // a confirmation starts the day again
			p.Behave(oidctest.Behaviour{Failure: "down"})
			skip(t, n, day) // the time without an attempt does not count
			sim.Sleep(t, oneRound)
			skip(t, n, day-2*time.Minute)
			sim.Sleep(t, 90*time.Second)
			l.mustRenew(t, n)
			expectAlert(1)
			v5 := mqtttest.Flavour{Version: mqtttest.V5}
			online := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "-", Password: l.token})
			sim.Sleep(t, 30*time.Second+oneRound)

			online.Ended()
			expectRefusal(t, ssoAt(n, l.token), "GET /whoami", nil, http.StatusUnauthorized, "suspended")
			if status, response := l.renew(t, n); status != http.StatusUnauthorized || response["revoked"] == true {
				t.Errorf("renew: %d %v", status, response)
			}

			p.Behave(oidctest.Behaviour{})
			sim.Sleep(t, oneRound)
			l.whoami(t, n)
			l.mustRenew(t, n)
			expectAlert(0)
			if !l.hasPush(t, n) {
				t.Error("the push token is deleted")
			}
		}
	})
}

func TestNewLoginLiftsASuspension(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		p, o := startProvider(t, "auth.oidc.refresh_interval=2m", longLogin)
		n := testcluster.Start(t, o)
		l := logIn(t, p, n, joon)
		p.Behave(oidctest.Behaviour{Failure: "invalid_client"})
		for range 2 {
			skip(t, n, day)
			sim.Sleep(t, 35*time.Second)
		}
		expectRefusal(t, ssoAt(n, l.token), "GET /whoami", nil, http.StatusUnauthorized, "suspended")
		p.Behave(oidctest.Behaviour{})
		logIn(t, p, n, joon).mustRenew(t, n)
		l.whoami(t, n)
	})
}
