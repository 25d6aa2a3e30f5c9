// Package clustertest provides a small state machine for the tests of whole nodes.
package clustertest

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/logentry"
)

// Remembered is how many results the machine keeps per node and boot.
const Remembered = 64

// Machine is a state machine that keeps a list of its commands, in order. The result of a command is its position in
// the list (8 bytes, big endian, from 1). Like a store, it loses what was not synced: OpenMachine returns the state of
// the last Sync.
type Machine struct {
	disk disk.Disk
	file string

	// writing is the lock of file, since a store syncs only before or after a swap. It is a channel, so that simulated
	// time can pass during a wait.
	writing chan struct{}

	failureDelay atomic.Int64 // see DelayFailure

	mu    sync.Mutex
	state machineState
	fail  error
	sums  []cluster.Comparison

	isImmune bool // to Poison
}

type machineState struct {
	Index    uint64
	Time     int64
	Commands []string
	Last     map[string]uint64            // node and boot -> last number accepted
	Results  map[string]map[uint64]uint64 // node and boot -> number -> position in the list
}

// OpenMachine opens the machine that was last synced to dir on d.
func OpenMachine(d disk.Disk, dir string) (*Machine, error) {
	m := &Machine{disk: d, file: filepath.Join(dir, "state"), writing: make(chan struct{}, 1)}
	if err := d.MkdirAll(dir); err != nil {
		return nil, err
	}
	if err := d.SyncDir(filepath.Dir(dir)); err != nil {
		return nil, err
	}
	return m, m.load(m.file)
}

func (m *Machine) load(name string) error {
	m.state = machineState{Last: map[string]uint64{}, Results: map[string]map[uint64]uint64{}}
	f, err := m.disk.Open(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	data, err := io.ReadAll(f)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return json.Unmarshal(data, &m.state)
}

// Apply implements cluster.StateMachine.
func (m *Machine) Apply(entries []logentry.Entry) ([]logentry.Results, error) {
	results, err := m.apply(entries)
	if err != nil {
		time.Sleep(time.Duration(m.failureDelay.Load()))
	}
	return results, err
}

// DelayFailure makes a failing Apply return only after d, so that a leader still tells its followers of the commit.
func (m *Machine) DelayFailure(d time.Duration) { m.failureDelay.Store(int64(d)) }

func (m *Machine) apply(entries []logentry.Entry) ([]logentry.Results, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.fail != nil {
		return nil, m.fail
	}
	results := make([]logentry.Results, len(entries))
	for i, e := range entries {
		if e.Index <= m.state.Index {
			continue
		}
		if err := cmp.Or(checkAlone(&e), m.checkPoison(&e)); err != nil {
			return nil, err
		}
		m.state.Index, m.state.Time = e.Index, max(e.Time, m.state.Time)
		results[i] = make(logentry.Results, len(e.Groups))
		for g, group := range e.Groups {
			results[i][g] = m.group(group)
		}
		m.compare(&e)
	}
	return results, nil
}

func (m *Machine) group(g logentry.Group) [][]byte {
	key := fmt.Sprintf("%s/%d", g.Node, g.Boot)
	if m.state.Results[key] == nil {
		m.state.Results[key] = map[uint64]uint64{}
	}
	out := make([][]byte, len(g.Commands))
	for c, cmd := range g.Commands {
		n := g.First + uint64(c)
		if n == m.state.Last[key]+1 {
			m.state.Commands = append(m.state.Commands, string(cmd))
			m.state.Last[key] = n
			m.state.Results[key][n] = uint64(len(m.state.Commands))
			delete(m.state.Results[key], n-Remembered)
		}
		if place, ok := m.state.Results[key][n]; ok {
			out[c] = binary.BigEndian.AppendUint64(nil, place)
		}
	}
	return out
}

// Break makes every later Apply return err.
func (m *Machine) Break(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fail = err
}

// Applied implements cluster.StateMachine.
func (m *Machine) Applied() (uint64, int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Index, m.state.Time
}

// Commands returns all commands applied so far, except the comparisons, which the leader proposes at its own pace.
func (m *Machine) Commands() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(m.state.Commands), func(c string) bool { return c == check })
}

// Sync implements cluster.StateMachine.
func (m *Machine) Sync() error {
	m.writing <- struct{}{}
	defer func() { <-m.writing }()
	return m.save(m.file)
}

func (m *Machine) save(name string) error {
	m.mu.Lock()
	data, err := json.Marshal(m.state)
	m.mu.Unlock()
	if err != nil {
		return err
	}
	return disk.WriteFile(m.disk, name, data)
}

// Checkpoint implements cluster.StateMachine.
func (m *Machine) Checkpoint(dir string) error {
	if err := m.disk.MkdirAll(filepath.Join(dir, "sub")); err != nil {
		return err
	}
	f, err := m.disk.Create(filepath.Join(dir, "sub", "empty"))
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close(), m.save(filepath.Join(dir, "state")))
}

// CheckFile implements cluster.StateMachine. The files of a checkpoint are new and need no check.
func (m *Machine) CheckFile(string) error { return nil }

// Check implements cluster.StateMachine.
func (m *Machine) Check(dir string) (uint64, error) {
	other := &Machine{disk: m.disk}
	err := other.load(filepath.Join(dir, "state"))
	return other.state.Index, err
}

// Swap implements cluster.StateMachine.
func (m *Machine) Swap(dir string) error {
	m.writing <- struct{}{}
	defer func() { <-m.writing }()
	if err := m.disk.Rename(filepath.Join(dir, "state"), m.file); err != nil {
		return err
	}
	if err := errors.Join(m.disk.SyncDir(filepath.Dir(m.file)), m.disk.RemoveAll(dir)); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.load(m.file)
}

var _ cluster.StateMachine = (*Machine)(nil)
