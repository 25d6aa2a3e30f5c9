package storage

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/command"
)

// slotsPerNode is the number of groups whose results are kept per node. A node has only a few entries in flight, each
// with one group of its commands. The results that it may ask for again are therefore always kept.
const slotsPerNode = 64

// nodeState is the numbering of a node's commands. Apply accepts number Last+1 of the current boot, answers lower
// numbers from the ring, and ignores all others. A node can therefore propose the same command again safely.
type nodeState struct {
	Boot   uint64
	Last   uint64 // number of the last applied command
	Groups uint64 // number of groups of results written; the slot is Groups mod slotsPerNode
	Since  int64  // log time (ms) of the first entry of the boot
	Lost   int64  // log time (ms) of NodeLost, 0 = alive
}

const nodeVersion = 1

func (n nodeState) encode() []byte {
	b := append(make([]byte, 0, 32), nodeVersion)
	for _, v := range [...]uint64{n.Boot, n.Last, n.Groups, uint64(n.Since), uint64(n.Lost)} {
		b = binary.AppendUvarint(b, v)
	}
	return b
}

func decodeNode(b []byte) (nodeState, error) {
	r := readRecord(b, nodeVersion)
	n := nodeState{
		Boot: r.Uvarint(), Last: r.Uvarint(), Groups: r.Uvarint(), Since: int64(r.Uvarint()), Lost: int64(r.Uvarint()),
	}
	if !r.End() {
		return nodeState{}, fmt.Errorf("%w: node record", r.Fault(ErrEntry))
	}
	return n, nil
}

// group is the group of commands that is being applied, with the results so far.
type group struct {
	node    string
	first   uint64 // number of results[0]
	results [][]byte
	state   *nodeState
}

// applyGroup applies the new commands of g and returns one answer per command; nil for an ignored command.
func (t *tx) applyGroup(g *logentry.Group) [][]byte {
	results := make([][]byte, len(g.Commands))
	if !command.ValidName(g.Node) {
		return results
	}
	st, known := t.s.nodes[g.Node]
	switch {
	case !known || g.Boot > st.Boot:
		if known {
			t.endBoot(g.Node, st)
		}
		st = nodeState{Boot: g.Boot, Groups: st.Groups, Since: t.now}
		t.changed.Nodes = append(t.changed.Nodes, NodeChange{Node: g.Node, Boot: g.Boot, Up: true})
	case g.Boot < st.Boot:
		return results
	}
	t.group = group{node: g.Node, first: st.Last + 1, state: &st, results: make([][]byte, 0, len(g.Commands))}
	for i, c := range g.Commands {
		switch n := g.First + uint64(i); {
		case n == st.Last+1 && n != 0:
			t.command = placedCommand{index: t.index, position: t.position + i + 1, node: g.Node, data: c, isRunning: true}
			results[i] = t.applyCommand(c)
			t.command.isRunning = t.err != nil
			st.Last = n
			t.group.results = append(t.group.results, results[i])
		case n <= st.Last && n != 0:
			results[i] = t.storedResult(n)
		}
		if t.err != nil {
			return results
		}
	}
	t.writeResults()
	return results
}

// resultSlot is one slot of a node's ring, as this batch wrote or read it.
type resultSlot struct {
	node  string
	slot  uint64
	value []byte
}

const resultVersion = 1

func resultKey(node string, slot uint64) []byte { return append(key(prefixGroup, node), byte(slot)) }

// writeResults writes the results of the group to the ring, and the numbering of the node.
func (t *tx) writeResults() {
	g := &t.group
	if len(g.results) > 0 {
		size := 24
		for _, r := range g.results {
			size += len(r) + 2
		}
		b := append(make([]byte, 0, size), resultVersion)
		for _, v := range [...]uint64{g.state.Boot, g.first, uint64(len(g.results))} {
			b = binary.AppendUvarint(b, v)
		}
		for _, r := range g.results {
			b = wire.AppendSized(b, r)
		}
		slot := g.state.Groups % slotsPerNode
		t.setUncached(resultKey(g.node, slot), b)
		t.resultSlots = append(t.resultSlots, resultSlot{g.node, slot, b})
		g.state.Groups++
	}
	t.s.nodes[g.node] = *g.state
	t.setUncached(key(prefixNode, g.node), g.state.encode())
	t.group = group{}
}

// storedResult returns the result of command n of the current node and boot, or nil if it is no longer kept.
func (t *tx) storedResult(n uint64) []byte {
	g := &t.group
	if i := n - g.first; n >= g.first && i < uint64(len(g.results)) {
		return g.results[i]
	}
	groups := g.state.Groups
	for back := uint64(1); back <= slotsPerNode && back <= groups; back++ {
		b := t.resultSlot(g.node, (groups-back)%slotsPerNode)
		r := readRecord(b, resultVersion)
		boot, first, count := r.Uvarint(), r.Uvarint(), r.Uvarint()
		if r.Bad || first > math.MaxUint64-count || count > uint64(len(b)) {
			t.fail(fmt.Errorf("%w: results of node %q", r.Fault(ErrEntry), g.node))
			return nil
		}
		if boot != g.state.Boot {
			return nil // all earlier groups are of older boots
		}
		if n < first || n >= first+count {
			continue
		}
		for range n - first {
			r.Sized()
		}
		out := r.Sized()
		if r.Bad {
			t.fail(fmt.Errorf("%w: results of node %q", r.Fault(ErrEntry), g.node))
			return nil
		}
		return slices.Clip(out)
	}
	return nil
}

// resultSlot returns a slot of the node's ring with the changes of this batch. The store is read once per slot and
// batch.
func (t *tx) resultSlot(node string, slot uint64) []byte {
	for i := len(t.resultSlots) - 1; i >= 0; i-- {
		if r := &t.resultSlots[i]; r.slot == slot && r.node == node {
			return r.value
		}
	}
	b, err := t.s.get(resultKey(node, slot))
	if err != nil {
		t.fail(err)
	}
	t.resultSlots = append(t.resultSlots, resultSlot{node, slot, b})
	return b
}
