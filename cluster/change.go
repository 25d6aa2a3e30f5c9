package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
)

// Add, Promote, Remove, Transfer and Upgrade change the cluster. Any member may be asked, and it asks the leader. All
// have the same outcomes:
//
//	nil                 the change is made
//	ErrUnknown          it may be made, now or later: the leadership, the connection or the time ended while it ran
//	ErrOtherLeader      only Transfer: the leader has changed, but not to the node that was named
//	any other error     nothing was changed

// Promote gives a replica a vote. It refuses if no majority of the voters would answer then.
func (n *Node) Promote(ctx context.Context, id string) error {
	return n.command(ctx, question{Ask: askPromote, ID: id})
}

// Remove removes a node from the cluster. The node then stops. It refuses if no majority of the other voters answers.
func (n *Node) Remove(ctx context.Context, id string) error {
	return n.command(ctx, question{Ask: askRemove, ID: id})
}

// Transfer hands leadership to a node, or to the best voter if id is empty. It returns when this node knows the new
// leader. Raft's own success only means that the old leader has stepped down, for whatever reason.
func (n *Node) Transfer(ctx context.Context, id string) error {
	old := n.Leader()
	if old == "" {
		return ErrNoLeader
	}
	if err := n.command(ctx, question{Ask: askTransfer, ID: id}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, changeTime)
	defer cancel()
	for {
		changed := n.LeaderChanges()
		switch leader := n.Leader(); {
		case leader == "" || leader == old && id != old:
		case leader == id || id == "":
			return nil
		default:
			return wrapped{fmt.Sprintf("node %q was elected instead of %q: repeat the transfer", leader, id), ErrOtherLeader}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%w: node %q has stepped down, and this node knows no other leader yet", ErrUnknown, old)
		}
	}
}

// command carries out a change at the leader.
func (n *Node) command(ctx context.Context, q question) error {
	if n.IsLeader() {
		return n.makeChange(ctx, q)
	}
	address, id := n.raft.LeaderWithID()
	leader := string(id)
	if leader == "" {
		return ErrNoLeader
	}
	unreachable := func(err error) error {
		return wrapped{fmt.Sprintf("cannot reach the leader %q (%v): wait for an election", leader, err), ErrNoLeader}
	}
	if q.Ask == askUpgrade { // an older leader would report success, since it knows no newer level
		r, err := n.ask(ctx, string(address), leader, question{Ask: askHello})
		if err != nil {
			return unreachable(err)
		}
		if r.newest() < n.cfg.NewestLevel {
			return fmt.Errorf("node %q leads and runs an older version of madang: replace it first", leader)
		}
	}
	r, err := n.ask(ctx, string(address), leader, q)
	switch {
	case errors.Is(err, ErrUnknown):
		return fmt.Errorf("the leader %q did not answer: %w", leader, err)
	case err != nil:
		return unreachable(err)
	}
	return r.err()
}

// makeChange makes a change of the cluster. Only the leader calls it.
func (n *Node) makeChange(ctx context.Context, q question) error {
	ctx, cancel := context.WithTimeout(ctx, changeTime)
	defer cancel()
	if q.Ask == askTransfer && q.ID != n.cfg.NodeID {
		return n.transfer(ctx, q.ID)
	}
	// The barrier proves that this node still leads, and commits a change whose caller has stopped waiting. Only then are
	// answers such as "it has a vote already" true.
	if err := n.commitBarrier(ctx); err != nil {
		return err
	}
	switch q.Ask {
	case askPermit:
		return n.permit(ctx, q)
	case askUpgrade:
		return n.raiseLevel(ctx, n.cfg.NewestLevel)
	case askPromote, askRemove:
		return n.changeVoters(ctx, q)
	}
	return nil // a transfer to the leader itself
}

// commitBarrier commits an empty entry. Its error is a refusal, since that entry changes nothing.
func (n *Node) commitBarrier(ctx context.Context) error {
	if err := wait(ctx, n.endAtClose(n.raft.Barrier(changeTime))); err != nil {
		const format = "node %q cannot commit entries just now: try again, or check the unreachable nodes"
		return wrapped{fmt.Sprintf(format, n.cfg.NodeID), ErrNoLeader}
	}
	return nil
}

