package clustertest

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/logentry"
)

// Poison is a command that the machine cannot apply.
const Poison = "poison"

// Immunize lets this machine apply Poison, until it is opened again.
func (m *Machine) Immunize() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isImmune = true
}

// checkPoison returns an error if the machine would accept the number of a Poison in an entry. m.mu is held.
func (m *Machine) checkPoison(e *logentry.Entry) error {
	position, accepted := 0, map[string]uint64{}
	for _, g := range e.Groups {
		key := fmt.Sprintf("%s/%d", g.Node, g.Boot)
		for c, cmd := range g.Commands {
			position++
			if g.First+uint64(c) != m.state.Last[key]+accepted[key]+1 {
				continue
			}
			accepted[key]++
			if string(cmd) == Poison && !m.isImmune {
				id := logentry.CommandID{Index: e.Index, Position: position, Sum: crc32.ChecksumIEEE(cmd)}
				return &logentry.CommandError{ID: id, What: Poison, Node: g.Node, CanSkip: true, Err: errors.New("planted")}
			}
		}
	}
	return nil
}

// Skip implements cluster.Skipper.
func (m *Machine) Skip(id logentry.CommandID, _ []byte) []byte {
	return []byte("skipped " + id.String())
}

// HasSkipped implements cluster.Skipper.
func (m *Machine) HasSkipped(id logentry.CommandID) bool {
	return slices.Contains(m.Commands(), string(m.Skip(id, nil)))
}

var _ cluster.Skipper = (*Machine)(nil)
