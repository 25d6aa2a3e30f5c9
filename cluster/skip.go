package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/wakeup"
)

// This file has what one node knows about skipped commands. skip_vote.go describes how the nodes agree on them.

// Skipper is a StateMachine whose Apply can return a *logentry.CommandError.
type Skipper interface {
	// Skip returns the command that replaces a skipped one. It must depend only on its arguments.
	Skip(id logentry.CommandID, cmd []byte) []byte
	// HasSkipped reports whether the state includes that replacement. It may run concurrently with Apply.
	HasSkipped(id logentry.CommandID) bool
}

// ErrCommandFailed means that a node cannot apply a command, and that a restart does not help.
var ErrCommandFailed = errors.New("the node cannot continue")

// The file skips has a skipRecord as JSON with a checksum.
const (
	skipsFile  = "skips"
	skipsMagic = "madangx1"
)

type skipRecord struct {
	// Failed is the command at which Apply last failed. The node forgets it before it tries that command again.
	Failed logentry.CommandID `json:"failed,omitzero"`
	skipReport
}

// skipReport is the part of a skipRecord that nodes exchange.
type skipReport struct {
	Vote    logentry.CommandID   `json:"vote,omitzero"`     // Failed, if this node agrees to skip it
	Decided []logentry.CommandID `json:"decided,omitempty"` // only grows
}

// skips is the record of a running node. Its methods are safe for concurrent use.
type skips struct {
	disk    disk.Disk
	dir     string
	atStart int           // number of decided skips in the file at startup
	wake    chan struct{} // 1-buffered: the record has changed
	greeted chan struct{} // closed after the first exchange with the members

	mu      sync.Mutex
	record  skipRecord
	asked   logentry.CommandID // another node votes for this skip, and this node has not failed at the command
	refuted logentry.CommandID // no majority can skip this command, because the other voters have applied it
}

func openSkips(d disk.Disk, dir string) (*skips, error) {
	s := &skips{disk: d, dir: dir, wake: make(chan struct{}, 1), greeted: make(chan struct{})}
	name := filepath.Join(dir, skipsFile)
	data, err := disk.ReadFile(d, name, markLimit)
	if errors.Is(err, os.ErrNotExist) {
		return s, nil
	}
	if err != nil {
		return nil, err
	}
	if data, err = unseal(skipsMagic, data); err == nil {
		err = json.Unmarshal(data, &s.record)
	}
	if err != nil {
		return nil, damaged(name, err)
	}
	s.atStart = len(s.record.Decided)
	return s, nil
}

func (s *skips) get() skipRecord {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.record
}

// change makes a change of the record durable, and then visible. f may also use the other fields.
func (s *skips) change(f func(r *skipRecord)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := s.record
	f(&next)
	if next.Failed == s.record.Failed && next.Vote == s.record.Vote && len(next.Decided) == len(s.record.Decided) {
		return nil
	}
	data, err := json.Marshal(next)
	if err == nil {
		err = disk.WriteFile(s.disk, filepath.Join(s.dir, skipsFile), seal(skipsMagic, data))
	}
	if err != nil {
		return fmt.Errorf("record a failed or skipped command: %w", err)
	}
	s.record = next
	wakeup.Send(s.wake)
	return nil
}

// learn adds what another node reports. This node joins a vote only if it has failed at that command too.
func (s *skips) learn(other skipReport) error {
	return s.change(func(r *skipRecord) {
		for _, id := range other.Decided {
			if !slices.Contains(r.Decided, id) {
				r.Decided = append(slices.Clip(r.Decided), id)
			}
		}
		switch id := other.Vote; {
		case id.Index == 0 || id == s.refuted || slices.Contains(r.Decided, id):
		case id == r.Failed:
			r.Vote = id
		case id != s.asked:
			s.asked = id
			wakeup.Send(s.wake)
		}
		if slices.Contains(r.Decided, r.Failed) {
			r.Failed, r.Vote = logentry.CommandID{}, logentry.CommandID{}
		}
		if slices.Contains(r.Decided, s.asked) {
			s.asked = logentry.CommandID{}
		}
	})
}

// applyOffline is StateMachine.Apply for a replay without other nodes, in which the node's own vote is enough.
func (s *skips) applyOffline(sm StateMachine, entries []logentry.Entry) ([]logentry.Results, error) {
	r := s.get()
	for i := range entries {
		if _, err := takeNotice(&entries[i]); err != nil {
			return nil, err
		}
		replaceSkipped(&entries[i], append(slices.Clip(r.Decided), r.Vote), sm)
	}
	results, err := sm.Apply(entries)
	return results, AdviseSkip(err)
}

// ApplyLog applies the entries of a stopped node's log that sm is missing, as at startup. It changes nothing in dir.
func ApplyLog(d disk.Disk, dir string, sm StateMachine) error {
	s, err := openSkips(d, dir)
	if err != nil {
		return err
	}
	applied, _ := sm.Applied()
	return Replay(d, dir, applied, func(entries []logentry.Entry) error {
		_, err := s.applyOffline(sm, entries)
		return err
	})
}

// replaceSkipped replaces the skipped commands of an entry.
func replaceSkipped(e *logentry.Entry, skipped []logentry.CommandID, sm StateMachine) {
	skipper, canSkip := sm.(Skipper)
	for _, id := range skipped {
		if !canSkip || id.Index != e.Index {
			continue
		}
		position := 0
		for _, g := range e.Groups {
			for c, cmd := range g.Commands {
				position++
				if position == id.Position && crc32.ChecksumIEEE(cmd) == id.Sum {
					g.Commands[c] = skipper.Skip(id, cmd)
				}
			}
		}
	}
}

// AdviseSkip adds the operator's options to the error of a command.
func AdviseSkip(err error) error {
	switch failure, isCommand := errors.AsType[*logentry.CommandError](err); {
	case !isCommand:
		return err
	case failure.CanSkip:
		return fmt.Errorf("%w. If the other nodes keep running, replace this node. If they have stopped too, install "+
			"a repaired release, or run `madang cluster skip %s` on one node and start all nodes", err, failure.ID)
	}
	return fmt.Errorf("%w. If the other nodes keep running, replace this node. If they have stopped too, return to "+
		"the previous release or install a repaired one, because this cluster level cannot skip a command", err)
}

// FailedCommand returns the command at which the stopped node in dir has failed. Its Index is 0 if there is none.
func FailedCommand(d disk.Disk, dir string) (logentry.CommandID, error) {
	s, err := openSkips(d, dir)
	if err != nil {
		return logentry.CommandID{}, err
	}
	return s.get().Failed, nil
}

// Skip makes the stopped node in dir vote to skip a command that it cannot apply.
func Skip(d disk.Disk, dir string, id logentry.CommandID) error {
	s, err := openSkips(d, dir)
	if err != nil {
		return err
	}
	return s.change(func(r *skipRecord) { r.Failed, r.Vote = id, id })
}
