package faultsearch

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/madang-chat/madang/storage/command"
)

// Whole nodes run with two retentions that must delete nothing: the stale setting of the first voter, and a rule that
// waits. The checks of the messages notice a deletion.

var strictRule = command.Retention{Count: 1}

// beginRetentionWait sets a rule that would delete messages.
func (w *world) beginRetentionWait() error {
	h := w.leaderOr(w.hosts[0])
	p := h.current.Load()
	n, ok := h.node().(*wholeNode)
	if !ok {
		return errors.New("no node runs")
	}
	_, first := p.checkWrite(n, 0)
	_, second := p.checkWrite(n, 0)
	if err := cmp.Or(first, second); err != nil {
		return err
	}
	set := &command.SetRetention{NS: "chat", By: command.Actor{Admin: true}, Rule: &strictRule}
	r, err := command.Wait(w.ctx, command.NodeLog{Node: n.raft(), Level: n.Store().Level}, set)
	if err == nil && r.Outcome != command.Done {
		return errors.New(r.Text())
	}
	return err
}

// checkRetention checks that the rule still waits on each node.
func (w *world) checkRetention() error {
	for _, h := range w.hosts {
		n, ok := h.node().(*wholeNode)
		if !ok {
			return fmt.Errorf("%s does not run", h)
		}
		all := n.Store().Retentions()
		if all.Wanted("chat") != strictRule || all.InForce("chat") != (command.Retention{}) {
			return fmt.Errorf("%s wants %+v, and applies %+v", h, all.Wanted("chat"), all.InForce("chat"))
		}
	}
	return nil
}
