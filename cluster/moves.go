package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
)

// Only a leader can record a new address, and after most addresses have changed no leader can be elected at the
// recorded ones. A node without a leader therefore looks for the voters among its seeds, and raft dials them there
// until the log contains their addresses.
//
// A clone proves the same disk as a node that has moved. So a node follows a move only while every voter answers. With
// a mere majority, a clone on the small side of a partition could elect a second leader.

// moves has the voters that answer at a seed instead of their seat. The zero value has none.
type moves struct {
	mu        sync.Mutex
	addresses map[string]string // by node; the map is replaced, never changed
	fault     string            // see Node.MoveFault
}

func (m *moves) get() (addresses map[string]string, fault string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.addresses, m.fault
}

func (m *moves) set(addresses map[string]string, fault string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.addresses, m.fault = addresses, fault
}

// addressOf returns the address at which raft dials a member.
func (m *moves) addressOf(id, seat string) string {
	addresses, _ := m.get()
	return cmp.Or(addresses[id], seat)
}

// MoveFault says why changed addresses keep this node from finding the voters, or returns "".
func (n *Node) MoveFault() string {
	_, fault := n.moves.get()
	return fault
}

// findMovedVoters updates the moves, while this node has no leader or dials a voter at a seed. Only watchSeat
// calls it.
func (n *Node) findMovedVoters() {
	followed, oldFault := n.moves.get()
	if n.Leader() != "" && len(followed) == 0 {
		n.moves.set(nil, "")
		return
	}
	found, missing := n.locateVoters()
	fault := ""
	if len(missing) > 0 {
		maps.DeleteFunc(found, func(id, address string) bool { return followed[id] != address })
		if n.Leader() == "" {
			fault = "addresses have changed, so an election needs every voter, but " + strings.Join(missing, "; ")
		}
	}
	n.moves.set(found, fault)
	if fault != "" && fault != oldFault {
		n.log.Warn("waiting for voters", "why", fault)
	}
	if len(found) > 0 && !maps.Equal(found, followed) {
		n.log.Info("dialing voters at their new addresses", "addresses", found)
	}
}

// locateVoters returns the new addresses of the other voters that have moved, and a reason for each voter that answers
// neither at its seat nor at a seed. It returns nothing if no address has changed.
func (n *Node) locateVoters() (moved map[string]string, missing []string) {
	seen, _ := n.askSeeds(n.ctx)
	voters := slices.DeleteFunc(n.Members(), func(m Member) bool { return !m.Voter })
	hasMoved := func(r *reply) bool {
		return slices.ContainsFunc(voters, func(m Member) bool { return m.ID == r.ID && m.Address != r.Address })
	}
	if !hasMoved(&reply{ID: n.cfg.NodeID, Address: n.cfg.Address}) && !slices.ContainsFunc(seen, hasMoved) {
		return nil, nil
	}
	atSeats := n.askMembers(n.ctx, question{Ask: askHello})
	moved = map[string]string{}
	for _, r := range seen {
		if r.ID == n.cfg.NodeID && !r.Fresh && !n.isForeign(r) && r.isOtherProcess(n.cfg.Address, n.boot) {
			missing = append(missing, runsTwice(r.ID, r.Address, n.cfg.Address).Error())
		}
	}
	for _, m := range voters {
		if atSeats[m.ID].err == nil { // also this node, which was not asked
			continue
		}
		switch address, err := n.findAtSeeds(m, seen); {
		case err != nil:
			missing = append(missing, err.Error())
		case address != m.Address:
			moved[m.ID] = address
		}
	}
	return moved, missing
}

// findAtSeeds returns the address of the only seed that proves the disk of a member.
func (n *Node) findAtSeeds(m Member, seen []*reply) (address string, err error) {
	err = fmt.Errorf("node %q answers neither at %s nor at an address of cluster.join: start it, and list its "+
		"address there", m.ID, m.Address)
	own := n.proofFor(m.ID)
	isThisNode := func(o Member) bool { return o.ID == n.cfg.NodeID }
	for _, r := range seen {
		if r.ID != m.ID {
			continue
		}
		switch refusal := own.Check(r.Proof); {
		case refusal != nil:
			err = fmt.Errorf("node %q at %s is refused: %w", m.ID, r.Address, refusal)
		case n.isForeign(r) || !slices.ContainsFunc(r.Members, isThisNode): // also an empty disk, or a recovered copy
			err = fmt.Errorf("node %q at %s does not have the data of this cluster: start it with its own disk",
				m.ID, r.Address)
		case own.Disk == 0 || r.Proof.Disk == 0:
			err = fmt.Errorf("node %q at %s cannot be verified, because disks get their ids at cluster level 6: return "+
				"to the old addresses, and change one at a time", m.ID, r.Address)
		case address != "" && address != r.Address:
			return "", runsTwice(m.ID, address, r.Address)
		default:
			address = r.Address
		}
	}
	if address == "" {
		return "", err
	}
	return address, nil
}

func runsTwice(id, a, b string) error {
	return fmt.Errorf("node %q runs twice, at %s and at %s: stop the copy", id, min(a, b), max(a, b))
}

// vacate frees the address to which a member has moved, if the log records it for another member. Raft refuses two
// members at one address, so nodes that have swapped theirs could record none. The other member has no valid address
// until it sends its own.
func (n *Node) vacate(moved Member) error {
	members := n.Members()
	i := slices.IndexFunc(members, func(m Member) bool { return m.Address == moved.Address })
	if i < 0 || n.askSeat(n.ctx, moved) == nil {
		return nil
	}
	id := members[i].ID // AddNonvoter keeps the vote of a voter.
	return wait(n.ctx, n.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress("moved/"+id), 0, changeTime))
}
