package shard_test

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func lineageOf(t *testing.T, n *testcluster.Node) string {
	t.Helper()
	id, _ := webtest.Caller{Addr: n.At().Web}.Must(t, "GET /connect", nil)["lineage"].(string)
	if id == "" {
		t.Fatal("the node has no lineage id")
	}
	return id
}

func TestOnlyACopyGetsAnotherLineageID(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w, backupDir := newCommandWorld(t)
		say(t, w.login(w.old, "shop/ann"), "hello")
		original := lineageOf(t, w.old)
		after := func(args ...string) string {
			w.config.Node.DataDir = t.TempDir()
			w.mustRun(nil, args...)
			n := w.startNew(testcluster.Options{})
			defer n.Stop()
			return lineageOf(t, n)
		}
		sim.Sleep(t, 2*time.Second)
		moved := after("namespace", "move", "shop", backupDir, "--to", newURLs[0],
			"--server", "http://"+w.admin.Addr, "--token", w.admin.Token)
		w.old.Stop()
		restore := []string{"restore", "--at", "latest", backupDir}
		restored, copied, again := after(restore...), after(append(restore, "--copy")...), after(append(restore, "--copy")...)
		if moved != original || restored != original || copied == original || again == copied {
			t.Errorf("original %s, moved %s, restored %s, copies %s and %s", original, moved, restored, copied, again)
		}
	})
}
