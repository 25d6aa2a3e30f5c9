package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/logentry"
)

// A command that fails in Apply stops each node that reaches it, so no later entry of the log can repair that. The
// nodes therefore agree on a skip outside the log:
//
//	1  a node records the command at which it has failed, and exits
//	2  the operator makes one such node vote for the skip, and starts the nodes
//	3  each node that has failed at the same command joins the vote, and applies nothing meanwhile
//	4  the votes of a majority of the voters decide the skip permanently, and each node replaces the command
//	5  each leader begins with a notice in the log, which lists the decided skips
//
// A decision never changes, so all nodes reach the same state in any order of starts. A node that has applied the
// command finds the notice before any later write, and takes the store of another node (skip_store.go). If the command
// has failed on a minority only, the vote is withdrawn, so one damaged node cannot undo a write of the others.

const (
	askSkips = "skips"

	skipVoteEvery = 200 * time.Millisecond // between exchanges while a vote is open
	skipWaitEvery = 20 * time.Millisecond  // between checks whether Apply may continue

	// noticeNode is the node of a notice's only group. It is no valid name, so a replay of a backup ignores the group.
	noticeNode = "\x00skips"
)

// keepSkips exchanges the record with all members at startup, after each change, and while a vote is open.
func (n *Node) keepSkips() {
	announced := n.skips.atStart
	for isFirst := true; ; isFirst = false {
		isOpen, err := n.exchangeSkips()
		if isFirst {
			close(n.skips.greeted)
		}
		if err != nil {
			_ = n.fail.report(err)
			return
		}
		if decided := n.skips.get().Decided; len(decided) > announced {
			n.log.Warn("the cluster skips a command, as its operator has asked", "command", decided[len(decided)-1].String())
			announced = len(decided)
			if n.IsLeader() {
				n.appendSkipNotice()
			}
		}
		var again <-chan time.Time
		if isOpen {
			again = time.After(skipVoteEvery)
		}
		select {
		case <-n.skips.wake:
		case <-again:
		case <-n.ctx.Done():
			return
		}
	}
}

// exchangeSkips sends this node's report to all members, learns theirs, and counts the votes.
func (n *Node) exchangeSkips() (isOpen bool, err error) {
	replies := map[string]*reply{}
	for node, a := range n.askMembers(n.ctx, question{Ask: askSkips, Skips: n.skips.get().skipReport}) {
		if a.err != nil || a.reply.err() != nil {
			continue
		}
		replies[node] = a.reply
		if err := n.skips.learn(a.Skips); err != nil {
			return false, err
		}
	}
	replies[n.cfg.NodeID] = n.describeSelf()
	n.skips.mu.Lock()
	id := cmp.Or(n.skips.record.Vote, n.skips.asked)
	n.skips.mu.Unlock()
	if id.Index == 0 {
		return false, nil
	}

	voters, votes, applied, isWanted := 0, 0, 0, false
	for _, m := range n.Members() {
		r := replies[m.ID]
		isWanted = isWanted || (r != nil && r.Skips.Vote == id)
		if !m.Voter {
			continue
		}
		voters++
		switch {
		case r == nil:
		case r.Skips.Vote == id:
			votes++
		case r.StoreApplied >= id.Index:
			applied++
		}
	}
	if votes > voters/2 {
		return false, n.skips.learn(skipReport{Decided: []logentry.CommandID{id}})
	}
	isRefuted := applied > 0 && voters-applied <= voters/2
	if isWanted && !isRefuted {
		return true, nil
	}
	return false, n.skips.change(func(r *skipRecord) {
		n.skips.asked = logentry.CommandID{}
		if isRefuted {
			n.log.Warn("a command is not skipped, because the other voters have applied it", "command", id.String())
			n.skips.refuted, r.Vote = id, logentry.CommandID{}
		}
	})
}

// appendSkipNotice puts the decided skips into the log. If it is lost with the leadership, the next leader repeats it.
func (n *Node) appendSkipNotice() {
	decided := n.skips.get().Decided
	if len(decided) == 0 {
		return
	}
	list, _ := json.Marshal(decided) // It has only numbers.
	e := logentry.Entry{Time: n.stamp(), Groups: []logentry.Group{{Node: noticeNode, Commands: [][]byte{list}}}}
	n.raft.Apply(e.Append(nil), n.cfg.urgentTime())
}

