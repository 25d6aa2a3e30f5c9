package shard_test

import (
	"bytes"
	"log/slog"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/shard"
)

// register creates the user kim in the namespace of a prefix such as "shop/", and logs them in.
func (w *world) register(n *testcluster.Node, prefix string) webtest.Caller {
	w.t.Helper()
	w.login(n, prefix+"admin").Must(w.t, "POST /users", map[string]any{"user": "kim", "password": "x"})
	return w.login(n, prefix+"kim")
}

func expectLoggedOut(t *testing.T, callers ...webtest.Caller) {
	t.Helper()
	for _, c := range callers {
		expectRefusal(t, c, "GET /whoami", nil, http.StatusUnauthorized, "unauthenticated")
	}
}

func TestRestoredClusterHasItsOwnTokens(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{})
		var backup bytes.Buffer
		w.must(w.old.Backup(&backup))
		ann, firstKim, firstOwner := w.login(w.old, "shop/ann"), w.register(w.old, ""), w.login(w.old, "later/admin")
		sim.Sleep(t, time.Millisecond)
		_, err := app.Restore(&w.config, &backup, "", slog.New(slog.DiscardHandler), w.must)
		w.must(err)
		n := w.startNew(testcluster.Options{})
		secondKim, admin := w.register(n, ""), w.login(n, "admin")
		say(t, at(ann, n), "still logged in")
		expectLoggedOut(t, at(admin, w.old), at(secondKim, w.old), at(firstKim, n), at(firstOwner, n))

		w.must(n.RetireTokenSecrets(t.Context()))
		expectLoggedOut(t, at(ann, n))
		w.must(n.RotateTokenSecret(t.Context()))
		say(t, secondKim, "with the first own secret")
		w.must(n.RetireTokenSecrets(t.Context()))
		expectLoggedOut(t, secondKim)
		say(t, w.login(n, "kim"), "with the second one")
	})
}

func TestMovedClusterHasItsOwnTokens(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{})
		ann, neighbour := w.login(w.old, "shop/ann"), w.login(w.old, "other/admin")
		w.must(w.move("shop"))
		n := w.startNew(testcluster.Options{})
		admin := w.login(n, "admin")
		admin.Must(t, "PUT /cluster/namespaces/other", map[string]any{"state": shard.Served, "confirm": "other"})
		say(t, at(ann, n), "still logged in")
		expectLoggedOut(t, at(admin, w.old), at(w.admin, n), at(neighbour, n))
		expectRefusal(t, at(w.login(n, "shop/ann"), w.old), "GET /whoami", nil, misdirected, "moved")
	})
}

func TestTokensEndWithTheirNamespace(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{})
		kim, withoutAccount, loggedOut := w.register(w.old, "shop/"), w.login(w.old, "shop/admin"), w.login(w.old, "shop/bob")
		loggedOut.Must(t, "POST /auth/logout", map[string]any{"all": true})
		w.deleteShop()
		w.change(shard.Served)
		next := w.register(w.old, "shop/")
		say(t, next, "of the next owner")
		expectLoggedOut(t, at(kim, w.old), at(withoutAccount, w.old), at(loggedOut, w.old))

		w.must(w.move("shop"))
		n := w.startNew(testcluster.Options{})
		say(t, at(next, n), "after a move")
		expectLoggedOut(t, at(withoutAccount, n))
	})
}

func TestRecoveryEndsTheTokensOfLostNamespaces(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		dir := t.TempDir()
		w := newWorld(t, 1, testcluster.Options{Dir: dir})
		w.deleteShop()
		kept := w.login(w.old, "kept/ann")
		say(t, kept, "first")
		w.old.Stop()
		w.must(os.CopyFS(w.config.Node.DataDir, os.DirFS(dir))) // the surviving node has nothing that follows
		w.old.Begin()
		w.admin = at(w.admin, w.old)
		w.change(shard.Served)
		var lost []webtest.Caller
		var invitations []string
		for _, ns := range []string{"shop", "later"} {
			admin := w.login(w.old, ns+"/admin")
			lost = append(lost, admin)
			invitations = append(invitations, admin.Must(t, "POST /auth/register_token", nil)["token"].(string))
		}
		w.old.Stop()

		_, err := app.Recover(&w.config, slog.New(slog.DiscardHandler), w.must)
		w.must(err)
		n := w.startNew(testcluster.Options{Set: []string{"auth.register=token"}})
		w.admin = at(w.admin, n)
		w.change(shard.Served)
		say(t, at(kept, n), "still logged in")
		register := func(token, user string) int {
			params := map[string]any{"user": user, "password": "x", "token": token}
			status, _ := webtest.Caller{Addr: n.At().Web}.Ask(t, "POST /users", params)
			return status
		}
		for i, ns := range []string{"shop", "later"} {
			next := w.login(n, ns+"/admin")
			w.admin.Must(t, "PUT /cluster/namespaces/"+ns, map[string]any{"state": shard.Served})
			say(t, next, "of the next owner")
			expectLoggedOut(t, at(lost[i], n))
			if status := register(invitations[i], "eve"); status != http.StatusUnauthorized {
				t.Errorf("the former registration token of %s gets %d", ns, status)
			}
			token := next.Must(t, "POST /auth/register_token", nil)["token"].(string)
			if status := register(token, "kim"); status != http.StatusCreated {
				t.Errorf("the new registration token of %s gets %d", ns, status)
			}
		}
	})
}
