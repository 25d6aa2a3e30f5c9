package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// TestOrdinaryLinesAreForDebugging checks that raft's usual messages at a start and at a change of leader are logged at
// level debug.
func TestOrdinaryLinesAreForDebugging(t *testing.T) {
	var b bytes.Buffer
	l := newHCLogger(slog.New(slog.NewTextHandler(&b, nil)), "raft")
	l.Error("peer has newer term, stopping replication", "peer", "b:1")
	l.Warn("not part of stable configuration, aborting election")
	l.Warn("no known peers, aborting election")
	l.Warn("heartbeat timeout reached, starting election", "last-leader-id", "n1")
	l.Warn("rejecting pre-vote request since we have a leader")
	l.Warn("failed to get previous log", "previous-index", 7)
	if b.Len() > 0 {
		t.Errorf("logged:\n%s", &b)
	}
}

// TestClosedConnectionIsAWarning checks each line that raft logs when a node stops in the middle of a call.
func TestClosedConnectionIsAWarning(t *testing.T) {
	for _, msg := range []string{
		"failed to heartbeat to", "failed to appendEntries to", "failed to pipeline appendEntries",
		"failed to start pipeline replication to", "failed to make requestVote RPC", "failed to decode incoming command",
		"failed to flush response",
	} {
		var b bytes.Buffer
		newHCLogger(slog.New(slog.NewTextHandler(&b, nil)), "raft").Error(msg, "error", net.ErrClosed)
		if !strings.Contains(b.String(), "level=WARN") {
			t.Errorf("%q is logged as %q, want a warning", msg, &b)
		}
	}
}

// TestTroublesWithANodeAreSaidOnce checks that an unreachable node is logged every ten seconds, not at each retry, and
// that other messages are unchanged.
func TestTroublesWithANodeAreSaidOnce(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var b bytes.Buffer
		l := newHCLogger(slog.New(slog.NewTextHandler(&b, nil)), "raft")
		try := func() {
			for range 5 {
				l.Error("failed to heartbeat to", "peer", "a:1", "error", errors.New("refused"))
				l.With("x", 1).Named("y").Error("failed to heartbeat to", "peer", "b:1", "error", errors.New("refused"))
				l.Error("failed to take snapshot", "error", errors.New("disk"))
			}
		}
		try()
		sim.Sleep(t, 10*time.Second-time.Millisecond)
		try()
		sim.Sleep(t, time.Millisecond)
		try()
		for line, want := range map[string]int{
			`level=WARN msg="failed to heartbeat to" component=raft peer=a:1`:     2,
			`level=WARN msg="failed to heartbeat to" component=raft x=1 peer=b:1`: 2,
			`level=ERROR msg="failed to take snapshot"`:                           15,
		} {
			if n := strings.Count(b.String(), line); n != want {
				t.Errorf("%d times %s, want %d", n, line, want)
			}
		}
	})
}
