package app

import (
	"fmt"
	"slices"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
)

// A node that is behind, or whose disk hangs, has no new messages for its clients. It sends them away only if other
// nodes do better, since it may be the last node, and shared storage stops all nodes together. The clients then send
// their unacknowledged messages again, as after a crash.

// behind returns why this node does not follow the log of its cluster, or nil.
func (a *App) behind() error {
	if lost := a.leaderLost.Load(); lost != nil && clock.Since(*lost) >= cluster.BehindAfter {
		return fmt.Errorf("no leader is known for %v: writes need a majority of the voters",
			clock.Since(*lost).Round(time.Second))
	}
	return a.node.Behind()
}

// watchProgress notifies the clients while this node is behind. It drains the node while the others go on without it.
func (a *App) watchProgress() {
	look := time.NewTicker(rosterEvery / 4)
	defer look.Stop()
	var others othersProgress
	for {
		select {
		case <-look.C:
		case <-a.node.StallChanges():
		case <-a.ctx.Done():
			return
		}
		if a.notStarted() != nil {
			continue
		}
		behind, isStalled := a.behind(), a.node.Stalled() != nil
		a.reportBehind(behind)
		if behind == nil && !isStalled {
			others = othersProgress{}
		} else {
			own, _ := a.store.Applied()
			others.observe(a.servingOthers(), own)
		}
		// After an outage of the whole cluster, another node can apply its first entry just before this one.
		a.setDrain(drainForFault, others.advances >= 2 || (isStalled && others.advances >= 1))
	}
}

// reportBehind passes a result of behind to the clients and the log, if it has changed.
func (a *App) reportBehind(why error) {
	switch {
	case !a.broker.SetBehind(why != nil):
	case why != nil:
		a.log.Warn("the node is behind; check its links to the other nodes in both directions", "why", why)
	default:
		a.log.Info("the node is no longer behind")
	}
}

// servingOthers returns the other nodes that accept clients and are not behind.
func (a *App) servingOthers() []nodeEntry {
	return slices.DeleteFunc(a.roster.serving(), func(n nodeEntry) bool { return n.Name == a.nodeName() })
}

// othersProgress counts how often serving nodes have reported new entries.
type othersProgress struct {
	applied  uint64 // It is 0 before the first report.
	advances int
}

func (p *othersProgress) observe(serving []nodeEntry, ownApplied uint64) {
	if len(serving) == 0 {
		*p = othersProgress{}
		return
	}
	var newest uint64
	for _, n := range serving {
		newest = max(newest, n.Applied)
	}
	switch {
	case p.applied == 0: // Later entries of this node do not count, since it may apply them and still be unable to write.
		p.applied = max(newest, ownApplied)
	case newest > p.applied:
		p.applied = newest
		p.advances++
	}
}

// showProgress commits a command without effect while a node that is stalled or behind keeps clients. From new commits,
// that node learns that the cluster works without it. Followers do so too, since it may not reach the leader.
func (a *App) showProgress() {
	isNeeded := a.roster.hasOther(func(n *nodeEntry) bool { return (n.IsStalled || n.IsBehind) && !n.Draining })
	if waiting, _ := a.node.Pending(); isNeeded && waiting == 0 && a.node.Leader() != "" && a.notStarted() == nil {
		a.commands().Propose(a.nodeUp(), command.Ignore)
	}
}

// isUnreachableLeader reports whether most voters answer this leader's heartbeats, but cannot work with it. A voter
// sends its roster entry on a connection that it opens itself, like the one for its commands.
func (a *App) isUnreachableLeader() bool {
	return a.node.IsLeader() && a.node.IsMajorityOfFollowers(func(id string) bool {
		return !a.roster.hasOther(func(n *nodeEntry) bool { return n.Name == id && !n.IsBehind })
	})
}
