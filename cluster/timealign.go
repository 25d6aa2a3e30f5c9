package cluster

import (
	"context"
	"errors"
	"time"
)

// A revocation covers the tokens that were issued before the time of its entry. Log time lags after a machine has
// woken up, so a node first lets the leader move log time to the clocks of most voters. That is an ordinary jump: it
// suspends retention, and a correction takes it back together with the revocation's time.

// alignPrecision is the resolution of a token's issue time. An alignment is reused for this long.
const alignPrecision = time.Second

var errClocksDisagree = errors.New("no majority of the voters agrees on the time; check their clocks")

// alignment is the result of the last AlignTime.
type alignment struct {
	wall, mono time.Duration // readings of this node's clocks at its end
	agreed     time.Duration
}

// AlignTime lets log time catch up with the time on which most voters agree. It returns the log time, in ms, below
// which a later entry shows that this has failed. If the voters do not
// agree, this node's clock sets that bound. A clock of a minority never moves log time.
func (n *Node) AlignTime() (least int64) {
	n.alignMu.Lock()
	defer n.alignMu.Unlock()
	last := &n.aligned
	wall, mono := n.read()
	if mono-last.mono >= alignPrecision || (wall-last.wall).Abs() >= alignPrecision {
		last.agreed = n.findAgreedTime()
		last.wall, last.mono = n.read()
	}
	return (last.agreed - stepAtOnce).Milliseconds()
}

// findAgreedTime asks the leader to catch up. If the leader cannot, it asks the voters for their time.
func (n *Node) findAgreedTime() time.Duration {
	address, leader := n.raft.LeaderWithID()
	if leader != "" && string(leader) != n.cfg.NodeID {
		ctx, cancel := context.WithTimeout(n.ctx, levelAsk)
		defer cancel()
		r, err := n.ask(ctx, string(address), string(leader), question{Ask: askAlign})
		if err == nil && r.err() == nil && r.Clock != nil {
			return r.Clock.LogTime
		}
	}
	if leader != "" {
		if agreed, err := n.catchUpTime(); err == nil {
			return agreed
		}
	}
	wall, _ := n.read()
	return wall
}

// catchUpTime returns the time on which most voters agree. A leader also moves log time forward to it.
func (n *Node) catchUpTime() (time.Duration, error) {
	offset, ok := n.askClocks(timeJump{})
	if !ok {
		return 0, errClocksDisagree
	}
	if n.IsLeader() {
		n.stamp()
		n.jumpTime(offset, 0)
	}
	return n.cfg.Monotonic() + offset, nil
}

// answerAlign carries out askAlign. It succeeds only if log time has caught up.
func (n *Node) answerAlign() error {
	agreed, err := n.catchUpTime()
	if err == nil && (!n.IsLeader() || agreed-time.Duration(n.LogTime())*time.Millisecond > alignPrecision) {
		return ErrNoLeader
	}
	return err
}
