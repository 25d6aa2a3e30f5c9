package clustertest

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/logentry"
)

// The alone prefix marks commands that need their own log entry: raise changes the level of the machine, and check
// makes it compute a checksum.
const (
	alone = "alone "
	raise = alone + "level "
	check = alone + "compare"
)

// Alone implements Config.Alone for commands of the machine.
func Alone(cmd []byte) bool { return bytes.HasPrefix(cmd, []byte(alone)) }

// RaiseLevel implements Config.RaiseLevel for the machine.
func RaiseLevel(level int) []byte { return fmt.Append(nil, raise, level) }

// Level implements Config.Level. It returns the last level to which the machine was raised, or 1.
func (m *Machine) Level() int {
	level := 1
	for _, c := range m.Commands() {
		_, _ = fmt.Sscanf(c, raise+"%d", &level) // other commands do not change it
	}
	return level
}

// checkAlone returns an error if a command that needs its own entry shares one.
func checkAlone(e *logentry.Entry) error {
	commands, found := 0, false
	for _, g := range e.Groups {
		commands += len(g.Commands)
		for _, c := range g.Commands {
			found = found || Alone(c)
		}
	}
	if found && commands > 1 {
		return fmt.Errorf("entry %d has %d commands, and one of them must stand alone", e.Index, commands)
	}
	return nil
}

// Compare implements Config.Compare for the machine.
func (m *Machine) Compare() ([]byte, error) { return []byte(check), nil }

// Comparisons implements Config.Comparisons.
func (m *Machine) Comparisons() []cluster.Comparison {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.sums)
}

// Tamper changes the first command in the list of the machine.
func (m *Machine) Tamper() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Commands[0] += " changed"
}

// compare computes a checksum at an entry that asks for it. m.mu is held.
func (m *Machine) compare(e *logentry.Entry) {
	if len(e.Groups) == 1 && string(e.Groups[0].Commands[0]) == check {
		sum := crc32.ChecksumIEEE([]byte(strings.Join(m.state.Commands, "\n")))
		m.sums = append(m.sums, cluster.Comparison{ID: e.Index, Sum: uint64(sum), Complete: true})
	}
}
