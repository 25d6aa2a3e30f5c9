package app

import (
	"runtime"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

// register registers the node's metrics.
func (a *App) register() {
	a.metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	a.metrics.MustRegister(a.broker.Collectors()...)
	a.metrics.MustRegister(a.webhooks.Collector())
	a.metrics.MustRegister(a.before.Collectors()...)
	a.metrics.MustRegister(limitMetrics{a}, differing{a}, newLoadMetrics(a))
	counter := func(name, help string, f func() float64) {
		a.metrics.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: "madang", Name: name, Help: help}, f))
	}
	a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "madang", Name: "disk_free_bytes", Help: "Free space on the disk of node.data_dir.",
	}, func() float64 { free, _, _ := a.space.measure(); return float64(free) }))
	gauge := func(name, help string, f func() float64) {
		a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "madang", Name: name, Help: help}, f))
	}
	truth := func(b bool) float64 {
		if b {
			return 1
		}
		return 0
	}
	gauge("disk_stalled", "1 while a write to the disk takes longer than limits.disk_patience.", func() float64 { return truth(a.node.Stalled() != nil) })
	counter("disk_stalls_total", "Writes to the disk that took longer than limits.disk_patience.", func() float64 { return float64(a.node.Stats().DiskStalls) })
	counter("cdn_reads_total", "Requests for the cacheable responses of rooms that have reached this node.",
		func() float64 { return float64(a.cdn.Reads()) })
	counter("store_slow_writes_total", "Writes of the store that took more than 5 s.", func() float64 { return float64(a.store.Stats().SlowWrites) })
	gauge("raft_leader", "1 if this node is the leader.", func() float64 { return truth(a.node.IsLeader()) })
	gauge("raft_has_leader", "1 if this node knows a leader. Without a leader, writes wait.", func() float64 { return truth(a.node.Leader() != "") })
	gauge("raft_term", "Term of Raft.", func() float64 { return float64(a.node.Term()) })
	gauge("raft_applied_index", "Index of the newest log entry that the store has applied.", func() float64 {
		applied, _ := a.store.Applied()
		return float64(applied)
	})
	gauge("cluster_level", "Level of the cluster. It rises after all nodes run a newer version.", func() float64 {
		return float64(a.store.Level())
	})
	a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "madang", Name: "build_info", Help: "Always 1, with the version of this node and of Go.",
		ConstLabels: prometheus.Labels{"version": a.version, "goversion": runtime.Version()},
	}, func() float64 { return 1 }))
	gauge("cluster_members", "Nodes in the cluster.", func() float64 { return float64(len(a.node.Members())) })
	gauge("cluster_members_up", "Nodes that were heard in the last seconds, this one included.", func() float64 {
		return float64(len(a.roster.All()))
	})
	gauge("log_oldest_entry_seconds", "Age of the oldest log entry. A node that was away for longer gets a snapshot.", func() float64 { return a.node.OldestEntry().Seconds() })
	counter("log_commands_total", "Commands of this node that have a result.", func() float64 { return float64(a.node.Stats().Answered) })
	counter("log_entries_total", "Log entries that this node proposed.", func() float64 { return float64(a.node.Stats().Entries) })
	counter("log_syncs_total", "Appends to the log, one fsync each.", func() float64 { return float64(a.node.Stats().LogAppends) })
	counter("log_sync_seconds_total", "Seconds spent in appends to the log.", func() float64 { return a.node.Stats().LogAppendTime.Seconds() })
}
