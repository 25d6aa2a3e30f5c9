package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"
)

const (
	permitTime = time.Hour // for a node that was named with Add to join
	permitMost = 100
)

// Add permits a node to join the cluster. This is necessary only with Config.Invited. The permission lasts an hour and
// ends with the current leadership. With an address, the leader also connects to the node, which must have an empty
// disk, and gives it a member to join. Any member may be asked.
func (n *Node) Add(ctx context.Context, id, address string) error {
	return n.command(ctx, question{Ask: askPermit, ID: id, Address: address})
}

// permit carries out Add at the leader.
func (n *Node) permit(ctx context.Context, q question) error {
	if n.IsMember(q.ID) {
		return fmt.Errorf("%w: %q", ErrMember, q.ID)
	}
	now := n.cfg.Monotonic()
	n.admitMu.Lock()
	maps.DeleteFunc(n.permits, func(_ string, until time.Duration) bool { return now >= until })
	full := len(n.permits) >= permitMost
	earlier := n.permits[q.ID]
	if !full {
		n.permits[q.ID] = now + permitTime
	}
	n.admitMu.Unlock()
	if full {
		return fmt.Errorf("%d added nodes have not joined yet; start them before you add more", permitMost)
	}
	if q.Address == "" {
		return nil
	}
	r, err := n.exchange(ctx, q.Address, q.ID, question{Ask: askInvite, Address: n.cfg.Address})
	if err == nil {
		err = r.err()
	}
	if err == nil {
		return nil
	}
	if !errors.Is(err, ErrUnknown) { // a refused call leaves no permission behind
		n.admitMu.Lock()
		n.permits[q.ID] = earlier
		n.admitMu.Unlock()
	}
	return fmt.Errorf("invite the node at %s: %w", q.Address, err)
}

// accept records the address of the member that invited this node. The next attempt to join asks it first.
func (n *Node) accept(q question) error {
	switch {
	case !n.fresh.Load():
		return errors.New("the node has data: it belongs to a cluster already")
	case n.cfg.Invited: // the authority may have signed the certificate for another purpose
		return errors.New("with cluster.cert_file a node joins only the nodes in its configuration: set cluster.join")
	}
	n.inviteMu.Lock()
	defer n.inviteMu.Unlock()
	n.invited = q.Address
	return nil
}

// seeds returns the addresses at which to look for other nodes.
func (n *Node) seeds() []string {
	n.inviteMu.Lock()
	defer n.inviteMu.Unlock()
	if n.invited == "" {
		return n.cfg.Seeds
	}
	return append([]string{n.invited}, n.cfg.Seeds...)
}
