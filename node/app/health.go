package app

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/api/ops"
	"github.com/madang-chat/madang/internal/memory"
)

// Version returns the version from Options.
func (a *App) Version() string { return a.version }

// Live returns the checks of /livez: the process should be restarted if one fails.
func (a *App) Live(context.Context) []ops.Check {
	check := ops.Check{Name: "log"}
	if err := a.dead.Load(); err != nil {
		check.Err = *err
	}
	return []ops.Check{check}
}

// Cluster returns the cluster as this node sees it.
func (a *App) Cluster() api.ClusterStatus {
	applied, _ := a.store.Applied()
	out := api.ClusterStatus{
		Node: a.nodeName(), Leader: a.node.Leader(), Role: a.node.Role(), Term: a.node.Term(), Applied: applied,
		Level: a.store.Level(), UsersOnline: a.broker.UsersOnline(), Backup: a.backupStatus(),
	}
	if c := a.countStore(); c != nil {
		out.Users, out.Rooms = new(c.Users), new(c.Rooms)
	}
	known := map[string]nodeEntry{}
	for _, n := range a.roster.All() {
		known[n.Name] = n
	}
	for _, m := range a.node.Members() {
		n, up := known[m.ID]
		if up {
			n.Level = max(n.Level, 1)
		}
		node := api.ClusterNode{
			Node: m.ID, Address: m.Address, Voter: m.Voter, Up: up, Zone: n.Zone, Connections: n.Connections, Draining: n.Draining,
			Version: n.Version, Level: n.Level, FilesMissing: n.FilesMissing, FilesLost: n.FilesLost,
			Failed:      failedChecks(n),
			MemoryBytes: n.MemoryBytes, DiskTotalBytes: n.DiskTotal, StoreBytes: n.StoreBytes, StartedAt: n.StartedAt,
		}
		if n.StartedAt != 0 {
			node.UsersOnline, node.CPU, node.Lag = &n.UsersOnline, &n.CPU, &n.Lag
		}
		if percent, ok := known[out.Leader].Transfers[m.ID]; ok {
			node.SnapshotPercent = &percent
		}
		if n.DiskTotal != 0 {
			node.DiskFreeBytes = &n.DiskFree
		}
		out.Nodes = append(out.Nodes, node)
	}
	return out
}

// failedChecks returns the failed /readyz checks of another node, as far as its roster entry shows them.
func failedChecks(n nodeEntry) (names []string) {
	if n.Full {
		names = append(names, "disk")
	}
	if n.IsBehind {
		names = append(names, "leader")
	}
	return names
}

// health implements readiness for the ops listener, since App.Ready already returns a channel.
type health struct{ *App }

// Ready returns the checks of /readyz: clients should connect elsewhere if one fails.
func (h health) Ready(context.Context) []ops.Check {
	out := []ops.Check{{Name: "log", Err: h.notStarted()}}
	if err := h.auth.KeysReady(); err != nil {
		out = append(out, ops.Check{Name: "auth", Err: err})
	}
	if h.broker.Draining() {
		out = append(out, ops.Check{Name: "drain", Err: errors.New("clients are sent to other nodes")})
	}
	if h.full.Load() {
		err := errors.New("the disk is nearly full")
		if h.refusing.Load() != nil {
			err = errors.New("the disk is nearly full: writes are refused until space is freed")
		}
		if free, total, ok := h.space.measure(); ok {
			err = fmt.Errorf("%w: %d of %d MiB are free, limits.disk_free is %d MiB", err, free>>20, total>>20, h.limits().DiskFree>>20)
		}
		out = append(out, ops.Check{Name: "disk", Err: err})
	}
	if err := h.node.Stalled(); err != nil {
		out = append(out, ops.Check{Name: "disk", Err: fmt.Errorf("%w in %s: nothing is acknowledged until it ends", err, h.space.dir)})
	}
	if p := h.store.Placement(Lobby.NS); h.cfg.Dev && p.IsServed() {
		c := ops.Check{Name: "lobby"}
		if r, err := h.store.Room(Lobby); err != nil || r == nil {
			c.Err = errors.New("room lobby does not exist yet")
		}
		out = append(out, c)
	}
	return out
}

// Leader returns the check that /readyz?leader adds.
func (h health) Leader() ops.Check { return ops.Check{Name: "leader", Err: h.behind()} }

// Capacity returns the check that /readyz?capacity adds. It fails when GET /connect and server references leave this
// node out for its load.
func (h health) Capacity() ops.Check {
	check := ops.Check{Name: "capacity"}
	switch {
	case h.load() < fullLoad:
	case h.broker.Pressure() >= memory.Low:
		check.Err = errors.New("the node is short of memory; add memory or a node")
	default:
		check.Err = fmt.Errorf("the node has %d of %d connections; raise limits.connections or add a node",
			h.broker.Connections(), h.maxConnections())
	}
	return check
}

// load returns the node's connections as a share of its limit, or 1 while it is short of memory.
func (a *App) load() float64 {
	if a.broker.Pressure() >= memory.Low {
		return 1
	}
	if most := a.maxConnections(); most > 0 {
		return float64(a.broker.Connections()) / float64(most)
	}
	return 0
}

// unreadyForProxy is Unready, and with needsLeader also fails as /readyz?leader does.
func (a *App) unreadyForProxy(ctx context.Context, needsLeader bool) error {
	if err := a.Unready(ctx); err != nil || !needsLeader {
		return err
	}
	return a.behind()
}

// notStarted returns why the node does not answer clients yet, or nil if it does.
func (a *App) notStarted() error {
	select {
	case <-a.ready:
		return nil
	default:
	}
	switch why := a.node.Waiting(); {
	case why != "":
		return fmt.Errorf("waiting for a cluster: %s", why)
	case a.node.Leader() == "" && a.node.MoveFault() != "":
		return fmt.Errorf("no leader is known: %s", a.node.MoveFault())
	case a.node.Leader() == "":
		return errors.New("no leader is known: an election needs a majority of the nodes")
	}
	return errors.New("the entries committed before the start are not applied yet")
}

// Unready returns the first failed check of /readyz, or nil.
func (a *App) Unready(ctx context.Context) error {
	for _, c := range (health{a}).Ready(ctx) {
		if c.Err != nil {
			return fmt.Errorf("%s: %w", c.Name, c.Err)
		}
	}
	return nil
}

// CatchingUp reports whether the node knows a leader but has not yet applied everything committed before its start.
func (a *App) CatchingUp() bool { return a.node.Leader() != "" && a.notStarted() != nil }

// hasOtherNode reports whether another node can take clients.
func (a *App) hasOtherNode() bool {
	return slices.ContainsFunc(a.roster.Best(""), func(n nodeEntry) bool { return n.Name != a.nodeName() })
}

// hasDiskTrouble reports whether the state of the disk should keep this node from leading and from getting more clients.
func (a *App) hasDiskTrouble() bool { return a.full.Load() || a.node.Stalled() != nil }
