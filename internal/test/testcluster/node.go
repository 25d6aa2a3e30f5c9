// Package testcluster runs whole nodes inside a test, with real raft and Pebble. Their data is in a directory, or on a
// file system in memory that can lose unsynced writes. In simulated time (package sim) their network is in memory too.
package testcluster

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

// ChatOnly is a setting that closes plain topics, as they are without --dev.
const ChatOnly = "auth.acl_file=" + os.DevNull

// Options configures a node.
type Options struct {
	Set      []string                                         // configuration, key=value
	SetOf    func(node string) []string                       // more configuration for one node, read at each start; nil = none
	File     string                                           // path of a configuration file; "" = none
	Hooks    []any                                            // of a Go program; the nodes of a cluster share them
	Dir      string                                           // data; "" = memory in simulated time, else a directory of the test
	Memory   bool                                             // keep the data on a file system in memory, for PowerCut, Crash and Disk
	Prod     bool                                             // without --dev
	Desk     bool                                             // with the support desk of --dev
	Log      io.Writer                                        // nil = a failed test prints the last warnings
	Clock    func(node string) time.Time                      // wall clock of each node; nil = the real time
	Level    int                                              // see app.Options
	ShortLog bool                                             // see app.Options
	Usage    func(dir string) (free, total uint64, err error) // disk usage that the node sees; nil = the real one
	// wraps the file system in memory, to inject faults; nil = none
	Faults   func(disk vfs.FS) vfs.FS
	FaultsOf func(node string, disk vfs.FS) vfs.FS // like Faults, with the name of the node

	Budget memory.Budget // See app.Options.Memory.

	name string
	net  *network
}

// Node is one node. Restart and PowerCut replace the running App, and its addresses change.
type Node struct {
	*app.App
	t    testing.TB
	o    Options
	mem  *vfs.MemFS
	plug *plug // of the current run; nil without a network
	at   atomic.Pointer[mqtttest.Addresses]
}

const (
	startTime   = time.Minute
	stopTime    = 30 * time.Second
	partingTime = 3 * time.Second // for all nodes of a cluster at the end of a test
	memoryDir   = "/data"         // with the name of the node: its data directory on a file system in memory
)

// Start runs a node until the test ends.
func Start(t testing.TB, o Options) *Node {
	t.Helper()
	n := &Node{t: t, o: o}
	n.prepare()
	n.start()
	n.awaitReady()
	t.Cleanup(n.Stop)
	return n
}

// prepare creates the data directory.
func (n *Node) prepare() {
	if n.o.name == "" {
		n.o.name = "one"
	}
	switch inMemory := memoryDir + "-" + n.o.name; {
	case n.o.Memory:
		n.mem, n.o.Dir = vfs.NewCrashableMem(), inMemory
	case n.o.Dir != "":
	case sim.IsActive():
		n.mem, n.o.Dir = vfs.NewMem(), inMemory // faster: the other kind copies a whole file at each sync
	default:
		n.o.Dir = n.t.TempDir()
	}
}

func (n *Node) start() {
	n.t.Helper()
	if err := n.tryStart(); err != nil {
		n.t.Fatalf("start: %v", err)
	}
}

// loadConfig leaves Web Push and the support desk off unless the test turns them on, although --dev would. A desk creates its
// room after the start, which would disturb tests that count commands, rooms or events.
func (n *Node) loadConfig(file string, set []string) (*config.Config, error) {
	c, err := config.Load(config.Options{Dev: !n.o.Prod, File: file, Set: set})
	if err == nil && c.Source("push.contact").Layer == config.DevDefault {
		c.Push.Contact = ""
	}
	if err == nil && !n.o.Desk && c.Source(config.DeskKey(0, "namespace")).Layer != config.File {
		c.Support = nil
	}
	return c, err
}

// currentConfig reads the configuration of the node from its file and its options.
func (n *Node) currentConfig() (*config.Config, error) {
	set := []string{
		"node.name=" + n.o.name, "node.data_dir=" + n.o.Dir, "listeners.mqtt.bind=127.0.0.1:0", "listeners.web.bind=127.0.0.1:0",
		"listeners.ops.bind=127.0.0.1:0", "limits.disk_reserve=0",
	}
	set = append(set, n.o.Set...)
	if n.o.SetOf != nil {
		set = append(set, n.o.SetOf(n.o.name)...)
	}
	return n.loadConfig(n.o.File, set)
}

// HangUp does all that SIGHUP does, with the file of the node's start.
func (n *Node) HangUp() error {
	return n.ReloadFrom(func() (*config.Config, error) {
		c, err := n.currentConfig()
		if err != nil {
			return nil, err
		}
		return c, app.Check(c)
	})
}

