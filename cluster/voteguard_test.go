package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
)

// TestVoteGuard checks that a node that lost the end of its log votes as it would have voted with the complete log.
func TestVoteGuard(t *testing.T) {
	have := position{3, 90}
	g := &voteGuard{lost: position{3, 100}, have: func() (position, error) { return have, nil }}
	ask := func(term, index uint64) bool {
		refused := g.refuses(raft.RPC{Command: &raft.RequestVoteRequest{LastLogTerm: term, LastLogIndex: index}})
		if pre := g.refuses(raft.RPC{Command: &raft.RequestPreVoteRequest{LastLogTerm: term, LastLogIndex: index}}); pre != refused {
			t.Errorf("%d/%d: the vote is refused: %v, the vote before it: %v", term, index, refused, pre)
		}
		return refused
	}
	for p, refused := range map[position]bool{{3, 95}: true, {2, 200}: true, {3, 100}: false, {4, 91}: false} {
		if ask(p.term, p.index) != refused {
			t.Errorf("a candidate at %+v: refused is %v", p, !refused)
		}
	}
	if err := g.RequestVote("b", "b", nil, nil); err == nil {
		t.Error("it asks for votes")
	}
	have = position{4, 95} // the leader has replaced the lost entries
	if ask(3, 95) || g.refuses(raft.RPC{Command: &raft.AppendEntriesRequest{}}) {
		t.Error("it goes on refusing")
	}
}
