package backup_test

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
)

type params = map[string]any

// replace stops a node, and starts its successor with a moment of its backup.
func (w *world) replace(n *testcluster.Node, at time.Time) *testcluster.Node {
	w.t.Helper()
	w.settle()
	n.Stop()
	sim.Sleep(w.t, time.Second)
	dir, err := w.restore(at, "")
	w.must(err)
	return w.start(dir)
}

func expectStatus(t *testing.T, n *testcluster.Node, c webtest.Caller, want int, op string, p params) {
	t.Helper()
	c.Addr = n.At().Web
	if got, answer := c.Ask(t, op, p); got != want {
		t.Errorf("%s: %d %v, want %d", op, got, answer, want)
	}
}

func TestRestoreKeepsEndedLogins(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		root, users := adminOf(t, n), map[string]webtest.Caller{}
		for _, name := range []string{"out", "deleted", "disabled", "reset", "stays", "second"} {
			root.Must(t, "POST /users", params{"user": name, "password": "x"})
			users[name] = webtest.Login(t, n.At().Web, name, "x")
		}
		for _, name := range []string{"closed/ann", "moved/ann"} {
			users[name] = webtest.Login(t, n.At().Web, name, "x")
			users[name].Must(t, "POST /rooms", params{"room": "r"})
		}
		at := w.settle()
		users["young"] = webtest.Login(t, n.At().Web, "young", "x")
		users["young"].Must(t, "POST /auth/logout", nil)
		users["out"].Must(t, "POST /auth/logout", nil)
		again := webtest.Login(t, n.At().Web, "out", "x")
		root.Must(t, "DELETE /users/deleted", params{"mode": "erase"})
		root.Must(t, "PATCH /users/disabled", params{"disabled": true})
		root.Must(t, "PATCH /users/reset", params{"password": "y"})
		root.Must(t, "PUT /cluster/namespaces/closed", params{"state": "deleted", "confirm": "closed"})
		root.Must(t, "PUT /cluster/namespaces/moved",
			params{"state": "moved", "confirm": "moved", "urls": []string{"https://new.example"}})

		ended := []string{"young", "out", "deleted", "disabled", "reset", "closed/ann"}
		for round := range 2 { // the second restore also keeps the logout in the first successor
			n = w.replace(n, at)
			for _, name := range ended {
				expectStatus(t, n, users[name], 401, "GET /rooms", nil)
				status := map[string]int{"deleted": 401, "disabled": 401}[name]
				login := params{"user": name, "password": "x"}
				expectStatus(t, n, webtest.Caller{}, cmp.Or(status, 200), "POST /auth/login", login)
			}
			expectStatus(t, n, users["moved/ann"], 421, "GET /rooms", nil)
			expectStatus(t, n, users["stays"], 200, "GET /rooms", nil)
			expectStatus(t, n, again, 200, "GET /rooms", nil)
			if round == 0 {
				adminOf(t, n).Must(t, "POST /auth/logout", params{"user": "second", "all": true})
				ended = append(ended, "second")
			}
		}
	})
}

