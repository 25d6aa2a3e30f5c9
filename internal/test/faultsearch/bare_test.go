package faultsearch

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/logentry"
)

// secret is no text. A text has several forms, and each handshake tries the authority of each.
const secret = "\x00a secret of the search"

// bareNode is a node of package cluster with a small state machine.
type bareNode struct {
	*cluster.Node
	machine checkedMachine
}

func openBare(p *process) (node, error) {
	cfg, began := cluster.DefaultConfig(raftDir, p.name), time.Now()
	cfg.SetHeartbeat(700 * time.Millisecond)
	cfg.Logger, cfg.Disk = slog.New(nodeLog{p: p}), raftDisk{vfsdisk.New(p.files())}
	cfg.Clock, cfg.Monotonic = p.now, func() time.Duration { return time.Since(began) }
	cfg.Address, cfg.Seeds, cfg.Expect, cfg.Replica = p.address, p.w.seedAddresses(), p.w.voters, p.isReplica
	cfg.SnapshotInterval, cfg.SnapshotThreshold = time.Second, uint64(p.w.keptLog)
	cfg.TrailingLogs, cfg.KeepLogBytes, cfg.SegmentBytes = uint64(p.w.keptLog), 0, 16<<10
	cfg.Preempt = func() { p.pass(builds, "") }
	machine, err := clustertest.OpenMachine(cfg.Disk, "/store")
	if err != nil {
		return nil, err
	}
	id, err := link.FromSecret(p.name, []byte(secret))
	if err != nil {
		return nil, err
	}
	listener, err := p.listen(p.address)
	if err != nil {
		return nil, err
	}
	cfg.Port = link.NewPort(listener, id, cfg.Logger)
	cfg.Port.DialWith(p.dial)
	n := &bareNode{machine: checkedMachine{machine, p}}
	n.Node, err = cluster.Open(cfg, n.machine)
	return n, err
}

func (n *bareNode) raft() *cluster.Node            { return n.Node }
func (n *bareNode) Stop(ctx context.Context) error { return n.Close(ctx) }
func (n *bareNode) messages() ([]string, error)    { return n.machine.Commands(), nil }

func (n *bareNode) write(ctx context.Context, text string) (int, error) {
	result, err := n.ProposeWait(ctx, []byte(text))
	if err != nil {
		return 0, err
	}
	return int(binary.BigEndian.Uint64(result)), nil
}

// checkedMachine checks that all nodes apply the same entry at an index, behind the same earlier one.
type checkedMachine struct {
	*clustertest.Machine
	p *process
}

func (m checkedMachine) Apply(entries []logentry.Entry) ([]logentry.Results, error) {
	m.p.pass(applies, "")
	previous, _ := m.Applied()
	entries = slices.Clone(entries)
	descriptions := make([]string, len(entries))
	for i, e := range entries {
		description := fmt.Sprintf("behind %d at %d ms:", previous, e.Time)
		entries[i].Groups = nil
		for _, g := range e.Groups {
			g.Commands = slices.Clone(g.Commands)
			for c := range g.Commands {
				g.Commands[c] = bytes.TrimRight(g.Commands[c], padding)
			}
			entries[i].Groups = append(entries[i].Groups, g)
			description += fmt.Sprintf(" %s", g.Commands)
		}
		descriptions[i], previous = description, e.Index
	}
	results, err := m.Machine.Apply(entries)
	for i := 0; i < len(entries) && err == nil; i++ { // A skip changes an entry that has failed.
		m.p.claim(&m.p.w.entries, "entry", entries[i].Index, descriptions[i])
	}
	return results, err
}
