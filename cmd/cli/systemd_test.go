//go:build real && linux

package cli

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/sim"
)

// systemd is the socket on which systemd receives the state of a service.
type systemd struct {
	t        testing.TB
	conn     *net.UnixConn
	received [][]string // lines of each received datagram
}

func newSystemd(t testing.TB) *systemd {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(t.TempDir(), "notify"), Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &systemd{t: t, conn: conn}
}

// env returns the variables that systemd sets for a service.
func (s *systemd) env(more ...string) []string {
	return append(more, "NOTIFY_SOCKET="+s.conn.LocalAddr().String())
}

// until waits for a datagram with a line that begins with line, and returns all its lines. Earlier datagrams are kept
// in received.
func (s *systemd) until(line string) []string {
	s.t.Helper()
	deadline := time.Now().Add(patience)
	for {
		got := s.next(deadline)
		if slices.ContainsFunc(got, func(l string) bool { return strings.HasPrefix(l, line) }) {
			return got
		}
	}
}

func (s *systemd) next(deadline time.Time) []string {
	s.t.Helper()
	b := make([]byte, 4096)
	if err := s.conn.SetReadDeadline(deadline); err != nil {
		s.t.Fatal(err)
	}
	n, err := s.conn.Read(b)
	if err != nil {
		s.t.Fatalf("systemd waits: %v; it received %q", err, s.received)
	}
	lines := strings.Split(string(b[:n]), "\n")
	s.received = append(s.received, lines)
	return lines
}

// TestSystemdIsTold checks that a node reports its state to systemd: start, readiness, heartbeat, reload and shutdown.
func TestSystemdIsTold(t *testing.T) {
	s := newSystemd(t)
	const watchdog = 200 * time.Millisecond
	p := surroundings{env: s.env(fmt.Sprintf("WATCHDOG_USEC=%d", watchdog.Microseconds()))}.start(t, nodeArgs(t.TempDir(), "--dev")...)

	if first := s.until(""); !slices.Equal(first, []string{"STATUS=starting"}) {
		t.Errorf("first: %q", first)
	}
	if ready := s.until("READY=1"); len(ready) != 2 || !strings.Contains(ready[1], `leader "one"`) {
		t.Errorf("ready: %q", ready)
	}

	began := time.Now()
	const beats = 5
	for range beats {
		s.until("WATCHDOG=1")
	}
	if took := time.Since(began); took > beats*watchdog {
		t.Logf("%d beats took %v: this machine is slow", beats, took)
	}

	before := monotonic(t)
	p.signal(syscall.SIGHUP)
	reloading := s.until("RELOADING=1")
	stamp, ok := strings.CutPrefix(reloading[len(reloading)-1], "MONOTONIC_USEC=")
	at, err := strconv.ParseInt(stamp, 10, 64)
	if !ok || err != nil || at < before || at > monotonic(t) {
		t.Errorf("reload: %q, not between %d and now", reloading, before)
	}
	s.until("READY=1")

	p.signal(syscall.SIGTERM)
	s.until("STOPPING=1")
	if code := p.wait(); code != shell.ExitOK {
		t.Errorf("exit code %d", code)
	}
}

// TestTheFirstNodeOfThreeEndsItsStart checks that the first of three nodes reports READY although it has no leader yet.
// Otherwise systemd would never start the other two. /readyz and the status must give the reason.
func TestTheFirstNodeOfThreeEndsItsStart(t *testing.T) {
	t.Parallel()
	s := newSystemd(t)
	c := newCrowd(t)
	p := surroundings{env: s.env()}.start(t, c.args[0]...)
	n := p.node()
	const why = "waiting for a cluster: 1 of cluster.bootstrap_expect 3 nodes are reachable"
	sim.Eventually(t, "/readyz names the reason", func() bool { return strings.Contains(n.text("/readyz"), why) })
	if ready := s.until("READY=1"); len(ready) != 2 || !strings.Contains(ready[1], why) {
		t.Errorf("ready: %q", ready)
	}
	if took := time.Since(p.began); took < readyPatience {
		t.Errorf("after %v, though the others might have come", took)
	}
	p.stop()
}

// monotonic returns CLOCK_MONOTONIC in microseconds.
func monotonic(t testing.TB) int64 {
	t.Helper()
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		t.Fatal(err)
	}
	return ts.Nano() / 1000
}

// TestSystemdHearsOfABadReload checks that a node reports READY after a reload of an invalid configuration, and
// continues to run.
func TestSystemdHearsOfABadReload(t *testing.T) {
	t.Parallel()
	s := newSystemd(t)
	file := writeConfig(t, "log: {level: info}\n")
	p := surroundings{env: s.env()}.start(t, nodeArgs(t.TempDir(), "--dev", "--config", file)...)
	s.until("READY=1")
	rewrite(t, file, "log: {level: loud}\n")
	p.signal(syscall.SIGHUP)
	s.until("RELOADING=1")
	s.until("READY=1")
	p.says(0, "cannot reload the configuration")
	p.stop()
}
