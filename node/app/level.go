package app

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// setLevels configures the cluster levels that this build supports, how the store changes its level, and how nodes
// compare their data.
func (a *App) setLevels(cc *cluster.Config) {
	cc.Version, cc.NewestLevel, cc.Level, cc.Alone = a.version, a.newestLevel, a.store.Level, command.Alone
	cc.RaiseLevel, cc.Compare = command.Raise, a.store.Compare
	cc.OldestLevel = a.floor()
	cc.Identity = a.identityForPeers
	cc.CorrectTime = func(by int64) []byte { return command.Encode(&command.CorrectTime{By: by}) }
	cc.Comparisons = func() (out []cluster.Comparison) {
		for _, c := range a.store.Comparisons() {
			out = append(out, cluster.Comparison(c))
		}
		return out
	}
}

// identityForPeers implements cluster.Config.Identity.
func (a *App) identityForPeers() string {
	if !a.store.Has(since.DiskIDs) {
		return ""
	}
	identity, _ := a.store.ClusterIdentity() // After an error the id is unknown, and the node asks again.
	return identity.ID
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
