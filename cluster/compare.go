package cluster

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
)

// The nodes compare their data to find a node whose data are wrong. A fault of its disk, its memory or its build can
// cause that.
//
//	1  the leader regularly commits a command at which each node computes a checksum of its data
//	2  it asks all members for their checksums, and notifies a node whose checksum differs from that of a majority
//	3  that node asks all members itself, and stops if a majority has another checksum
//
// A majority is more than half of all voters, whether they answer or not. Replicas are compared, but do not count. So
// at most a minority of the voters stops.

// Comparison is the checksum that a node has computed at one position in the log.
type Comparison struct {
	ID       uint64 // identifies the position; equal on all nodes
	Sum      uint64
	Complete bool // false: the node could not compute it
}

// compareTime is the time for the nodes to compute a checksum before the leader asks for it. A slower node is compared
// in a later round.
const compareTime = 2 * time.Second

// differsFile marks the data of a node that stopped because they differ.
const differsFile = "differs"

// differing holds the nodes whose data differ from the majority's, as this leader has found.
type differing struct {
	mu    sync.Mutex
	nodes map[string]struct{}
}

// Differing returns the members whose data differ from the majority's, as far as this leader has found.
func (n *Node) Differing() []string {
	n.differs.mu.Lock()
	defer n.differs.mu.Unlock()
	return slices.Sorted(maps.Keys(n.differs.nodes))
}

// keepComparing compares the data of all members while this node leads.
func (n *Node) keepComparing() {
	for range n.ticks(n.cfg.CompareEvery) {
		if !n.IsLeader() || n.cfg.Level() < n.cfg.OldestLevel || len(n.Members()) < 2 {
			n.setDiffering(nil)
			continue
		}
		if err := n.commitComparison(); err != nil && n.ctx.Err() == nil {
			n.log.Warn("the data of the nodes were not compared", "err", err)
		}
		clock.Sleep(n.ctx, min(compareTime, n.cfg.CompareEvery/2))
		n.compareMembers()
	}
}

// commitComparison makes all nodes compute their checksums at the same position in the log.
func (n *Node) commitComparison() error {
	cmd, err := n.cfg.Compare()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(n.ctx, levelRaise)
	defer cancel()
	_, err = n.ProposeWait(ctx, cmd)
	return err
}

// compareMembers notifies the nodes whose data differ from the majority's.
func (n *Node) compareMembers() {
	differ := n.findDiffering(n.ctx)
	known := n.Differing()
	n.setDiffering(differ)
	for id, differs := range differ {
		if !differs {
			continue
		}
		if !slices.Contains(known, id) {
			n.log.Error("a node's data differ from the majority's; that node must stop", "node", id)
		}
		if id == n.cfg.NodeID {
			_ = n.endIfDiffering(n.ctx)
			continue
		}
		m, _ := n.member(id)
		ctx, cancel := context.WithTimeout(n.ctx, askTime)
		r, err := n.ask(ctx, m.Address, m.ID, question{Ask: askDiffers})
		cancel()
		if err == nil {
			err = r.err()
		}
		if err != nil {
			n.log.Warn("cannot notify a node that its data differ", "node", id, "err", err)
		}
	}
}

// setDiffering records the result of the last comparison. A node that has stopped stays in the list while it is a
// member.
func (n *Node) setDiffering(found map[string]bool) {
	n.differs.mu.Lock()
	defer n.differs.mu.Unlock()
	if found == nil {
		n.differs.nodes = nil
		return
	}
	if n.differs.nodes == nil {
		n.differs.nodes = map[string]struct{}{}
	}
	for id, differs := range found {
		if differs {
			n.differs.nodes[id] = struct{}{}
		} else {
			delete(n.differs.nodes, id)
		}
	}
	maps.DeleteFunc(n.differs.nodes, func(id string, _ struct{}) bool { return !n.IsMember(id) })
}

// findDiffering asks all members for their checksums. The result has the nodes that could be compared with a majority,
// with true for a node that differs.
func (n *Node) findDiffering(ctx context.Context) map[string]bool {
	sums := map[string][]Comparison{n.cfg.NodeID: n.cfg.Comparisons()}
	for id, a := range n.askMembers(ctx, question{Ask: askHello}) {
		if a.err == nil {
			sums[id] = a.Comparisons
		}
	}
	return compareChecksums(n.Members(), sums)
}

// compareChecksums compares the checksums of all members with that of a majority of the voters.
func compareChecksums(members []Member, sums map[string][]Comparison) map[string]bool {
	type vote struct{ id, sum uint64 }
	votes := map[vote]int{}
	voters := 0
	for _, m := range members {
		if !m.Voter {
			continue
		}
		voters++
		for _, c := range sums[m.ID] {
			if c.Complete {
				votes[vote{c.ID, c.Sum}]++
			}
		}
	}
	right := map[uint64]vote{}
	for v, n := range votes {
		if n > voters/2 {
			right[v.id] = v
		}
	}
	differ := map[string]bool{}
	for _, m := range members {
		for _, c := range sums[m.ID] {
			if want, known := right[c.ID]; known && c.Complete {
				differ[m.ID] = differ[m.ID] || want != (vote{c.ID, c.Sum})
			}
		}
	}
	return differ
}

// endIfDiffering stops this node for good if a majority has other data.
func (n *Node) endIfDiffering(ctx context.Context) error {
	if !n.findDiffering(ctx)[n.cfg.NodeID] {
		return nil
	}
	if err := n.cfg.markDiffering("see `madang cluster status`\n"); err != nil {
		return fmt.Errorf("mark the data: %w", err)
	}
	_ = n.fail.report(n.cfg.differs())
	return nil
}

// markDiffering keeps the node from starting with these data again.
func (c *Config) markDiffering(reason string) error {
	return disk.WriteFile(c.Disk, filepath.Join(c.Dir, differsFile), []byte(reason))
}

// differs returns the error with the remedy for a node whose data differ.
func (c *Config) differs() error {
	return wrapped{fmt.Sprintf("%v: run `madang cluster remove %s` on another node, empty the data directory of this one, and start it",
		ErrDiffers, c.NodeID), ErrDiffers}
}

// checkDiffers returns an error if the data in the directory were found to differ.
func (c *Config) checkDiffers() error {
	names, err := c.Disk.List(c.Dir)
	if err == nil && slices.Contains(names, differsFile) {
		reason, _ := disk.ReadFile(c.Disk, filepath.Join(c.Dir, differsFile), markLimit)
		if string(reason) == otherHistoryMark {
			return c.otherHistory()
		}
		return c.differs()
	}
	return err
}
