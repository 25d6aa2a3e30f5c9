package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"
)

// Raft assumes that no voter forgets a vote or an entry. A deleted log and an old snapshot of a machine both break that
// rule. A node can see the first on its own disk. Only another node can see the second, when a leader contradicts it.

var errLogDeleted = wrapped{"this node has lost its log with its votes, so it could elect a leader that lacks " +
	"acknowledged messages", ErrLogLost}

// checkLogExists returns an error if a node has data, but no term. Raft saves a term before any entry or snapshot.
// It runs before raft-wal opens the directory, since raft-wal deletes the segments that the file meta does not list.
func checkLogExists(cfg *Config, dir string, sm StateMachine, snaps *snapshotStore) error {
	meta := &metaStore{disk: cfg.Disk}
	state, err := meta.Load(dir)
	if err != nil {
		return fmt.Errorf("open the log: %w", err)
	}
	if meta.hasTerm() {
		return nil
	}
	names, err := cfg.Disk.List(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	isSegment := func(name string) bool { return filepath.Ext(name) == ".wal" }
	hasUnlistedSegments := len(state.Segments) == 0 && slices.ContainsFunc(names, isSegment)
	_, hasSnapshot := snaps.newest()
	promise, err := cfg.readPromise()
	if err != nil {
		return err
	}
	// A node creates its log before it promises to join. It can then vote before its store has any entry.
	mayHaveVoted := len(state.Segments) == 0 && promise != nil && !promise.Kept
	if applied, _ := sm.Applied(); applied > 0 || hasSnapshot || hasUnlistedSegments || mayHaveVoted {
		return fmt.Errorf("%w. If you have moved files out of %s, put them back", errLogDeleted, dir)
	}
	return nil
}

func (m *metaStore) hasTerm() bool {
	term, _ := m.GetStable(keyCurrentTerm) // It reads memory, and never fails.
	return len(bytes.Trim(term, "\x00")) > 0
}

// recallApplied raises the record of the newest applied entry to what the snapshot and the store show at a start.
func (n *Node) recallApplied() {
	newest, _ := n.snaps.newest()
	n.logs.synced.recordApplied(position{newest.Term, newest.Index})
	// A received store can be ahead of its mark. The log may have other, uncommitted entries at those indexes.
	if applied, _ := n.sm.Applied(); applied > newest.StoreApplied {
		if p, err := n.logs.positionOf(applied); err == nil {
			n.logs.synced.recordApplied(p)
		}
	}
}

// checkHistory ends this node for good if an append shows that the leader lacks an entry which this node has applied.
// Raft would replace the entry in the log, while the store keeps its effect.
func (n *Node) checkHistory(call *raft.AppendEntriesRequest, currentTerm func() uint64) error {
	applied := n.logs.synced.newestApplied() // The term is read later, so it is at least that of the commit.
	if call.Term < currentTerm() {
		return nil // A replaced leader may lack the entry, and raft refuses its append.
	}
	contradicts := func(e *raft.Log) bool {
		return applied.excludes(position{e.Term, e.Index}) || (e.Index <= applied.index && n.logs.hasOtherData(e))
	}
	previous := position{call.PrevLogTerm, call.PrevLogEntry}
	if !applied.excludes(previous) && !slices.ContainsFunc(call.Entries, contradicts) {
		return nil
	}
	n.log.Error("the leader lacks an applied entry", "leader", string(call.ID), "index", applied.index,
		"term", applied.term, "alert", "node_failed")
	return n.fail.report(errors.Join(n.cfg.otherHistory(), n.cfg.markDiffering(otherHistoryMark)))
}

// excludes reports whether no log can have both entries. Terms never decrease along a log.
func (p position) excludes(o position) bool {
	return (o.index <= p.index && o.term > p.term) || (o.index >= p.index && o.term < p.term)
}

// hasOtherData reports whether the log has other data under the index and term of an entry. A voter that has forgotten
// its vote can elect a second leader for one term.
func (s *logStore) hasOtherData(e *raft.Log) bool {
	var own raft.Log
	if s.wal.GetLog(e.Index, &own) != nil || checkEntry(e.Index, &own) != nil {
		return false
	}
	return own.Term == e.Term && !bytes.Equal(own.Data, e.Data)
}

// otherHistoryMark is the content of differsFile after checkHistory has failed.
const otherHistoryMark = "the leader lacked entries that this node has applied\n"

func (c *Config) otherHistory() error {
	return wrapped{fmt.Sprintf("the leader lacks entries that this node has applied, probably because a voter has "+
		"started from an old copy of its disk. This node may have the only copy of acknowledged messages. To continue "+
		"without them, run `madang cluster remove %s` on another node, move this node's data directory away, and "+
		"start it. To continue with this node's data instead, stop all nodes, run `madang cluster recover --yes` "+
		"here, and let the others join with empty disks", c.NodeID), ErrDiffers}
}
