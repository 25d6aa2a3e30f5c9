//go:build real

package stock

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/relay"
)

// cluster is three processes of `madang serve --dev`.
type cluster []*process.Node

// startCluster returns when all nodes are ready. Each setting has the form key=value.
func startCluster(t testing.TB, settings ...string) cluster {
	t.Helper()
	binary := process.Build(t)
	peers := []string{porttest.Free(t), porttest.Free(t), porttest.Free(t)}
	var c cluster
	for i, peer := range peers {
		var args []string
		for _, s := range append([]string{
			fmt.Sprint("node.name=n", i+1), "cluster.bind=" + peer, "cluster.join=" + strings.Join(peers, ","), "cluster.bootstrap_expect=3",
		}, settings...) {
			args = append(args, "--set", s)
		}
		c = append(c, process.Launch(t, binary, t.TempDir(), args...))
	}
	for _, n := range c {
		n.AwaitReady()
	}
	t.Cleanup(func() {
		for _, n := range c {
			if t.Failed() {
				t.Logf("the node at %s wrote:\n%s", n.MQTT, tail(n.Log()))
			}
		}
	})
	return c
}

// balance starts a relay to the web listeners or to the MQTT listeners. It leads to the first node that runs.
func (c cluster) balance(t testing.TB, web bool) *relay.Relay {
	t.Helper()
	var targets []string
	for _, n := range c {
		if web {
			targets = append(targets, n.Web)
		} else {
			targets = append(targets, n.MQTT)
		}
	}
	return relay.Start(t, targets...)
}