// changeVoters promotes or removes a member.
func (n *Node) changeVoters(ctx context.Context, q question) error {
	n.admitMu.Lock() // two changes that each leave a majority may leave none together
	defer n.admitMu.Unlock()
	m, found := n.member(q.ID)
	switch {
	case !found:
		return fmt.Errorf("%w: %q", ErrNotMember, q.ID)
	case ctx.Err() != nil:
		return errors.New("another change of the cluster has taken too long: try again")
	case q.Ask == askPromote && m.Voter:
		return nil
	case q.Ask == askRemove && m.ID == n.cfg.NodeID:
		return errors.New("this node leads: hand leadership over first (madang cluster transfer)")
	}
	voters := slices.DeleteFunc(n.Members(), func(o Member) bool { return !o.Voter || o.ID == m.ID })
	if q.Ask == askPromote {
		voters = append(voters, m)
	}
	if silent := n.findMissingMajority(ctx, voters); silent != nil {
		return fmt.Errorf("cannot %s %q, because no majority of the %d voters would answer; start or remove these silent nodes first: %s",
			q.Ask, m.ID, len(voters), strings.Join(silent, ", "))
	}
	if q.Ask == askPromote {
		return wait(ctx, n.raft.AddVoter(raft.ServerID(m.ID), raft.ServerAddress(m.Address), 0, changeTime))
	}
	return wait(ctx, n.raft.RemoveServer(raft.ServerID(m.ID), 0, changeTime))
}

// findMissingMajority returns nil as soon as a majority of the voters has answered, and otherwise the silent ones. It
// asks them now, because heartbeats take a second to show that a node has vanished.
func (n *Node) findMissingMajority(ctx context.Context, voters []Member) (silent []string) {
	ctx, cancel := context.WithTimeout(ctx, levelAsk)
	defer cancel()
	missing := make(chan string, len(voters)) // "" for a voter that answers
	for _, m := range voters {
		if m.ID == n.cfg.NodeID {
			missing <- ""
			continue
		}
		go func() {
			// A node with an empty or hanging disk answers questions, but no calls of raft.
			if _, err := n.ask(ctx, m.Address, m.ID, question{Ask: askHello}); err != nil || !n.contact.answers(m.ID) {
				missing <- m.ID
			} else {
				missing <- ""
			}
		}()
	}
	for i := range voters {
		if id := <-missing; id != "" {
			silent = append(silent, id)
		}
		if answered := i + 1 - len(silent); answered > len(voters)/2 {
			return nil
		}
	}
	slices.Sort(silent)
	return silent
}

// transfer asks another voter to lead, and waits until this node has stepped down.
func (n *Node) transfer(ctx context.Context, id string) error {
	m, found := n.member(id)
	switch {
	case id == "":
		if !n.hasOtherVoter() {
			return errors.New("no other node has a vote: add or promote one first")
		}
		return n.handOverTo(ctx, nil)
	case !found:
		return fmt.Errorf("%w: %q", ErrNotMember, id)
	case !m.Voter:
		return fmt.Errorf("node %q is a replica, which never leads", id)
	case !n.contact.answers(id):
		return fmt.Errorf("node %q does not answer this leader: wait until it does, or choose another node", id)
	}
	return n.handOverTo(ctx, &m)
}

// wait waits for a future of raft until ctx ends. The error is ErrNoLeader if raft has not accepted the request, and
// otherwise ErrUnknown.
func wait(ctx context.Context, f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	switch {
	case err == nil:
		return nil
	case notInLog(err) || errors.Is(err, raft.ErrEnqueueTimeout):
		return wrapped{fmt.Sprintf("the leader is changing or busy (%v): try again", err), ErrNoLeader}
	}
	return fmt.Errorf("%w: %w", ErrUnknown, err)
}
