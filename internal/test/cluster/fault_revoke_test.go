package cluster

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	issuerSecret = "the secret of an issuer, with over 32 bytes"
	aNight       = 8 * time.Hour
)

type params = map[string]any

// withIssuer returns options for nodes that accept the tokens of fromIssuer. Their clocks begin with an offset.
func (w *wallClocks) withIssuer(t *testing.T, offset time.Duration) testcluster.Options {
	t.Helper()
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte(issuerSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	o := w.options()
	o.Set = append(o.Set, "auth.jwt.hmac_secret_file="+file)
	w.Store("", offset)
	return o
}

func fromIssuer(t *testing.T, n *testcluster.Node, user string, age time.Duration) webtest.Caller {
	t.Helper()
	claims := jwt.MapClaims{"sub": user, "iat": time.Now().Add(-age).Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(issuerSecret))
	if err != nil {
		t.Fatal(err)
	}
	return webtest.Caller{Addr: n.At().Web, Token: token}
}

func expectLogin(t *testing.T, c webtest.Caller, want int) {
	t.Helper()
	if got, answer := c.Ask(t, "GET /whoami", nil); got != want {
		t.Errorf("status %d, want %d: %v", got, want, answer)
	}
}

func logOutAnn(t *testing.T, n *testcluster.Node) (status int, answer map[string]any) {
	t.Helper()
	return webtest.Login(t, n.At().Web, "admin", "x").Ask(t, "POST /auth/logout", params{"user": "ann", "all": true})
}

func TestRevocationsCoverTokensJustAfterAWakeUp(t *testing.T) {
	t.Parallel()
	type call struct {
		op     string
		params params
	}
	ann := params{"user": "ann"}
	create := call{"POST /users", ann}
	remove := call{"DELETE /users/{user}", params{"user": "ann", "mode": "anonymise"}}
	set := func(field string, value any) call { return call{"PATCH /users/ann", params{field: value}} }
	place := func(state string) call {
		return call{"PUT /cluster/namespaces/shop", params{"state": state, "confirm": "shop"}}
	}
	for name, tc := range map[string]struct {
		user                 string
		age                  time.Duration // of the token
		before, revoke, undo []call        // only revoke follows the wake-up at once
	}{
		"all logins":  {user: "ann", revoke: []call{{"POST /auth/logout", params{"user": "ann", "all": true}}}},
		"all devices": {user: "ann", revoke: []call{{"DELETE /users/{user}/devices", ann}}},
		"a password":  {user: "ann", before: []call{create}, revoke: []call{set("password", "a new password")}},
		"disabling": {
			user: "ann", before: []call{create}, revoke: []call{set("disabled", true)}, undo: []call{set("disabled", false)},
		},
		"a deletion":    {user: "ann", before: []call{create}, revoke: []call{remove}, undo: []call{create}},
		"a reused name": {user: "ann", age: time.Minute, before: []call{create, remove}, revoke: []call{create}},
		"a namespace":   {user: "shop/ann", revoke: []call{place("deleted")}, undo: []call{place("served")}},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				var clocks wallClocks
				n := testcluster.Start(t, clocks.withIssuer(t, -aNight))
				admin := webtest.Login(t, n.At().Web, "admin", "x")
				run := func(calls []call) {
					for _, c := range calls {
						admin.Must(t, c.op, c.params)
					}
					sim.Sleep(t, 3*time.Second)
				}
				fromIssuer(t, n, "shop/bob", 0).Must(t, "POST /rooms", params{"room": "club"})
				run(tc.before)
				clocks.Store("", time.Duration(0))
				old := fromIssuer(t, n, tc.user, tc.age)
				run(tc.revoke)
				run(tc.undo)
				expectLogin(t, old, http.StatusUnauthorized)
				expectLogin(t, fromIssuer(t, n, tc.user, 0), http.StatusOK)
			})
		})
	}
}