func TestRestoreAppliesLaterRestrictions(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		root := adminOf(t, n)
		as := func(user string) webtest.Caller { return webtest.Login(t, n.At().Web, user, "x") }
		members := []string{"banned", "pardoned", "kicked", "back", "demoted", "muted", "auth0|erased", "stays"}
		for _, room := range []string{"r", "gone"} {
			root.Must(t, "POST /rooms", params{"room": room, "kind": "private", "members": members})
			root.Must(t, "POST /rooms/"+room+"/role", params{"user": "demoted", "role": "operator"})
		}
		root.Must(t, "POST /rooms", params{"room": "open", "kind": "public"})
		root.Must(t, "POST /users", params{"user": "robbed", "password": "the old password"})
		as("auth0|erased").Must(t, "POST /rooms/r/messages", params{"data": params{"text": "to be erased"}})
		at := w.settle()
		for _, room := range []string{"/rooms/r", "/rooms/gone"} {
			for _, act := range [][2]string{
				{"ban", "banned"},
				{"ban", "pardoned"},
				{"unban", "pardoned"},
				{"kick", "kicked"},
				{"kick", "back"},
				{"invite", "back"},
				{"mute", "muted"},
			} {
				root.Must(t, "POST "+room+"/"+act[0], params{"user": act[1]})
			}
			root.Must(t, "POST "+room+"/role", params{"user": "demoted", "role": "member"})
		}
		root.Must(t, "DELETE /rooms/gone", nil)
		root.Must(t, "PATCH /rooms/open", params{"kind": "private"})
		root.Must(t, "DELETE /users/{user}", params{"user": "auth0|erased", "mode": "erase"})
		root.Must(t, "PATCH /users/robbed", params{"password": "the new password"})
		as("stays").Must(t, "PUT /me/blocks/back", nil)

		for range 2 { // the second restore compares with the first successor
			n = w.replace(n, at)
			text := params{"data": "x"}
			for _, room := range []string{"/rooms/r", "/rooms/gone"} {
				for user, want := range map[string]int{"banned": 403, "pardoned": 403, "kicked": 403, "back": 200, "stays": 200} {
					expectStatus(t, n, as(user), want, "GET "+room+"/messages", nil)
				}
				expectStatus(t, n, as("muted"), 403, "POST "+room+"/messages", text)
				expectStatus(t, n, as("demoted"), 403, "POST "+room+"/kick", params{"user": "stays"})
			}
			expectStatus(t, n, as("stays"), 403, "GET /rooms/open/messages", nil)
			expectStatus(t, n, as("back"), 403, "POST /rooms/dm~back~stays/messages", text)
			history := fmt.Sprint(as("stays").Must(t, "GET /rooms/r/messages", nil))
			if strings.Contains(history, "to be erased") {
				t.Errorf("the history has an erased text: %s", history)
			}
			u, err := n.Store().User("chat", "robbed")
			w.must(err)
			chain, err := auth.New(t.Context(), auth.Config{Accounts: n.Store()})
			w.must(err)
			for _, password := range []string{"the old password", "the new password"} {
				id := auth.Identity{Namespace: "chat", User: "robbed"}
				if _, err := chain.CheckPassword(t.Context(), id, password, netip.Addr{}); err == nil || u.Hash == "" {
					t.Errorf("%s: %v, hash %q", password, err, u.Hash)
				}
			}
			chain.Close()
		}
	})
}

func TestLinksOfARestoreAreRevokedBeforeItsFirstStart(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		link := adminOf(t, n).Must(t, "POST /users/bob/password-link", nil)["token"]
		ann := webtest.Login(t, n.At().Web, "ann", "x")
		ann.Must(t, "PUT /me/devices/phone/keys", params{"keys": "identity"})
		ann.Must(t, "POST /me/devices/phone/keys/packages", params{"packages": []string{"one-time key"}})
		at := w.settle()
		n.Stop()
		dir, err := w.restore(at, "")
		w.must(err)
		if links, devices, err := app.RevokeLinks(dir, w.must); links != 1 || devices != 1 || err != nil {
			t.Fatalf("%d links, %d devices, %v", links, devices, err)
		}
		n = w.start(dir)
		expectStatus(t, n, webtest.Caller{}, 404, "POST /auth/password-link", params{"token": link})
		claimed := fmt.Sprint(adminOf(t, n).Must(t, "POST /users/ann/keys/claim", nil))
		if strings.Contains(claimed, "one-time") {
			t.Errorf("the claim gets %s", claimed)
		}
		n.Stop()
		if _, _, err := app.RevokeLinks(dir, w.must); err == nil || !strings.Contains(err.Error(), "has run") {
			t.Errorf("after the first start: %v", err)
		}
	})
}

