package cluster

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestClusterFullDisks fills the disks of all nodes under load, and makes room again. Clients repeat each message that
// was refused or not answered. The messages of each client must be in the log in their original order.
func TestClusterFullDisks(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var full atomic.Bool
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{
			Set: []string{"limits.disk_free=1GiB"},
			Usage: func(string) (free, total uint64, err error) {
				if full.Load() {
					return 1 << 20, 100 << 30, nil
				}
				return 10 << 30, 100 << 30, nil
			},
		})
		l := mqtttest.StartLoad(t, mqtttest.LoadOptions{Room: "full", Nodes: c.At, Senders: 4, Readers: 3, Repeats: true})
		for range scale.Of(2, 10) {
			l.Await(t, some)
			full.Store(true)
			sim.Eventually(t, "all disks are full", func() bool {
				return !slices.ContainsFunc(c.Nodes[0].Cluster().Nodes, func(n api.ClusterNode) bool { return !slices.Contains(n.Failed, "disk") })
			})
			full.Store(false)
		}
		entries := l.Finish(t)
		c.SameDigest(roomKey("full"), uint64(len(entries)))
	})
}
