package cluster

import (
	"io"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
)

// Raft returns the raft node.
func (n *Node) Raft() *raft.Raft { return n.raft }

// EndFreshness has the effect of a first heartbeat on a node with an empty disk.
func (n *Node) EndFreshness() { n.fresh.Store(false) }

// OpenSnapshots opens the snapshot store of a stopped node.
var OpenSnapshots = openSnapshots

// RestoreOn restores a received snapshot on a stopped node, as raft would.
func RestoreOn(cfg Config, sm StateMachine, id string) error {
	if err := cfg.check(); err != nil {
		return err
	}
	fail := newFailure()
	logs, err := openLog(&cfg, filepath.Join(cfg.Dir, "wal"), fail)
	if err != nil {
		return err
	}
	defer logs.Close()
	snaps, err := openSnapshots(cfg.Disk, filepath.Join(cfg.Dir, "snapshots"), sm)
	if err != nil {
		return err
	}
	f := &fsm{sm: sm, fail: fail, snaps: snaps, logs: logs, applied: func(int64) {}, repeatUnanswered: func() {}}
	return f.Restore(io.NopCloser(strings.NewReader(makeToken(id))))
}

// KeepLog keeps the log as while a snapshot is sent.
func (n *Node) KeepLog() (sent func(isComplete bool)) { return n.keepLog() }

// Barrier starts to wait for the earlier entries, as a new leader does.
func (n *Node) Barrier() <-chan error { return n.barrier() }

// ApplyEntry hands raft an entry and starts to wait for the answer, as the proposer does.
func (n *Node) ApplyEntry() <-chan error {
	done := make(chan error, 1)
	go func() { done <- n.prop.raft.Apply(nil, 0).Error() }()
	return done
}

// Drain does the first step of Close: the node refuses commands, but still leads.
func (n *Node) Drain() { n.prop.drain(nil) }
