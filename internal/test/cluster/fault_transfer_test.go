package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestOtherNodesShowTheProgressOfASnapshot(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var d disks
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{
			FaultsOf: d.wrap, ShortLog: true, Set: []string{"cluster.trailing_logs=8", "cluster.snapshot_threshold=16"},
		})
		away, other := c.Followers()[0], c.Followers()[1]
		c.Isolate(away)
		writer := mqtttest.Dial(t, other.At(), mqtttest.Options{User: "ann", ClientID: "a"})
		for range 100 {
			writer.Say("r", strings.Repeat("x", 1000))
		}
		sim.Sleep(t, 15*time.Second)
		release := d.hang(t, away, "partial")
		c.Heal()
		isShown := func() bool {
			return slices.ContainsFunc(other.Cluster().Nodes, func(n api.ClusterNode) bool { return n.Node == away.Name() && n.SnapshotPercent != nil })
		}
		sim.Eventually(t, "the transfer is shown", isShown)
		release()
		sim.Eventually(t, "the transfer has ended", func() bool { return !isShown() })
	})
}
