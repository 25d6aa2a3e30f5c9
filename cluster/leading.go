package cluster

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// watch follows leadership, readiness and the clocks until Close.
func (n *Node) watch() {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	poll := time.NewTicker(20 * time.Millisecond) // until the node is ready
	defer poll.Stop()
	var barrier chan error // answers when everything before this leadership is applied
	first := true          // this node has seen no other leader since its start
	failed := n.fail.set
	for {
		select {
		case leader := <-n.raft.LeaderCh():
			n.endLeading()
			barrier = nil
			if leader && !n.stalls.hangs() {
				barrier = n.barrier()
			}
			n.broadcast()
		case <-n.stallSeen:
			barrier = nil
			if n.stalls.hangs() {
				n.endLeading()
			} else if n.raft.State() == raft.Leader { // no other leader that this node knows of
				barrier = n.barrier()
			}
			n.broadcast()
		case err := <-barrier:
			barrier = nil
			if err == nil && n.raft.State() == raft.Leader && !n.stalls.hangs() {
				n.beginLeading(first)
				first = false
			}
		case <-n.seen:
			n.broadcast()
		case <-tick.C:
			if n.leading.Load() {
				n.stamp() // detects a step of the wall clock on an idle node too
			}
		case <-poll.C:
			if n.caughtUp() {
				n.setReady()
			}
		case <-failed:
			failed = nil
			n.log.Error("node cannot continue", "err", n.fail.get(), "alert", "node_failed")
			n.endLeading()
			n.broadcast()
		case <-n.ctx.Done():
			if barrier != nil {
				// Raft still runs and will answer, unless it has failed or hangs.
				select {
				case <-barrier: //nolint:errcheck // its result is no longer needed
				case <-n.fail.set:
				case <-time.After(stuckAfter):
				}
			}
			return
		}
		if id := n.Leader(); id != "" {
			n.fresh.Store(false)
			first = first && id == n.cfg.NodeID
		}
		select {
		case <-n.ready:
			poll.Stop()
		default:
		}
	}
}

// barrierRetry is the pause before a refused barrier is tried again.
const barrierRetry = 20 * time.Millisecond

// barrier returns a channel that answers when everything before this leadership is applied. Raft refuses barriers during a
// transfer of leadership, which can outlast the term in which it began.
func (n *Node) barrier() chan error {
	done := make(chan error, 1)
	go func() {
		for {
			err := n.endAtClose(n.raft.Barrier(0)).Error()
			if !errors.Is(err, raft.ErrLeadershipTransferInProgress) || n.ctx.Err() != nil {
				done <- err
				return
			}
			time.Sleep(barrierRetry)
		}
	}()
	return done
}

func (n *Node) beginLeading(fullStop bool) {
	wall, mono := n.read()
	n.timeMu.Lock()
	n.timeLead = true
	last := time.Duration(n.applied) * time.Millisecond
	event := n.time.resume(last, wall, mono, fullStop)
	n.timeMu.Unlock()
	n.logTimeEvent(event)
	n.adjustTime()
	n.appendSkipNotice()
	n.contact.clear(n.cfg.Monotonic())
	n.leading.Store(true)
	n.prop.lead(true)
	n.log.Info("leading", "term", n.raft.CurrentTerm())
	n.setReady()
	n.broadcast()
}

func (n *Node) endLeading() {
	if !n.leading.Swap(false) {
		return
	}
	n.prop.lead(false)
	n.timeMu.Lock()
	n.timeLead = false
	n.timeMu.Unlock()
	n.log.Info("no longer leading")
}

func (n *Node) setReady() {
	select {
	case <-n.ready:
	default:
		close(n.ready)
	}
}

// caughtUp reports whether a follower has applied everything that is committed according to the leader. Only watch
// calls it.
func (n *Node) caughtUp() bool {
	if n.raft.State() != raft.Follower || n.Leader() == "" || n.raft.LastContact().IsZero() {
		return false
	}
	commit := n.raft.CommitIndex()
	if commit == 0 || n.committed != nil && (n.committed() == 0 || commit < n.committed()) {
		return false
	}
	// The fsm gets commands and configurations only. Find the last of them.
	mark, _ := n.snaps.newest()
	for i := commit; i > mark.Index && i > n.seenFSM.Load(); i-- {
		var entry raft.Log
		if err := n.logs.wal.GetLog(i, &entry); err != nil {
			return false
		}
		if entry.Type == raft.LogCommand || entry.Type == raft.LogConfiguration {
			return false
		}
	}
	return true
}
