package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/madang-chat/madang/cluster/link"
)

// A member's seat is its name with the address at which the cluster calls it. A clone has the same disk as a node that
// has moved. The only difference is that the original of a clone still answers at the seat.

const seatCheckEvery = 5 * time.Second

// ErrClone means that another process runs as this member.
var ErrClone = errors.New("a node of this name is running already")

func cloneOf(m Member) error {
	return fmt.Errorf("%w: %q answers at %s, so this node has a copy of its disk. To move a node, stop it before you "+
		"copy its data. To add a node, use another node.name and an empty data directory", ErrClone, m.ID, m.Address)
}

// watchSeat checks who this node and its peers are, until Close. In a sound cluster it sends nothing.
func (n *Node) watchSeat() {
	tick := time.NewTicker(seatCheckEvery)
	defer tick.Stop()
	for ready := n.ready; ; {
		if err := n.checkSeat(ready == nil); err != nil {
			_ = n.fail.report(err)
			return
		}
		select {
		case <-ready:
			ready = nil
		case <-tick.C:
		case <-n.ctx.Done():
			return
		}
	}
}

// checkSeat is one round of watchSeat. An error ends the node.
func (n *Node) checkSeat(isReady bool) error {
	if n.fresh.Load() {
		return nil
	}
	if isReady {
		n.identifyDisk()
	}
	if n.hasLostSeat {
		if err := n.checkBootNumber(); errors.Is(err, errOldBoot) { // A clone has had the seat in the meantime.
			return err
		}
	}
	if err := n.checkOriginal(n.ctx); err != nil {
		return err
	}
	isLeaderless := n.Leader() == ""
	if n.hasNewDisk.Swap(false) || isLeaderless {
		if err := n.greetMembers(); err != nil {
			return err
		}
	}
	if err := n.saveDisks(); err != nil {
		n.log.Warn("cannot save the ids of the disks, trying again", "err", err)
	}
	if isLeaderless || len(n.Members()) == 1 || len(n.ForeignSeeds()) > 0 {
		n.findForeignSeeds()
	}
	n.findMovedVoters()
	return nil
}

// askSeat returns the reply of the process at a member's seat, or nil.
func (n *Node) askSeat(ctx context.Context, m Member) *reply {
	ctx, cancel := context.WithTimeout(ctx, levelAsk)
	defer cancel()
	r, _ := n.ask(ctx, m.Address, m.ID, question{Ask: askHello})
	return r
}

// isOtherProcess reports whether the reply is not from the process with this address and boot number. One process can
// be reachable at its old address too.
func (r *reply) isOtherProcess(address string, boot uint64) bool {
	return r.Address != address || r.Boot != boot
}

// checkOriginal returns ErrClone if this node has no leader, and its original answers at its seat.
func (n *Node) checkOriginal(ctx context.Context) error {
	m, found := n.member(n.cfg.NodeID)
	if !found || n.Leader() != "" {
		return nil
	}
	r := n.askSeat(ctx, m)
	if r == nil || !r.isOtherProcess(n.cfg.Address, n.boot) {
		return nil
	}
	// A node that still catches up can see the seat of a removed node of its name. That node has no leader.
	if isSameDisk := r.Proof.Disk != 0 && r.Proof.Disk == n.proofFor("").Disk; isSameDisk || r.Leader != "" {
		return cloneOf(m)
	}
	return nil
}

// checkSeatIsFree lets the leader refuse a member's new address while another process answers at the old one.
func (n *Node) checkSeatIsFree(q question) error {
	m, found := n.member(q.ID)
	if !found || q.Fresh || m.Address == q.Address {
		return nil
	}
	switch r := n.askSeat(n.ctx, m); {
	case r == nil || !r.isOtherProcess(q.Address, q.Boot):
		return nil
	case r.Fresh: // That node soon joins or ends, and the caller asks again.
		return fmt.Errorf("node %q is starting with an empty disk at %s", m.ID, m.Address)
	}
	return cloneOf(m)
}

// greetMembers exchanges the ids of the disks with all members. If this node has no leader, it acts on their replies.
func (n *Node) greetMembers() error {
	var leader *reply
	for _, a := range n.askMembers(n.ctx, question{Ask: askHello}) {
		switch {
		case n.Leader() != "":
			return nil
		case errors.Is(a.err, link.ErrReplaced):
			return errReplaced
		case a.err == nil && a.Leader == a.ID:
			leader = a.reply
		}
	}
	if leader == nil {
		return nil
	}
	return n.reclaimSeat(leader)
}

// reclaimSeat sends this node's address to a leader that calls this disk elsewhere. This node's log does not show
// such a change, since the leader has sent it to the other address.
func (n *Node) reclaimSeat(leader *reply) error {
	isMoved := func(m Member) bool {
		mayBeReplacement := !m.Voter && !n.cfg.Replica // It has no id until it has caught up.
		return m.ID == n.cfg.NodeID && m.Address != n.cfg.Address && !mayBeReplacement
	}
	own := n.proofFor("").Disk
	if own == 0 || own != leader.Proof.PeerDisk || !slices.ContainsFunc(leader.Members, isMoved) {
		return nil
	}
	select {
	case <-n.ready:
		n.hasLostSeat = true
	default: // The function join checks the boot number when the node gets ready.
	}
	if err := n.sendAddress(n.ctx, leader); errors.Is(err, ErrClone) {
		return err
	}
	return nil
}

// sendAddress asks the leader that a reply names to record this node's address.
func (n *Node) sendAddress(ctx context.Context, r *reply) error {
	a, err := n.ask(ctx, r.LeaderAddress, r.Leader, question{
		Ask: askAdd, ID: n.cfg.NodeID, Address: n.cfg.Address, Replica: n.cfg.Replica, Boot: n.boot, levels: n.levels(),
	})
	if err != nil {
		return err
	}
	return a.err()
}