func (n *Node) tryStart() error {
	n.t.Helper()
	c, err := n.currentConfig()
	if err == nil {
		err = c.Validate()
	}
	if err != nil {
		n.t.Fatalf("configuration: %v", err)
	}
	switch {
	case n.o.Log != nil:
	case os.Getenv("MADANG_TEST_LOG") != "":
		n.o.Log = os.Stderr
	default:
		n.o.Log = newWarnings(n.t, n.o.name)
	}
	o := app.Options{Logger: slog.New(slog.NewTextHandler(n.o.Log, nil)), Version: "test", Usage: n.o.Usage, ShortLog: n.o.ShortLog}
	o.Memory = n.o.Budget
	if slices.Contains(n.o.Set, "log.format=json") {
		o.Logger = slog.New(slog.NewJSONHandler(n.o.Log, nil))
	}
	o.Hooks, o.Level = n.o.Hooks, n.o.Level
	o.LazyRoutes, o.WeakHashes = true, true
	if sim.IsActive() {
		o.Listen, o.Dial, o.DialHooks = sim.Listen, sim.Dial, sim.Dial
		o.Pictures.InProcess = true
	}
	if n.mem != nil {
		var fs vfs.FS = n.mem
		if n.o.Faults != nil {
			fs = n.o.Faults(fs)
		}
		if n.o.FaultsOf != nil {
			fs = n.o.FaultsOf(n.o.name, fs)
		}
		o.FS, o.Disk = fs, vfsdisk.New(fs)
	}
	if clock := n.o.Clock; clock != nil {
		o.Clock = func() time.Time { return clock(n.o.name) }
	}
	if n.o.net != nil {
		n.plug = n.o.net.plugIn(n.o.name)
		o.Dial = n.plug.dial
	}
	a, err := app.New(c, o)
	if err != nil {
		return err
	}
	n.App = a
	n.App.Start()
	n.at.Store(&mqtttest.Addresses{MQTT: n.Addr("mqtt"), Web: n.Addr("web")})
	return nil
}

// TryStart runs a node on a file system in memory that may be damaged. It returns an error if the node cannot start.
// It does not wait until the node is ready. The caller must stop the node.
func TryStart(t testing.TB, o Options, disk *vfs.MemFS) (*Node, error) {
	t.Helper()
	n := &Node{t: t, o: o, mem: disk}
	n.o.name, n.o.Dir = "one", memoryDir+"-one"
	return n, n.tryStart()
}

// Disk returns a copy of the node's file system in memory, including unsynced writes, and the data directory in it.
func (n *Node) Disk() (disk *vfs.MemFS, dir string) {
	return n.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))}), n.o.Dir
}

func (n *Node) awaitReady() {
	n.t.Helper()
	if err := n.tryAwaitReady(); err != nil {
		n.t.Fatalf("start: %v", err)
	}
}

func (n *Node) tryAwaitReady() error {
	select {
	case <-n.Ready():
		return nil
	case err := <-n.Failed():
		return err
	case <-time.After(startTime):
		return errors.New("the node is not ready in time")
	}
}

// Wipe gives a stopped node an empty disk in memory.
func (n *Node) Wipe() {
	if n.mem = vfs.NewMem(); n.o.Memory {
		n.mem = vfs.NewCrashableMem()
	}
}

// TryBegin is Begin for a node that may fail before it is ready.
func (n *Node) TryBegin() error {
	n.t.Helper()
	n.start()
	return n.tryAwaitReady()
}

// Crash restarts the node after a fault, with everything it has written to its file system in memory. The old App may
// be unable to stop in order.
func (n *Node) Crash() {
	n.t.Helper()
	old := n.App
	n.mem = n.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))})
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	_ = old.Stop(ctx)
	n.Begin()
}

// Stop stops the node in order. It may be called more than once.
func (n *Node) Stop() {
	n.t.Helper()
	if err := n.TryStop(stopTime); err != nil {
		n.t.Errorf("stop: %v", err)
	}
}

// TryStop is Stop for a node that may be unable to stop in time.
func (n *Node) TryStop(within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	return n.App.Stop(ctx)
}

// Restart stops the node and starts it with its data.
func (n *Node) Restart() {
	n.t.Helper()
	n.Stop()
	n.Begin()
}

// RestartAtNewestLevel restarts a single node without its Options.Level, and raises it to the newest level.
func (n *Node) RestartAtNewestLevel() {
	n.t.Helper()
	n.o.Level = 0
	n.Restart()
	if err := n.Node().Upgrade(n.t.Context()); err != nil {
		n.t.Fatalf("upgrade: %v", err)
	}
}

// Begin starts a node that was stopped.
func (n *Node) Begin() {
	n.t.Helper()
	n.start()
	n.awaitReady()
}

// TryOpen is Begin for a node whose files may be damaged. It does not wait until the node is ready.
func (n *Node) TryOpen() error {
	n.t.Helper()
	return n.tryStart()
}

// PowerCut simulates a power failure: the new node gets the synced data and a random part of the unsynced data. The
// old node is stopped on its own copy of the data.
func (n *Node) PowerCut(rng *rand.Rand) {
	n.t.Helper()
	now := n.cutPower(rng)
	n.Stop()
	n.mem = now
	n.Begin()
}

// cutPower returns what the disk holds after a power failure at this moment.
func (n *Node) cutPower(rng *rand.Rand) *vfs.MemFS {
	return n.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: rng.IntN(101), RNG: rng})
}

// At returns the addresses for clients. While the node is stopped, it returns the previous ones. It is safe for
// concurrent use.
func (n *Node) At() mqtttest.Addresses { return *n.at.Load() }

// Metric returns the value of a metric, given by its name and labels.
func (n *Node) Metric(name string) float64 {
	n.t.Helper()
	return webtest.Metric(n.t, "http://"+n.Addr("ops"), name)
}

// ReloadWith applies the reloadable keys of a configuration file, as SIGHUP does.
func (n *Node) ReloadWith(file string) {
	n.t.Helper()
	c, err := n.loadConfig(file, n.o.Set)
	if err == nil {
		err = c.Validate()
	}
	if err == nil {
		n.ReloadLimits(c)
		err = n.ReloadHooks(c)
	}
	if err != nil {
		n.t.Fatalf("reload: %v", err)
	}
}
