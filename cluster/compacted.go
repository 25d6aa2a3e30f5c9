package cluster

import (
	"slices"

	"github.com/hashicorp/raft"
)

// skipCompacted shortens an append that begins before this node's log. It removes the entries that the snapshot covers,
// and the position that raft would compare. These entries are committed, so each leader that raft accepts has the same.
//
// Raft refuses such an append, and the leader then tries earlier and earlier ones. It ends with its own snapshot, which
// may be older than this node's. The node would then never follow that leader.
func (n *Node) skipCompacted(call *raft.AppendEntriesRequest) {
	newest, found := n.snaps.newest()
	if !found || newest.Received || call.PrevLogEntry > newest.Index {
		return
	}
	first, err := n.logs.FirstIndex()
	if err != nil || (first != 0 && first <= max(call.PrevLogEntry, 1)) {
		return
	}
	covered := position{newest.Term, newest.Index}
	contradicts := func(e *raft.Log) bool { return covered.excludes(position{e.Term, e.Index}) }
	if covered.excludes(position{call.PrevLogTerm, call.PrevLogEntry}) || slices.ContainsFunc(call.Entries, contradicts) {
		return
	}
	call.PrevLogEntry, call.PrevLogTerm = 0, 0
	call.Entries = slices.DeleteFunc(call.Entries, func(e *raft.Log) bool { return e.Index <= covered.index })
}
