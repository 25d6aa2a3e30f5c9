package cluster

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// logHolds keeps the log from being compacted while other nodes need it. A node that receives a snapshot then needs
// every entry after it. Without them it would get one snapshot after the other and never catch up.
type logHolds struct {
	mu    sync.Mutex
	holds []*logHold
}

// logHold is created when this node begins to send a snapshot.
type logHold struct {
	release func()
	sent    time.Duration // monotonic time at which the transfer ended; 0: it is still running
}

const (
	holdEvery = time.Second
	// holdAbsent is how long the log is kept for a node that received a snapshot and then does not answer.
	holdAbsent = 10 * time.Minute
)

// keepLog keeps the log from now on until every member has caught up. The caller calls sent when the transfer has
// ended. An incomplete transfer releases the log at once: its receiver needs a newer snapshot anyway, and raft repeats
// the attempt for as long as that node is absent.
func (n *Node) keepLog() (sent func(isComplete bool)) {
	h := &logHold{release: n.logs.blockCompaction()}
	n.holds.mu.Lock()
	defer n.holds.mu.Unlock()
	n.holds.holds = append(n.holds.holds, h)
	return func(isComplete bool) {
		n.holds.mu.Lock()
		defer n.holds.mu.Unlock()
		if isComplete {
			h.sent = max(n.cfg.Monotonic(), 1)
		} else if i := slices.Index(n.holds.holds, h); i >= 0 {
			n.holds.holds = slices.Delete(n.holds.holds, i, i+1)
			h.release()
		}
	}
}

// releaseLog releases holds that are no longer needed: the members have caught up, another node leads, or the disk is
// nearly full.
func (n *Node) releaseLog() {
	for range n.ticks(holdEvery) {
		n.holds.mu.Lock()
		count := len(n.holds.holds)
		n.holds.mu.Unlock()
		if count == 0 {
			continue
		}
		full := n.cfg.DiskFull != nil && n.cfg.DiskFull()
		if full {
			n.log.Warn("the disk is nearly full: the log is shortened although another node needs it, which then gets another snapshot")
		}
		all := full || !n.IsLeader()
		absent, behind := false, false
		if !all {
			absent, behind = n.membersLack()
		}
		now := n.cfg.Monotonic()
		n.holds.mu.Lock()
		n.holds.holds = slices.DeleteFunc(n.holds.holds, func(h *logHold) bool {
			over := all || h.sent != 0 && !behind && (!absent || now-h.sent > holdAbsent)
			if over {
				h.release()
			}
			return over
		})
		n.holds.mu.Unlock()
	}
}

// membersLack reports whether a member does not answer, and whether a member that answers is behind.
func (n *Node) membersLack() (absent, behind bool) {
	commit := n.raft.CommitIndex()
	for _, a := range n.askMembers(n.ctx, question{Ask: askHello}) {
		absent = absent || a.err != nil
		behind = behind || a.err == nil && a.Applied+maxPromoteLag < commit
	}
	return absent, behind
}

// OldestEntry returns the age of the oldest entry in the log. A node that was offline for less catches up without a
// snapshot. It returns 0 for an empty log.
func (n *Node) OldestEntry() time.Duration {
	first, err := n.logs.FirstIndex()
	if err != nil || first == 0 {
		return 0
	}
	var entry raft.Log
	if err := n.logs.wal.GetLog(first, &entry); err != nil || entry.AppendedAt.IsZero() {
		return 0 // the entry was deleted in the meantime
	}
	return max(n.cfg.Clock().Sub(entry.AppendedAt), 0)
}
