package cluster

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/wakeup"
)

// stalls detects a disk that hangs: a write begins and does not end. Raft does not notice that. Its main loop waits in
// the write while other goroutines continue the heartbeats, so the leader stays and nothing is committed (consul issue
// 3552).
//
// So the node watches the writes for which raft waits: appends to the log, term and vote, and the store's Apply. If one
// of them takes longer than Config.DiskPatience, the node leaves raft: it makes no calls and refuses those of other
// nodes. If it led, the other nodes elect a new leader after their heartbeat timeout. If it followed, the leader does
// not count on it. No acknowledged command is lost, since acknowledgements come from Apply, which follows those writes.
// When the write ends, the node takes part again and learns who leads.
//
// A busy processor also delays Apply. So a slow Apply counts only while a file operation of the store exceeds DiskPatience too.
//
// A transfer of leadership would not help: it goes through raft's main loop, which is blocked.
type stalls struct {
	monotonic func() time.Duration
	patience  time.Duration        // 0 = not watched
	storeWait func() time.Duration // Config.StoreWait
	under     [stallKinds]atomic.Int64
	since     atomic.Int64 // start of the write that hangs, 0 = none hangs
	kind      atomic.Int32 // the write that hangs
	times     atomic.Uint64
	ended     chan struct{} // 1-buffered: a write has ended while the disk counts as hanging

	mu     sync.Mutex
	change chan struct{} // closed when the disk has begun or ceased to hang
}

// stallKind is a kind of write for which raft waits. There is at most one write of each kind at a time.
type stallKind int

const (
	stallAppend stallKind = iota
	stallStable
	stallShorten
	stallApply
	stallKinds
)

func (k stallKind) String() string {
	return [...]string{"append to the log", "write of raft's term and vote", "write that shortens the log", "write of the store"}[k]
}

func newStalls(cfg *Config) *stalls {
	return &stalls{
		monotonic: cfg.Monotonic, patience: cfg.DiskPatience, storeWait: cfg.StoreWait,
		ended: make(chan struct{}, 1), change: make(chan struct{}),
	}
}

// begin records the start of a write, and end its end. A nil *stalls watches nothing.
func (s *stalls) begin(k stallKind) {
	if s != nil {
		s.under[k].Store(int64(s.monotonic()) | 1) // 0 means none
	}
}

func (s *stalls) end(k stallKind) {
	if s != nil {
		s.under[k].Store(0)
	}
	if s.hangs() {
		wakeup.Send(s.ended)
	}
}

// checkWrites checks the writes in progress. It reports whether the disk has begun or ceased to hang.
func (s *stalls) checkWrites() (changed bool) {
	now := int64(s.monotonic())
	oldest, kind := int64(0), stallKind(0)
	for k := range s.under {
		if stallKind(k) == stallApply && (s.storeWait == nil || s.storeWait() < s.patience) {
			continue
		}
		if since := s.under[k].Load(); since != 0 && (oldest == 0 || since < oldest) {
			oldest, kind = since, stallKind(k)
		}
	}
	if now-oldest < int64(s.patience) {
		oldest = 0
	}
	s.kind.Store(int32(kind))
	if (s.since.Swap(oldest) == 0) == (oldest == 0) {
		return false
	}
	if oldest != 0 {
		s.times.Add(1)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.change)
	s.change = make(chan struct{})
	return true
}

// changes returns a channel that is closed when the disk next begins or ceases to hang.
func (s *stalls) changes() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.change
}

// hangs reports whether the disk hangs.
func (s *stalls) hangs() bool { return s != nil && s.since.Load() != 0 }

// ErrStalled matches the error that Stalled returns while the disk hangs.
var ErrStalled = errors.New("the disk hangs")

func (s *stalls) err() error {
	since := s.since.Load()
	if since == 0 {
		return nil
	}
	lasts := s.monotonic() - time.Duration(since)
	return fmt.Errorf("%w: %s has been under way for %v", ErrStalled, describeStall(stallKind(s.kind.Load())), lasts.Round(100*time.Millisecond))
}

func describeStall(k stallKind) string {
	if k == stallAppend {
		return "an " + k.String()
	}
	return "a " + k.String()
}

// Stalled returns an error that names the write that has taken longer than Config.DiskPatience, or nil. The node takes
// no part in the cluster until the write ends.
func (n *Node) Stalled() error { return n.stalls.err() }

// StallChanges returns a channel that is closed when the result of Stalled changes. Call it again after that.
func (n *Node) StallChanges() <-chan struct{} { return n.stalls.changes() }

// stallChecks is the number of checks per DiskPatience.
const stallChecks = 8

// watchStalls suspends raft's transport while the disk hangs. The end of a stall does not wait for the next periodic
// check: when shared storage resumes, the other nodes would go on first, and this node would send its clients to them.
func (n *Node) watchStalls() {
	if n.cfg.DiskPatience <= 0 {
		return
	}
	var began time.Duration
	check := time.NewTicker(max(n.cfg.DiskPatience/stallChecks, time.Millisecond))
	defer check.Stop()
	for {
		select {
		case <-check.C:
		case <-n.stalls.ended:
		case <-n.ctx.Done():
			return
		}
		if !n.stalls.checkWrites() {
			continue
		}
		if err := n.stalls.err(); err != nil {
			began = time.Duration(n.stalls.since.Load())
			n.log.Error("the node takes no part in the cluster until its disk responds again", "err", err, "led", n.leading.Load(), "alert", "disk_stalled")
		} else {
			n.log.Warn("the disk responds again", "hung", (n.cfg.Monotonic() - began).Round(time.Millisecond))
		}
		n.updateSuspension()
		wakeup.Send(n.stallSeen)
	}
}
