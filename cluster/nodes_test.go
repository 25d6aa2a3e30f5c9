package cluster_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.uber.org/goleak"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, clustertest.RaftLeftovers()...) }

const (
	testSecret = "a secret of the tests"
	heartbeat  = 700 * time.Millisecond // the default of cluster.heartbeat
)

// testConfig returns the configuration of a node without a cluster, with the default timeouts and an empty disk.
func testConfig(t testing.TB, id string) cluster.Config {
	cfg := cluster.DefaultConfig("", id)
	cfg.Logger, cfg.SegmentBytes = testLogger(), 1<<16
	emptyDisk(t, &cfg)
	return cfg
}

func testLogger() *slog.Logger {
	if os.Getenv("MADANG_TEST_LOG") != "" {
		return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return slog.New(slog.DiscardHandler)
}

// emptyDisk gives a node an empty disk: in memory in simulated time, else a directory of the test.
func emptyDisk(t testing.TB, cfg *cluster.Config) {
	if sim.IsActive() {
		cfg.Disk, cfg.Dir = vfsdisk.New(vfs.NewMem()), "/data/raft"
	} else {
		cfg.Disk, cfg.Dir = disk.OS(), filepath.Join(t.TempDir(), "raft")
	}
}

// withPort opens the port of a node, on its previous address if it has one, and sets the timeouts of a cluster.
func withPort(t testing.TB, cfg *cluster.Config) {
	t.Helper()
	id, err := link.FromSecret(cfg.NodeID, []byte(testSecret))
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Address == "" {
		cfg.Address = sim.Address(t)
	}
	port := link.NewPort(sim.MustListen(t, cfg.Address), id, testLogger())
	port.DialWith(sim.Dial)
	t.Cleanup(func() { _ = port.Close() }) // for nodes that are never opened
	cfg.Port = port
	cfg.SetHeartbeat(heartbeat)
}

// several returns the configurations of n nodes that found a cluster together.
func several(t testing.TB, n int) []cluster.Config {
	t.Helper()
	configs := make([]cluster.Config, n)
	var seeds []string
	for i := range configs {
		configs[i] = testConfig(t, string(rune('a'+i)))
		withPort(t, &configs[i])
		seeds = append(seeds, configs[i].Address)
	}
	for i := range configs {
		configs[i].Expect, configs[i].Seeds = n, seeds
	}
	return configs
}

// running is an open node with its state machine.
type running struct {
	*cluster.Node
	sm  *clustertest.Machine
	cfg cluster.Config
}

func open(t testing.TB, cfg cluster.Config) running {
	t.Helper()
	r, err := tryOpen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.close(t) })
	return r
}

func tryOpen(cfg cluster.Config) (running, error) {
	sm, err := clustertest.OpenMachine(cfg.Disk, storeDir(cfg))
	if err != nil {
		return running{}, err
	}
	cfg.Level, cfg.RaiseLevel, cfg.Alone = sm.Level, clustertest.RaiseLevel, clustertest.Alone
	if cfg.NewID == nil { // Without an id, the other checks must keep two clusters apart.
		cfg.NewID = func() string { return "" }
	}
	cfg.Compare, cfg.Comparisons = sm.Compare, sm.Comparisons
	n, err := cluster.Open(cfg, sm)
	return running{n, sm, cfg}, err
}

func storeDir(cfg cluster.Config) string { return filepath.Join(filepath.Dir(cfg.Dir), "store") }

// founded opens the nodes and waits until all are ready.
func founded(t testing.TB, configs []cluster.Config) []running {
	t.Helper()
	var nodes []running
	for i := range configs {
		nodes = append(nodes, open(t, configs[i]))
	}
	for _, n := range nodes {
		wait(t, n.Ready(), n.NodeID()+" is ready")
	}
	return nodes
}

// pair opens a, the only voter, and returns the configuration of b, a replica that joins a. Both keep little log.
func pair(t *testing.T, change ...func(a *cluster.Config)) (a running, b cluster.Config) {
	t.Helper()
	configs := several(t, 2)
	for i := range configs {
		cfg := &configs[i]
		cfg.Expect, cfg.Replica, cfg.Seeds = 0, i == 1, cfg.Seeds[:i]
		cfg.SegmentBytes, cfg.KeepLogBytes, cfg.TrailingLogs = 1<<14, 1, 4
	}
	for _, f := range change {
		f(&configs[0])
	}
	return founded(t, configs[:1])[0], configs[1]
}

func leaderOf(t testing.TB, nodes []running) running {
	t.Helper()
	i := -1
	sim.Eventually(t, "one leads", func() bool { i = slices.IndexFunc(nodes, running.IsLeader); return i >= 0 })
	return nodes[i]
}

// takeLead transfers leadership to r, and waits until all nodes know that.
func (r running) takeLead(t testing.TB, nodes []running) {
	t.Helper()
	if err := leaderOf(t, nodes).Transfer(t.Context(), r.NodeID()); err != nil {
		t.Fatal(err)
	}
	sim.Eventually(t, r.NodeID()+" leads", func() bool {
		return !slices.ContainsFunc(nodes, func(n running) bool {
			return n.Leader() != r.NodeID() || n.IsLeader() != (n.Node == r.Node)
		})
	})
}

func (r running) close(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), sim.Patience)
	defer cancel()
	if err := r.Close(ctx); err != nil {
		t.Error(err)
	}
}

func (r running) put(t testing.TB, cmd string) uint64 {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), sim.Patience)
	defer cancel()
	res, err := r.ProposeWait(ctx, []byte(cmd))
	if err != nil {
		t.Fatalf("propose %q: %v", cmd, err)
	}
	return binary.BigEndian.Uint64(res)
}

func fill(t *testing.T, n running, count int) {
	t.Helper()
	for i := range count {
		n.put(t, fmt.Sprintf("%d %01000d", i, 0))
	}
}

// wait returns the next value of c.
func wait[T any](t testing.TB, c <-chan T, what string) (v T) {
	t.Helper()
	select {
	case v = <-c:
	case <-time.After(sim.Patience):
		t.Fatalf("not within %v: %s", sim.Patience, what)
	}
	return v
}

// isReady reports whether the node has become ready.
func (r running) isReady() bool {
	select {
	case <-r.Ready():
		return true
	default:
		return false
	}
}

// glob returns the sorted files below a node's directory that match a pattern with one element for each level.
func glob(t testing.TB, cfg cluster.Config, pattern ...string) []string {
	t.Helper()
	found := []string{cfg.Dir}
	for _, element := range pattern {
		var next []string
		for _, dir := range found {
			names, err := cfg.Disk.List(dir)
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range names {
				if matches, _ := filepath.Match(element, name); matches {
					next = append(next, filepath.Join(dir, name))
				}
			}
		}
		found = next
	}
	slices.Sort(found)
	return found
}

func readFile(t testing.TB, cfg cluster.Config, name string) []byte {
	t.Helper()
	b, err := disk.ReadFile(cfg.Disk, name, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func writeFile(t testing.TB, cfg cluster.Config, name string, b []byte) {
	t.Helper()
	if err := disk.WriteFile(cfg.Disk, name, b); err != nil {
		t.Fatal(err)
	}
}

func removeAll(t testing.TB, cfg cluster.Config, name string) {
	t.Helper()
	if err := cfg.Disk.RemoveAll(name); err != nil {
		t.Fatal(err)
	}
}
