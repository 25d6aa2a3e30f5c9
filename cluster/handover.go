package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/clock"
)

// HandOver hands leadership to another voter and waits until ctx ends. It does nothing if this node does not lead or is
// the only voter.
func (n *Node) HandOver(ctx context.Context) {
	if n.raft.State() != raft.Leader || ctx.Err() != nil || !n.hasOtherVoter() {
		return
	}
	n.noteGivingWay()
	if err := n.handOverTo(ctx, nil); err != nil && ctx.Err() == nil {
		n.log.Warn("leadership was not handed over", "err", err)
	}
}

func (n *Node) hasOtherVoter() bool {
	return slices.ContainsFunc(n.Members(), func(m Member) bool { return m.Voter && m.ID != n.cfg.NodeID })
}

// handOverTo asks a voter to lead, and waits until this node has stepped down. For nil, raft chooses the voter with
// the newest log.
//
// A failed attempt can leave a request in the queue of a follower that takes no entries. Raft blocks on a second
// request, and refuses all commands meanwhile (https://github.com/hashicorp/raft/issues/696). So a further attempt in
// the same term first checks that the follower takes entries.
func (n *Node) handOverTo(ctx context.Context, voter *Member) error {
	term := n.raft.CurrentTerm()
	triedInTerm := n.handOverTerm.Swap(term)
	if triedInTerm == term {
		if err := n.checkReplication(ctx, voter); err != nil {
			return err
		}
	}
	if voter == nil {
		return wait(ctx, n.endAtClose(n.raft.LeadershipTransfer()))
	}
	id, address := raft.ServerID(voter.ID), raft.ServerAddress(voter.Address)
	return wait(ctx, n.endAtClose(n.raft.LeadershipTransferToServer(id, address)))
}

// checkReplication commits an entry, and waits briefly until a voter has it. For nil the commit is enough, since the
// voter with the newest log has that entry.
func (n *Node) checkReplication(ctx context.Context, voter *Member) error {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.urgentTime())
	defer cancel()
	if err := n.commitBarrier(ctx); err != nil || voter == nil {
		return err
	}
	commit := n.raft.CommitIndex()
	for clock.Sleep(ctx, n.cfg.CommitTimeout) {
		r, err := n.ask(ctx, voter.Address, voter.ID, question{Ask: askHello})
		if err == nil && r.Applied >= commit {
			return nil
		}
	}
	return fmt.Errorf("node %q lags behind this leader: wait until it has caught up, or choose another node", voter.ID)
}
