package app

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// commandLog is the node's log for calls and broker. It takes commands instead of bytes. Some errors of package cluster
// mean that a command is not in the log. commandLog converts them to errors of package calls, since the two packages do
// not import each other. Every other error passes through and means that the outcome is unknown.
type commandLog struct {
	command.NodeLog
	store    *storage.Store
	closing  *atomic.Bool                     // set before the node is closed
	full     *atomic.Pointer[calls.FullDisks] // why the node refuses writes of clients; nil = it accepts them
	messages *atomic.Uint64                   // counts stored messages
}

// Propose implements command.Log. After closing is set, it refuses every command with ErrStopping. cluster.ErrClosed
// would not show whether the command had already been proposed.
func (l commandLog) Propose(cmd command.Command, done func(command.Result, error)) {
	if l.closing.Load() {
		done(command.Result{}, calls.ErrStopping)
		return
	}
	if full := l.full.Load(); full != nil && l.fillsDisk(cmd) {
		done(command.Result{}, *full)
		return
	}
	counts := isMessage(cmd)
	l.NodeLog.Propose(cmd, func(r command.Result, err error) {
		if counts && err == nil && r.Outcome == command.Done && !r.Duplicate {
			l.messages.Add(1)
		}
		done(r, logError(err))
	})
}

// isMessage reports whether a command stores a message of a room or a plain topic. Edits and reactions do not count.
func isMessage(cmd command.Command) bool {
	switch c := cmd.(type) {
	case *command.Claimed:
		return isMessage(c.Command)
	case *command.Append:
		return (&storage.Entry{Type: c.Type}).Message()
	case *command.PlainPublish:
		return true
	}
	return false
}

// fillsDisk reports whether a full disk refuses a command. The deletion of a retained value is also a message in the log
// of plain topics, so it passes only if the value exists.
func (l commandLog) fillsDisk(cmd command.Command) bool {
	if topic := command.DeletedTopic(cmd); topic != "" {
		exists, err := l.store.HasRetained(topic)
		return err != nil || !exists
	}
	return command.FillsDisk(cmd)
}

// logError converts an error of package cluster to that of package calls.
func logError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, cluster.ErrTooLarge):
		return errors.Join(calls.ErrTooLarge, err)
	case errors.Is(err, cluster.ErrOverloaded):
		return errors.Join(calls.ErrOverloaded, err)
	}
	return err
}

// quorumPatience is how long calls and CONNECTs wait for a leader. An election takes one or two seconds.
const quorumPatience = 5 * time.Second

// quorumLog is the log of calls. It refuses commands with no_quorum once there has been no leader for quorumPatience. A
// command that waits longer would end with an unknown outcome, which is worse for the caller.
type quorumLog struct {
	command.Log
	lost         *atomic.Pointer[time.Time] // when the leader was lost; nil = a leader is known
	isOverloaded func() bool
}

func (a *App) logOfCalls(log command.Log) quorumLog {
	return quorumLog{log, &a.leaderLost, a.node.IsOverloaded}
}

// Space returns nil while MQTT clients only wait, since a call without space is refused.
func (l quorumLog) Space() <-chan struct{} {
	if space := l.Log.Space(); space != nil && l.isOverloaded() {
		return space
	}
	return nil
}

// Propose implements command.Log.
func (l quorumLog) Propose(cmd command.Command, done func(command.Result, error)) {
	if at := l.lost.Load(); at != nil && clock.Since(*at) > quorumPatience {
		done(command.Result{}, calls.ErrNoQuorum)
		return
	}
	l.Log.Propose(cmd, done)
}

// watchQuorum records when the leader was lost.
func (a *App) watchQuorum() {
	for {
		changes := a.node.LeaderChanges()
		switch lost := a.leaderLost.Load(); {
		case a.node.Leader() != "":
			a.leaderLost.Store(nil)
		case lost == nil:
			since := clock.Now()
			if a.isUnreachable.Swap(false) { // Its successor will hardly reach it, so its clients must not wait again.
				since = since.Add(-cluster.BehindAfter)
			}
			a.leaderLost.Store(&since)
		}
		select {
		case <-changes:
		case <-a.ctx.Done():
			return
		}
	}
}

const (
	giveWayLook = time.Second     // time between checks whether this node should step down
	handOverMax = 3 * time.Second // time for another node to take over
)

// stepDown hands leadership to another node while this node drains. It does the same while this node's disk
// is full and another voter has space, and when most voters cannot reach it.
func (a *App) stepDown() {
	t := time.NewTicker(giveWayLook)
	defer t.Stop()
	reachedAt := clock.Now()
	for {
		if !a.isUnreachableLeader() {
			reachedAt = clock.Now()
		} else if clock.Since(reachedAt) >= cluster.BehindAfter {
			a.log.Warn("letting another node lead: most voters cannot reach this one; check its cluster.advertise and firewall")
			a.isUnreachable.Store(true)
			a.handOver(a.ctx)
			if a.node.Leader() != "" {
				a.isUnreachable.Store(false)
			}
			reachedAt = clock.Now()
		}
		if a.node.IsLeader() && (a.broker.Draining() || a.full.Load() && a.othersHaveRoom()) {
			a.handOver(a.ctx)
		}
		select {
		case <-t.C:
		case <-a.giveWay:
		case <-a.ctx.Done():
			return
		}
	}
}

// othersHaveRoom reports whether another voter is up, is not draining and has space on its disk.
func (a *App) othersHaveRoom() bool {
	for _, n := range a.roster.All() {
		for _, m := range a.node.Members() {
			if m.Voter && m.ID == n.Name && n.Name != a.nodeName() && !n.Full && !n.Draining {
				return true
			}
		}
	}
	return false
}

// handOver transfers leadership if this node leads and another voter can take it.
func (a *App) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handOverMax)
	defer cancel()
	a.node.HandOver(ctx)
}