// takeNotice removes the notice from an entry, and returns its skips.
func takeNotice(e *logentry.Entry) (decided []logentry.CommandID, err error) {
	if len(e.Groups) != 1 || e.Groups[0].Node != noticeNode || len(e.Groups[0].Commands) != 1 {
		return nil, nil
	}
	err = json.Unmarshal(e.Groups[0].Commands[0], &decided)
	e.Groups = nil
	return decided, err
}

// applyOrSkip is StateMachine.Apply with the skips of the cluster. It waits while a vote concerns the entries.
func (n *Node) applyOrSkip(entries []logentry.Entry) ([]logentry.Results, error) {
	for i := range entries {
		decided, err := takeNotice(&entries[i])
		if err == nil && decided != nil {
			err = n.skips.learn(skipReport{Decided: decided})
		}
		if err != nil {
			return nil, err
		}
	}
	if err := n.awaitSkips(entries[len(entries)-1].Index); err != nil {
		return nil, err
	}
	decided := n.skips.get().Decided
	for i := range entries {
		replaceSkipped(&entries[i], decided, n.sm)
	}
	n.stalls.begin(stallApply)
	results, err := n.sm.Apply(entries)
	n.stalls.end(stallApply)
	if failure, isCommand := errors.AsType[*logentry.CommandError](err); isCommand {
		return nil, n.commandFailed(failure)
	}
	return results, err
}

// awaitSkips returns when the entries up to an index may be applied.
func (n *Node) awaitSkips(last uint64) error {
	for hasWaited := false; ; hasWaited = true {
		awaited, err := n.awaitedSkip(last)
		if err != nil {
			return err
		}
		if awaited.Index == 0 {
			return n.replaceStoreIfApplied()
		}
		if !hasWaited {
			n.log.Info("asking the other nodes whether to skip a command; most voters must run", "command", awaited.String())
		}
		if !clock.Sleep(n.ctx, skipWaitEvery) {
			return ErrClosed
		}
	}
}

// awaitedSkip returns the command whose fate must be known before the entries up to last are applied. If there is none,
// it forgets an earlier failure among them, because a repaired release can apply that command.
func (n *Node) awaitedSkip(last uint64) (awaited logentry.CommandID, err error) {
	s := n.skips
	s.mu.Lock()
	isQuiet := s.record.Failed.Index == 0 && s.asked.Index == 0
	s.mu.Unlock()
	if isQuiet {
		return awaited, nil
	}
	isGreeted := false
	select {
	case <-s.greeted:
		isGreeted = true
	default:
	}
	applied, _ := n.sm.Applied()
	err = s.change(func(r *skipRecord) {
		switch {
		case s.asked.Index != 0 && s.asked.Index <= applied: // Later results would change with the skip.
			awaited = s.asked
		case r.Failed.Index > last:
		case r.Vote.Index != 0 || !isGreeted:
			awaited = r.Failed
		default:
			r.Failed = logentry.CommandID{}
		}
	})
	return awaited, err
}

// commandFailed records a failure, and returns the error that ends the node. If the cluster is about to skip the
// command, a restart is enough.
func (n *Node) commandFailed(failure *logentry.CommandError) error {
	n.log.Error("a command of the log has failed", "entry", failure.ID.Index, "command", failure.ID.String(),
		"what", failure.What, "from", failure.Node, "err", failure.Err, "stack", failure.Stack)
	err := fmt.Errorf("%w: %w", ErrCommandFailed, AdviseSkip(failure))
	if !failure.CanSkip {
		return err
	}
	if err := n.skips.change(func(r *skipRecord) { r.Failed, r.Vote = failure.ID, logentry.CommandID{} }); err != nil {
		return errors.Join(failure, err)
	}
	select {
	case <-n.skips.greeted: // The node has started.
		_, _ = n.exchangeSkips() // After an error the record is unchanged.
	case <-n.ctx.Done():
	}
	if r := n.skips.get(); r.Vote == failure.ID || slices.Contains(r.Decided, failure.ID) {
		return fmt.Errorf("%w. The operator has asked to skip it: start the node again", failure)
	}
	return err
}
