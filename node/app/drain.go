package app

import (
	"context"
	"errors"
	"slices"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/protocol/problem"
)

// drainReasons is a set. A node drains while it has any reason, so the end of a fault does not end an admin's drain.
type drainReasons uint8

const (
	drainForAdmin drainReasons = 1 << iota
	drainForFault
)

// Drain moves the clients of a node to other nodes and refuses new ones. With on = false it ends that.
func (a *App) Drain(ctx context.Context, node string, on bool) error {
	if node == a.nodeName() {
		return a.drainSelf(on)
	}
	known := slices.ContainsFunc(a.node.Members(), func(m cluster.Member) bool { return m.ID == node })
	if !known {
		return problem.New(problem.NotFound, "No node %q belongs to the cluster.", node)
	}
	question := askDrain
	if !on {
		question = askUndrain
	}
	answers := a.node.Peers().Ask(ctx, node, []byte(question))
	switch {
	case len(answers) == 0:
		return problem.New(problem.OutcomeUnknown, "Node %q does not answer, and may have got the request; check `madang cluster status`.", node)
	case len(answers[0]) > 0:
		return problem.New(problem.Conflict, "%s", answers[0]) // the detail of drainSelf
	}
	return nil
}

// answerDrain returns the handler that begins or ends a drain. Its answer is empty, or the reason for a refusal.
func (a *App) answerDrain(on bool) peer.QuestionHandler {
	return func(_ []byte, answer func([]byte)) {
		text := ""
		if p := (*problem.Problem)(nil); errors.As(a.drainSelf(on), &p) {
			text = p.Detail
		}
		answer([]byte(text))
	}
}

// drainSelf drains this node, or ends that. It does not wait.
func (a *App) drainSelf(on bool) error {
	if on && !a.broker.Draining() && !a.hasOtherNode() {
		return asItWas("No other node can take the clients of %q.", a.nodeName())
	}
	a.setDrain(drainForAdmin, on)
	return nil
}

// setDrain adds or removes a reason to drain.
func (a *App) setDrain(reason drainReasons, on bool) {
	a.drainMu.Lock()
	defer a.drainMu.Unlock()
	wasDraining := a.drains != 0
	a.drains &^= reason
	if on {
		a.drains |= reason
	}
	if wasDraining == (a.drains != 0) {
		return
	}
	a.broker.Drain(on)
	switch {
	case !on:
		a.log.Info("accepting clients again")
	case reason == drainForFault:
		a.log.Warn("sending clients to other nodes, which go on without this one")
	default:
		wakeup.Send(a.giveWay)
		a.log.Info("sending clients to other nodes")
	}
}
