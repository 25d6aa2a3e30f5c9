package backup_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestRestoreOnEachNodeOpensAnAlert(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		w.start("").Stop()
		binds := []string{sim.Address(t), sim.Address(t)}
		var nodes []*testcluster.Node
		var set []string
		for i, name := range []string{"one", "two"} {
			w.config.Node.Name, w.config.Cluster.Bind, w.config.Cluster.Join = name, binds[i], binds
			dir, err := w.restore(latest, "")
			w.must(err)
			set = []string{"node.name=" + name, "cluster.bind=" + binds[i], "cluster.join=" + strings.Join(binds, ",")}
			nodes = append(nodes, testcluster.Start(t, testcluster.Options{Dir: dir, Set: set}))
		}
		sim.Sleep(t, 10*time.Second)
		for i, other := range []string{"two at " + binds[1], "one at " + binds[0]} {
			if alerts := fmt.Sprint(nodes[i].Alerts()); !strings.Contains(alerts, "another cluster: "+other) {
				t.Errorf("no alert names %s: %s", other, alerts)
			}
		}

		nodes[1].Stop()
		testcluster.Start(t, testcluster.Options{Set: set})
		sim.Sleep(t, 11*time.Second)
		if alerts := fmt.Sprint(nodes[0].Alerts()); strings.Contains(alerts, "other_cluster") {
			t.Errorf("the remedy has not ended the alert: %s", alerts)
		}
	})
}

func TestEmptyClusterEndsNoLoginBeforeTheRestore(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		login := func(n *testcluster.Node) any {
			params := map[string]any{"user": "ann", "password": "x", "device": "phone"}
			return webtest.Caller{Addr: n.At().Web}.Must(t, "POST /auth/login", params)["renewal"]
		}
		expect := func(n *testcluster.Node, token any, want int) {
			t.Helper()
			guest := webtest.Caller{Addr: n.At().Web}
			if got, body := guest.Ask(t, "POST /auth/renew", map[string]any{"renewal": token}); got != want {
				t.Errorf("node %s responds with %d %v, want %d", n.Name(), got, body, want)
			}
		}
		w := newWorld(t)
		lost := w.start("")
		token := login(lost)
		w.settle()
		lost.Stop()

		empty := testcluster.StartCluster(t, 3, 0, w.options())
		for _, n := range empty.Nodes {
			expect(n, token, http.StatusServiceUnavailable)
			w.settle()
		}
		foreign := login(empty.Leader())
		expect(empty.Leader(), foreign, http.StatusOK)

		dir, err := w.restore(latest, "")
		w.must(err)
		restored := w.start(dir)
		expect(restored, token, http.StatusOK)
		expect(restored, foreign, http.StatusUnauthorized)
		expect(testcluster.Start(t, testcluster.Options{}), token, http.StatusUnauthorized)
	})
}
