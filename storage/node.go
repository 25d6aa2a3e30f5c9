package storage

import (
	"encoding/binary"
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// bootPosition is the common position of the live sessions of one boot of a node.
type bootPosition struct {
	Pos   uint64
	Epoch uint64 // Pos is valid for sessions up to this epoch
	// Ended is the log time (ms) at which a newer boot began, or at which the node was lost before that; 0 = current
	// boot.
	Ended int64
}

const bootPositionVersion = 1

func bootPositionKey(node string, boot uint64) []byte {
	return kv.AppendNumber(key(prefixBootPosition, node), boot)
}

func (p bootPosition) encode() []byte {
	b := append(make([]byte, 0, 24), bootPositionVersion)
	for _, v := range [...]uint64{p.Pos, p.Epoch, uint64(p.Ended)} {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

// decodeBootPosition decodes a stored value. Without a value, it returns the zero position.
func decodeBootPosition(b []byte) (bootPosition, error) {
	if b == nil {
		return bootPosition{}, nil
	}
	r := readRecord(b, bootPositionVersion)
	p := bootPosition{Pos: r.Uvarint(), Epoch: r.Uvarint(), Ended: int64(r.Uvarint())}
	if !r.End() {
		return bootPosition{}, fmt.Errorf("%w: position of a boot", r.Fault(ErrEntry))
	}
	return p, nil
}

func (t *tx) bootPosition(node string, boot uint64) bootPosition {
	p, err := decodeBootPosition(t.get(bootPositionKey(node, boot)))
	if err != nil {
		t.fail(fmt.Errorf("node %q: %w", node, err))
	}
	return p
}

// endBoot marks the sessions of an older boot as disconnected, since now or since the node was lost.
func (t *tx) endBoot(node string, st nodeState) {
	p := t.bootPosition(node, st.Boot)
	p.Ended = max(t.now, 1)
	if st.Lost != 0 {
		p.Ended = st.Lost
	}
	t.set(bootPositionKey(node, st.Boot), p.encode())
	t.changed.Wills, t.changed.BootEnded = true, true
}

// node returns the state of a node, including the changes of the current group.
func (t *tx) node(name string) nodeState {
	if t.group.state != nil && t.group.node == name {
		return *t.group.state
	}
	return t.s.nodes[name]
}

// setLost marks a node as lost since a log time, or as alive (0).
func (t *tx) setLost(name string, st nodeState, at int64) {
	if t.group.state != nil && t.group.node == name {
		t.group.state.Lost = at // written with the group
	} else {
		st.Lost = at
		t.s.nodes[name] = st
		t.setUncached(key(prefixNode, name), st.encode())
	}
	t.changed.Nodes = append(t.changed.Nodes, NodeChange{Node: name, Boot: st.Boot, Up: at == 0})
}

// nodeUp marks a lost node as alive. applyGroup has handled a new boot already.
func (t *tx) nodeUp(c *command.NodeUp) command.Result {
	st := t.node(c.Node)
	if c.Node != t.group.node || st.Boot != c.Boot {
		return command.Result{Outcome: command.Conflict, Detail: "a node can report only its own current boot"}
	}
	if st.Lost != 0 {
		t.setLost(c.Node, st, 0)
	}
	t.rebalanceGroups()
	return command.Result{}
}

func (t *tx) nodeLost(c *command.NodeLost) command.Result {
	st := t.node(c.Node)
	if st.Boot != c.Boot || st.Boot == 0 {
		return command.Result{Outcome: command.Conflict, Detail: "this is not the current boot of the node"}
	}
	if st.Lost == 0 {
		t.setLost(c.Node, st, max(t.now, 1))
		t.changed.Wills, t.changed.BootEnded = true, true
		t.rebalanceGroups()
	}
	return command.Result{}
}

// Node is the state of a node as the log knows it.
type Node struct {
	Name string
	Boot uint64 // newest boot
	Up   bool
	At   int64 // log time (ms) since when the node is up, or lost
}

// Nodes returns every node that was ever part of the cluster, in byte order of their names.
func (s *Store) Nodes() ([]Node, error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	var out []Node
	err := s.scanNodes(func(name string, st nodeState) {
		n := Node{Name: name, Boot: st.Boot, Up: st.Lost == 0, At: st.Since}
		if !n.Up {
			n.At = st.Lost
		}
		out = append(out, n)
	})
	return out, err
}

func (s *Store) scanNodes(f func(name string, st nodeState)) error {
	if s.db == nil {
		return ErrClosed
	}
	return kv.Scan(s.db, []byte{prefixNode}, nil, func(k, v []byte) (bool, error) {
		names := splitKey(k, 1)
		st, err := decodeNode(v)
		if err == nil && names == nil {
			err = ErrEntry
		}
		if err != nil {
			return false, fmt.Errorf("node record %q: %w", k, err)
		}
		f(names[0], st)
		return true, nil
	})
}