func TestRestoreKeepsUsedLinksKeysAndSecrets(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		root, ann, nobody := adminOf(t, n), webtest.Login(t, n.At().Web, "ann", "x"), webtest.Caller{Addr: n.At().Web}
		used := root.Must(t, "POST /users/bob/password-link", params{"reset": true})["token"]
		unused := root.Must(t, "POST /users/cid/password-link", params{"reset": true})["token"]
		ann.Must(t, "PUT /me/devices/phone/keys", params{"keys": "identity"})
		ann.Must(t, "POST /me/devices/phone/keys/packages", params{"packages": []string{"first", "second"}})
		outdated := nobody.Must(t, "POST /auth/login", params{"user": "dan", "password": "x", "device": "d"})["renewal"]
		at := w.settle()
		nobody.Must(t, "POST /auth/password", params{"token": used, "password": "a long password"})
		root.Must(t, "POST /users/ann/keys/claim", nil)
		root.Must(t, "POST /cluster/tokens/rotate", nil)
		root.Must(t, "POST /cluster/tokens/retire", nil)
		newest := outdated
		for range 2 {
			newest = nobody.Must(t, "POST /auth/renew", params{"renewal": newest, "rotate": true})["renewal"]
		}
		afterRetirement := webtest.Login(t, n.At().Web, "ann", "x")

		n = w.replace(n, at)
		expectStatus(t, n, ann, 401, "GET /rooms", nil)
		expectStatus(t, n, afterRetirement, 200, "GET /rooms", nil)
		expectStatus(t, n, nobody, 404, "POST /auth/password-link", params{"token": used})
		expectStatus(t, n, nobody, 200, "POST /auth/password-link", params{"token": unused})
		expectStatus(t, n, nobody, 401, "POST /auth/renew", params{"renewal": outdated})
		expectStatus(t, n, nobody, 200, "POST /auth/renew", params{"renewal": newest})
		claimed := fmt.Sprint(adminOf(t, n).Must(t, "POST /users/ann/keys/claim", nil))
		if !strings.Contains(claimed, "second") {
			t.Errorf("the claim after the restore gets %s", claimed)
		}
	})
}

func TestRestoreKeepsLogoutsBeforeDamage(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		ann := webtest.Login(t, n.At().Web, "ann", "x")
		at := w.settle()
		ann.Must(t, "POST /auth/logout", nil)
		w.settle()
		adminOf(t, n).say("lost")
		n.Stop()
		w.flip(w.newest("/log/"))
		dir, err := w.restore(at, "")
		w.must(err)
		expectStatus(t, testcluster.Start(t, testcluster.Options{Dir: dir}), ann, 401, "GET /rooms", nil)
	})
}

func TestRestoreEndsLoginsOfANamespaceThatWasResumedLater(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		place := func(state string) {
			admin := webtest.Login(t, n.At().Web, "admin", "x")
			admin.Must(t, "PUT /cluster/namespaces/shop", params{"state": state, "confirm": "shop"})
			sim.Sleep(t, 10*time.Second)
		}
		webtest.Login(t, n.At().Web, "shop/ann", "x").Must(t, "POST /rooms", params{"room": "r"})
		place("deleted")
		at := w.settle()
		place("served")
		secret := []byte(strings.Repeat("s", 32))
		token, err := auth.IssueToken(secret, "shop/ann", auth.TokenClaims{}, time.Hour)
		w.must(err)
		w.settle()
		adminOf(t, n).say("after the token")
		w.settle()
		n.Stop()

		dir, err := w.restore(at, "")
		w.must(err)
		secretFile := filepath.Join(t.TempDir(), "secret")
		w.must(os.WriteFile(secretFile, secret, 0o600))
		n = w.start(dir, "auth.jwt.hmac_secret_file="+secretFile)
		place("served")
		expectStatus(t, n, webtest.Caller{Token: token}, 401, "GET /rooms", nil)
		token, err = auth.IssueToken(secret, "shop/ann", auth.TokenClaims{}, time.Hour)
		w.must(err)
		expectStatus(t, n, webtest.Caller{Token: token}, 200, "GET /rooms", nil)
	})
}
