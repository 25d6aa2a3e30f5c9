//go:build real && linux

package chaos

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/test/process"
)

// world is the environment for the processes of a cluster. Each host has its own disk and network namespace, with one
// network for nodes and one for clients. Without the rights to create them, all hosts share loopback and a directory.
// Tests that need more are then skipped with a message.
type world struct {
	t      testing.TB
	id     string
	base   string // directory for all files
	apart  bool   // the hosts have their own namespaces and disks
	hosts  []*host
	cleans []string // network devices and namespaces to remove
}

// Networks of a world. The last number is that of the host.
const (
	peerNet   = "10.177.0."
	clientNet = "10.178.0."
	loopNet   = "127.99.0."
	tester    = "254"
)

// diskMiB is the size of a sparse file. Each change of leader can truncate the log, which then starts a new segment
// of 64 MiB.
const diskMiB = 1500

var worlds atomic.Int32 // counts the worlds: names must be unique, because a removed namespace exists for a moment longer

// newWorld returns a world with n hosts for the tests of make chaos.
func newWorld(t *testing.T, n int) *world {
	t.Helper()
	if rounds == 0 {
		t.Skip("SKIPPED: make chaos runs it")
	}
	return makeWorld(t, n)
}

// makeWorld returns a world with n hosts in any test run.
func makeWorld(t *testing.T, n int) *world {
	t.Helper()
	w := &world{t: t, id: fmt.Sprintf("md%dx%d", os.Getpid()%1000, worlds.Add(1)), base: t.TempDir()}
	t.Cleanup(w.end) // runs before base is removed
	err := w.network(n)
	if err != nil {
		w.unplug()
		t.Logf("no namespaces here (root can make them): %v", err)
	}
	w.apart = err == nil
	for i := range n {
		h := &host{w: w, number: i + 1, name: fmt.Sprint("n", i+1)}
		h.Ops = process.Ops(h.clients() + ":8081")
		h.dir = filepath.Join(w.base, h.name)
		w.must(os.Mkdir(h.dir, 0o755))
		if w.apart {
			if err := h.makeDisk(); err != nil {
				t.Fatalf("a disk of its own: %v", err)
			}
		}
		w.hosts = append(w.hosts, h)
	}
	return w
}

// needsApart skips a test that needs separate networks and disks.
func (w *world) needsApart() {
	w.t.Helper()
	if !w.apart {
		w.t.Skip("SKIPPED: needs network namespaces and disks of its own (root can make them)")
	}
}

// run runs a system command.
func run(name string, args ...string) error {
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, out)
	}
	return nil
}

func (w *world) ns(i int) string { return fmt.Sprint(w.id, "n", i) }

// network creates two bridges and connects every host to both.
func (w *world) network(n int) error {
	if os.Geteuid() != 0 {
		return errors.New("not root")
	}
	for _, kind := range []string{"p", "c"} {
		br := w.id + kind
		if err := run("ip", "link", "add", br, "type", "bridge"); err != nil {
			return err
		}
		w.cleans = append(w.cleans, "link del "+br)
		if err := run("ip", "link", "set", br, "up"); err != nil {
			return err
		}
	}
	if err := run("ip", "addr", "add", clientNet+tester+"/24", "dev", w.id+"c"); err != nil {
		return err
	}
	for i := 1; i <= n; i++ {
		if err := run("ip", "netns", "add", w.ns(i)); err != nil {
			return err
		}
		w.cleans = append(w.cleans, "netns del "+w.ns(i))
		for kind, net := range map[string]string{"p": peerNet, "c": clientNet} {
			outside, inside := w.port(kind, i), "eth-"+kind
			for _, line := range []string{
				fmt.Sprintf("link add %s type veth peer name %s netns %s", outside, inside, w.ns(i)),
				fmt.Sprintf("link set %s master %s up", outside, w.id+kind),
				fmt.Sprintf("-n %s addr add %s%d/24 dev %s", w.ns(i), net, i, inside),
				fmt.Sprintf("-n %s link set %s up", w.ns(i), inside),
				fmt.Sprintf("-n %s link set lo up", w.ns(i)),
			} {
				if err := run("ip", strings.Fields(line)...); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// port returns the name of the bridge's end of a host's link.
func (w *world) port(kind string, i int) string { return fmt.Sprint(w.id, kind, i) }

func (w *world) unplug() {
	for _, line := range slices.Backward(w.cleans) {
		_ = run("ip", strings.Fields(line)...) // errors do not matter at the end
	}
	w.cleans = nil
}

func (w *world) end() {
	for _, h := range w.hosts {
		h.kill()
	}
	for _, h := range w.hosts {
		if h.disk != "" {
			_ = unix.Unmount(h.dir, 0) // errors do not matter at the end
		}
	}
	w.unplug()
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// pull disconnects the host from the other nodes; plug reconnects it. Clients still reach the host.
func (h *host) pull() { h.w.must(run("ip", "link", "set", h.w.port("p", h.number), "down")) }
func (h *host) plug() { h.w.must(run("ip", "link", "set", h.w.port("p", h.number), "up")) }

// deafTo drops all packets that h sends to o. Packets from o still arrive.
func (h *host) deafTo(o *host, on bool) {
	what := "add"
	if !on {
		what = "del"
	}
	h.w.must(run("ip", "-n", h.w.ns(h.number), "route", what, "blackhole", fmt.Sprint(peerNet, o.number, "/32")))
}

// makeDisk creates a separate file system for the host.
func (h *host) makeDisk() error {
	h.disk = filepath.Join(h.w.base, h.name+".disk")
	f, err := os.Create(h.disk)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Truncate(diskMiB<<20), f.Close()); err != nil {
		return err
	}
	if err := run("mkfs.ext4", "-q", h.disk); err != nil {
		return err
	}
	return h.mount()
}

func (h *host) mount() error { return run("mount", "-o", "loop", h.disk, h.dir) }

// cutPower makes the disk lose all unsynced data and refuse further writes.
func (h *host) cutPower() error {
	const (
		shutdown   = 0x8004587d // EXT4_IOC_SHUTDOWN
		noLogFlush = 2
	)
	f, err := os.Open(h.dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.IoctlSetPointerInt(int(f.Fd()), shutdown, noLogFlush)
}

// remount makes the disk usable again after cutPower or breakDisk.
func (h *host) remount() error {
	if err := unix.Unmount(h.dir, 0); err != nil {
		return fmt.Errorf("unmount: %w", err)
	}
	return h.mount()
}
