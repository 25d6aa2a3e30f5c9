package app

import (
	"slices"
	"time"

	"github.com/madang-chat/madang/storage/command"
)

// When a disk hangs, the node takes no part in the cluster until the write ends; see package cluster. Its clients move
// only if the other nodes do better, since shared storage stops all of them together. The clients then send their
// unacknowledged messages again, as after a crash.

// watchStalls drains the node while its disk hangs and the cluster continues without it.
func (a *App) watchStalls() {
	for a.ctx.Err() == nil {
		changed := a.node.StallChanges()
		isDrained := a.node.Stalled() != nil && a.awaitOthersProgress(changed) && !a.broker.Draining()
		if isDrained {
			a.log.Warn("sending clients to other nodes until the disk responds again", "dir", a.space.dir)
			a.broker.Drain(true)
		}
		select {
		case <-changed:
		case <-a.ctx.Done():
			return
		}
		if isDrained {
			a.broker.Drain(false)
			a.log.Info("accepting clients again")
		}
	}
}

// awaitOthersProgress waits until a node that accepts clients has applied a new entry. It returns false if ended is
// closed first.
func (a *App) awaitOthersProgress(ended <-chan struct{}) bool {
	own, _ := a.store.Applied()
	before := max(own, a.roster.newestApplied())
	look := time.NewTicker(rosterEvery / 4)
	defer look.Stop()
	for !slices.ContainsFunc(a.roster.Best(""), func(n nodeEntry) bool { return n.Name != a.nodeName() && n.Applied > before }) {
		select {
		case <-look.C:
		case <-ended:
			return false
		case <-a.ctx.Done():
			return false
		}
	}
	return true
}

// showProgress lets the leader commit a command without effect while a node with a hung disk keeps its clients. From new
// commits, that node learns that the cluster works without it.
func (a *App) showProgress() {
	if a.node.IsLeader() && a.roster.hasOther(func(n *nodeEntry) bool { return n.IsStalled && !n.Draining }) {
		a.commands().Propose(a.nodeUp(), command.Ignore)
	}
}