func TestLogoutTakesTheTimeOfMostVoters(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var clocks wallClocks
		c := testcluster.StartCluster(t, 3, 1, clocks.withIssuer(t, -aNight))
		leader, voter, replica := c.Leader(), c.Nodes[0], c.Nodes[3]
		if voter == leader {
			voter = c.Nodes[1]
		}
		for _, tc := range []struct {
			wrong, asked *testcluster.Node
			by           time.Duration
		}{
			{leader, leader, -aNight}, // the only node that has not noticed the wake-up
			{leader, leader, aYear},
			{leader, voter, aYear},
			{voter, voter, aYear},
			{voter, voter, 50 * time.Second},
			{replica, replica, aYear},
		} {
			clocks.Store("", time.Duration(0))
			clocks.Store(tc.wrong.Name(), tc.by)
			old := fromIssuer(t, voter, "ann", 0)
			expectLogin(t, old, http.StatusOK)
			if status, answer := logOutAnn(t, tc.asked); status != http.StatusOK {
				t.Fatalf("status %d: %v", status, answer)
			}
			sim.Sleep(t, 2*time.Second)
			expectLogin(t, old, http.StatusUnauthorized)
			expectLogin(t, fromIssuer(t, voter, "ann", 0), http.StatusOK)
			clocks.Delete(tc.wrong.Name())
		}
	})
}

func TestLogoutReportsNoSuccessWhileTheTimeIsUnknown(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var clocks wallClocks
		c := testcluster.StartCluster(t, 3, 0, clocks.withIssuer(t, -aNight))
		n := c.Followers()[0]
		clocks.Store(n.Name(), time.Duration(0))
		clocks.Store(c.Leader().Name(), aYear)
		ofIssuer, ofBroker := fromIssuer(t, n, "ann", 0), webtest.Login(t, n.At().Web, "ann", "x")
		if _, answer := logOutAnn(t, n); answer["code"] != "outcome_unknown" {
			t.Errorf("the answer is %v", answer)
		}
		expectLogin(t, ofBroker, http.StatusUnauthorized)
		webtest.Login(t, n.At().Web, "admin", "x").Must(t, "POST /users", params{"user": "bob"})

		clocks.Store("", time.Duration(0))
		sim.Sleep(t, time.Second)
		if status, answer := logOutAnn(t, n); status != http.StatusOK {
			t.Errorf("status %d: %v", status, answer)
		}
		expectLogin(t, ofIssuer, http.StatusUnauthorized)
	})
}

func TestLogoutUnderAWrongClockLocksNobodyOut(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var clocks wallClocks
		n := testcluster.Start(t, clocks.withIssuer(t, 0))
		expectTimeAhead(t, n, "first", 0)
		old := fromIssuer(t, n, "ann", 0)
		clocks.Store("", aYear)
		if status, answer := logOutAnn(t, n); status != http.StatusOK {
			t.Fatalf("status %d: %v", status, answer)
		}
		sim.Sleep(t, 2*time.Minute)
		clocks.Store("", time.Duration(0))
		sim.Sleep(t, 10*time.Second)
		expectLogin(t, old, http.StatusUnauthorized)
		expectLogin(t, fromIssuer(t, n, "ann", 0), http.StatusOK)
		expectFirstMessage(t, n)
	})
}

func TestMessagesGetTheRightTimeSoonAfterAWakeUp(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var clocks wallClocks
		c := testcluster.StartCluster(t, 3, 0, clocks.withIssuer(t, -aNight))
		clocks.Store(c.Leader().Name(), time.Duration(0))
		sim.Sleep(t, 40*time.Second)
		expectTimeAhead(t, c.Leader(), "one-clock", -aNight)
		clocks.Store("", time.Duration(0))
		sim.Sleep(t, 6*time.Second)
		expectTimeAhead(t, c.Leader(), "all-clocks", 0)
		if !c.Leader().Node().DestructionHeld() {
			t.Error("retention continues at once")
		}
	})
}
