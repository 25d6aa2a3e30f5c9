package cluster

import (
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/clock"
)

// Raft judges a node by its heartbeats. Those are small, have their own connections and go in one direction, so they
// can pass while commands or entries do not. Each node therefore watches what it waits for. Any progress restarts such
// a wait, so a node that is merely slow is not behind.

const (
	// BehindAfter is how long a node may wait without progress.
	BehindAfter = 10 * time.Second

	progressCheckEvery = 250 * time.Millisecond

	// largeRead is more than a heartbeat or an empty append has.
	largeRead = 1 << 10
	// leastTransfer is how many such bytes a connection carries before they count as progress. TLS begins with small
	// records, so each attempt gets a little way through a link that loses large packets.
	leastTransfer = 64 << 10

	// yieldTimeouts is the number of heartbeat timeouts in which the other voters notice a silent leader and replace it.
	yieldTimeouts = 6
)

// These errors say why a node is behind.
var (
	errNoCommits = errors.New("for 10 s this node has not reached the leader, or the leader has not committed its writes")
	errNoEntries = errors.New("for 10 s this node has got heartbeats from the leader, but no entries")
	errNoApplies = errors.New("for 10 s this node has applied none of the entries that wait")
)

// Behind returns why this node has made no progress for BehindAfter, or nil. The result does not change while no leader
// is known; callers judge that state by Leader.
func (n *Node) Behind() error {
	if err := n.behind.Load(); err != nil {
		return *err
	}
	return nil
}

// progressTimer measures how long a counter has stood still while work waited. It counts checks and reads no clock, so
// a paused process is not behind when it resumes.
type progressTimer struct {
	counter uint64
	waited  time.Duration
}

func (t *progressTimer) check(counter uint64, isWaiting bool) {
	t.waited += progressCheckEvery
	if counter != t.counter || !isWaiting {
		*t = progressTimer{counter: counter}
	}
}

// watchProgress sets the result of Behind.
func (n *Node) watchProgress(t *raftTransport) {
	var commits, entries, applies progressTimer
	knewLeader := false
	for range n.ticks(progressCheckEvery) {
		own, leads := n.prop.progress(), n.raft.State() == raft.Leader
		isReceiving := t.hasReceived.Swap(false) || n.snaps.installing.Load() > 0
		// Raft's applied index rises when it queues an entry for the fsm, and seenFSM when the fsm has finished it.
		queued, isApplying := n.raft.AppliedIndex(), n.stalls.under[stallApply].Load() != 0
		hasEntries := max(t.leaderCommit.Load(), n.raft.LastIndex()) > queued
		applied := n.seenFSM.Load()
		if !isApplying {
			applied = queued
		}
		entries.check(t.appends.Load(), !leads && !isReceiving && !isApplying) // An idle leader sends empty appends.
		applies.check(applied, (hasEntries || isApplying || own.awaitsResults) && !isReceiving)
		// The wait of a leader that is stuck continues when it follows, so its clients do not wait twice.
		commits.check(own.steps, own.awaitsLeader && (!leads || applies.waited > 0))

		knowsLeader := n.Leader() != ""
		switch patience := BehindAfter + transferTime(own.bytesInFlight); {
		case !knowsLeader || !knewLeader: // A new leader needs a moment to show progress.
		case entries.waited >= BehindAfter:
			n.behind.Store(&errNoEntries)
		case commits.waited >= patience:
			n.behind.Store(&errNoCommits)
		case applies.waited >= patience:
			n.behind.Store(&errNoApplies)
		default:
			n.behind.Store(nil)
		}
		knewLeader = knowsLeader
	}
}

// watchCommits lets another voter lead when this leader commits nothing. A transfer of leadership would first have to
// replicate the entries that are stuck, so the leader leaves raft for a moment, as for a hanging disk.
func (n *Node) watchCommits() {
	var commits progressTimer
	for range n.ticks(progressCheckEvery) {
		commit := n.raft.CommitIndex()
		commits.check(commit, n.raft.State() == raft.Leader && n.raft.LastIndex() > commit)
		if commits.waited < BehindAfter {
			continue
		}
		allCopies := n.prop.progress().bytesInFlight * (len(n.Members()) - 1)
		if commits.waited < BehindAfter+transferTime(allCopies) || !n.IsMajorityOfFollowers(nil) {
			continue
		}
		n.log.Warn("letting another node lead: the voters answer heartbeats but take no entries; check the MTU between them",
			"waited", commits.waited)
		n.isYielding.Store(true)
		n.updateSuspension()
		clock.Sleep(n.ctx, yieldTimeouts*n.cfg.HeartbeatTimeout)
		n.isYielding.Store(false)
		n.updateSuspension()
	}
}

// IsMajorityOfFollowers reports whether the matching voters that answer this leader could elect a new leader among
// themselves. A nil function matches all.
func (n *Node) IsMajorityOfFollowers(matches func(id string) bool) bool {
	voters, followers := 0, 0
	for _, m := range n.Members() {
		if !m.Voter {
			continue
		}
		voters++
		if m.ID != n.cfg.NodeID && n.contact.answers(m.ID) && (matches == nil || matches(m.ID)) {
			followers++
		}
	}
	return followers > voters/2
}

// updateSuspension suspends raft's transport while the disk hangs or the leader yields, and else resumes it.
func (n *Node) updateSuspension() {
	n.suspendMu.Lock()
	defer n.suspendMu.Unlock()
	if n.suspendTransport != nil {
		n.suspendTransport(n.stalls.hangs() || n.isYielding.Load())
	}
}

// proposerProgress is the state of this node's own commands.
type proposerProgress struct {
	steps         uint64 // It rises with each commit and each result.
	awaitsLeader  bool   // No leader takes commands, or it has not confirmed some.
	awaitsResults bool
	bytesInFlight int
}

func (p *proposer) progress() proposerProgress {
	p.mu.Lock()
	defer p.mu.Unlock()
	return proposerProgress{
		steps: p.head + p.stats.committed, awaitsLeader: p.via == nil || p.broken || p.inFlight > 0 || p.hasUnsent(),
		awaitsResults: p.head < p.tail, bytesInFlight: p.flying.bytes,
	}
}

// meteredConn reports the bytes of large appends and snapshots, which can take minutes on a slow link.
type meteredConn struct {
	net.Conn
	hasReceived *atomic.Bool
	largeBytes  int64
}

func (c *meteredConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n >= largeRead {
		c.largeBytes += int64(n)
		if c.largeBytes > leastTransfer {
			c.hasReceived.Store(true)
		}
	}
	return n, err
}
