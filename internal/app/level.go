package app

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/storage/command"
)

// setLevels configures the cluster levels that this build supports, how the store changes its level, and how nodes
// compare their data.
func (a *App) setLevels(cc *cluster.Config) {
	cc.Version, cc.NewestLevel, cc.Level, cc.Alone = a.version, a.newestLevel, a.store.Level, command.Alone
	cc.RaiseLevel, cc.Compare = command.Raise, a.store.Compare
	cc.Identity = a.identityForPeers
	cc.CorrectTime = func(by int64) []byte { return command.Encode(&command.CorrectTime{By: by}) }
	cc.Comparisons = func() (out []cluster.Comparison) {
		for _, c := range a.store.Comparisons() {
			out = append(out, cluster.Comparison(c))
		}
		return out
	}
}

// diskIDLevel is the first level at which disks have ids. Below it, an older release may change a disk and keep its id.
const diskIDLevel = 6

// identityForPeers implements cluster.Config.Identity.
func (a *App) identityForPeers() string {
	if a.store.Level() < diskIDLevel {
		return ""
	}
	identity, _ := a.store.ClusterIdentity() // After an error the id is unknown, and the node asks again.
	return identity.ID
}

// levelPatience is how long the first clients of a new node wait for the newest level.
const levelPatience = 2 * time.Second

// awaitLevel lets the first clients of a new node find all functions. A script that starts a node and logs in at once
// would get no renewal secret otherwise.
func (a *App) awaitLevel() {
	if a.cfg.Cluster.HasPeers() || !a.node.New() {
		return
	}
	ctx, cancel := context.WithTimeout(a.ctx, levelPatience)
	defer cancel()
	look := time.NewTicker(time.Millisecond)
	defer look.Stop()
	for a.store.Level() < a.newestLevel {
		select {
		case <-look.C:
		case <-ctx.Done():
			return
		}
	}
}

// differing collects the metric of nodes whose data differ from the majority's.
type differing struct{ *App }

var differingDesc = prometheus.NewDesc("madang_cluster_node_differs",
	"1 for a node whose data differs from that of the majority, as the leader found.", []string{"node"}, nil)

// Describe implements prometheus.Collector.
func (d differing) Describe(c chan<- *prometheus.Desc) { c <- differingDesc }

// Collect implements prometheus.Collector.
func (d differing) Collect(c chan<- prometheus.Metric) {
	for _, node := range d.node.Differing() {
		c <- prometheus.MustNewConstMetric(differingDesc, prometheus.GaugeValue, 1, node)
	}
}
