package cluster

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/trace"
)

// StateMachine is the store to which the log is applied. The node calls Apply, Applied and Swap from one goroutine at a
// time. Sync and Checkpoint may run concurrently with Apply and Swap.
type StateMachine interface {
	// Apply applies entries in order and returns the results: result[i][g][c] belongs to entries[i].Groups[g].Commands[c].
	// nil means that the command was ignored, because its number was not the next one or is older than what is remembered.
	// Apply must be deterministic and skip entries at or below Applied. It must not modify the entries, nor keep
	// references to them. An error means that the node must stop.
	//
	// An entry that waited in raft during a short loss of leadership can have an older time than the entry before. Apply
	// keeps the later time, unless the entry has the command of Config.CorrectTime.
	Apply(entries []logentry.Entry) (results []logentry.Results, err error)

	// Applied returns the index and the log time (ms) of the last applied entry, as of the last call of Apply or Swap.
	Applied() (index uint64, logTime int64)

	// Sync makes everything applied so far durable.
	Sync() error

	// Checkpoint writes a consistent, self-contained copy of the store into dir, which must not exist. It uses hard links
	// where possible.
	Checkpoint(dir string) error

	// CheckFile checks the content of a file of a checkpoint. The node calls it before it sends the file.
	CheckFile(name string) error

	// Check opens the store in dir, as Swap would, checks all its files and returns the last entry it has applied. It
	// changes nothing.
	Check(dir string) (applied uint64, err error)

	// Swap atomically replaces the store by the store in dir. The files are moved, not copied, and dir is removed.
	Swap(dir string) error
}

// fsm applies the log to the state machine and passes the results of this node's own commands to the proposer.
type fsm struct {
	node  string
	boot  uint64
	sm    StateMachine
	fail  *failure
	snaps *snapshotStore
	logs  *logStore

	// apply is sm.Apply with the skips of the cluster.
	apply func([]logentry.Entry) ([]logentry.Results, error)

	resolve          func(first uint64, commands, results [][]byte)
	repeatUnanswered func()                           // some results were missed: propose every command without a result again
	applied          func(entryTime int64)            // an entry with this log time was applied
	announce         func(position, []logentry.Entry) // entries are committed; nil = there are no followers
	committed        func(position)                   // It gets the last entry of a batch before Apply, and may be nil.
	seen             func(index uint64)               // everything up to this raft index is applied

	entries []logentry.Entry // scratch

	batches, count atomic.Uint64
	restored       atomic.Uint64 // snapshots received
	nanos          atomic.Int64
	clock          func() time.Time
}

// ApplyBatch implements raft.BatchingFSM. Raft sends configuration entries too.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	trace.Mark(trace.Commit)
	responses := make([]any, len(logs))
	err := f.fail.get()
	if err == nil {
		err = f.applyBatch(logs)
	}
	if err == nil {
		f.seen(logs[len(logs)-1].Index)
	}
	if err != nil {
		err = f.fail.report(err)
		for i := range responses {
			responses[i] = err
		}
	}
	return responses
}

func (f *fsm) applyBatch(logs []*raft.Log) error {
	start := f.clock()
	applied, _ := f.sm.Applied()
	f.entries = f.entries[:0]
	defer func() { clear(f.entries) }()
	missed := false
	for _, l := range logs {
		if l.Type != raft.LogCommand {
			continue
		}
		e, err := logentry.Decode(l.Index, l.Data)
		if err != nil {
			return fmt.Errorf("this node cannot continue: %w", err)
		}
		if e.Index <= applied {
			missed = missed || f.hasLocalCommands(&e)
			continue
		}
		f.entries = append(f.entries, e)
	}
	if newest := logs[len(logs)-1]; f.announce != nil {
		f.announce(position{newest.Term, newest.Index}, f.entries)
	}
	if newest := logs[len(logs)-1]; f.committed != nil {
		f.committed(position{newest.Term, newest.Index})
	}
	if missed {
		f.repeatUnanswered()
	}
	if len(f.entries) == 0 {
		return nil
	}
	results, err := f.apply(f.entries)
	trace.Mark(trace.Apply)
	if _, isCommand := errors.AsType[*logentry.CommandError](err); isCommand {
		return err
	}
	if err != nil {
		return fmt.Errorf("this node cannot continue: apply entries %d to %d: %w",
			f.entries[0].Index, f.entries[len(f.entries)-1].Index, err)
	}
	_, last := f.sm.Applied()
	f.applied(last)
	for i := range f.entries {
		for g := range f.entries[i].Groups {
			group := &f.entries[i].Groups[g]
			if group.Node != f.node || group.Boot != f.boot {
				continue
			}
			var answers [][]byte
			if i < len(results) && g < len(results[i]) {
				answers = results[i][g]
			}
			f.resolve(group.First, group.Commands, answers)
		}
	}
	f.batches.Add(1)
	f.count.Add(uint64(len(f.entries)))
	f.nanos.Add(int64(f.clock().Sub(start)))
	return nil
}

// hasLocalCommands reports whether e has commands of this boot of the node.
func (f *fsm) hasLocalCommands(e *logentry.Entry) bool {
	for i := range e.Groups {
		if e.Groups[i].Node == f.node && e.Groups[i].Boot == f.boot {
			return true
		}
	}
	return false
}

// Apply implements raft.FSM; raft uses ApplyBatch.
func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// Snapshot implements raft.FSM. The snapshot holds only the last applied entry.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	if err := f.fail.get(); err != nil {
		return nil, err
	}
	applied, _ := f.sm.Applied()
	return &markSnapshot{f: f, applied: applied}, nil
}

// Restore implements raft.FSM. It replaces the store by that of a received snapshot.
func (f *fsm) Restore(r io.ReadCloser) error {
	if err := f.fail.get(); err != nil {
		return err
	}
	id, err := readToken(r)
	if err != nil {
		return err
	}
	if err := f.snaps.restore(id); err != nil {
		// The store may be replaced in part, and raft would continue with it.
		return f.fail.report(fmt.Errorf("restore snapshot %s: %w", id, err))
	}
	if err := f.overlap(id); err != nil {
		return f.fail.report(err)
	}
	f.restored.Add(1)
	_, last := f.sm.Applied()
	f.applied(last)
	f.repeatUnanswered()
	return nil
}

// errOverlap stops a node whose log extends beyond a snapshot that it received.
var errOverlap = errors.New("this node's log differed from the leader's and was replaced by a snapshot: start the node again")

// overlap returns an error if the log has entries at or after the last entry of a restored snapshot. Raft would delete
// the log and still count on those entries. It would then panic, or request snapshots forever (hashicorp/raft issue
// 697). The next start reads log and snapshot again, and keeps or deletes the entries as the raft paper says.
func (f *fsm) overlap(id string) error {
	m, err := f.snaps.find(id)
	if err != nil {
		return err
	}
	first, err := f.logs.FirstIndex()
	if err != nil {
		return err
	}
	last, err := f.logs.LastIndex()
	if err != nil || last < m.Index {
		return err
	}
	if first > m.Index+1 {
		if err := f.logs.truncate(); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w (the log ended at entry %d, the snapshot covers %d)", errOverlap, last, m.Index)
}

// markSnapshot is a snapshot that is about to be written as a mark.
type markSnapshot struct {
	f       *fsm
	applied uint64
}

// Persist implements raft.FSMSnapshot. It syncs the store before it writes the mark, because raft then truncates its
// log.
func (m *markSnapshot) Persist(sink raft.SnapshotSink) error {
	s, ok := sink.(*snapshotSink)
	if !ok {
		return errors.New("raft passed a snapshot sink of an unknown type")
	}
	if err := m.f.sm.Sync(); err != nil {
		return m.f.fail.report(fmt.Errorf("sync the store for a snapshot: %w", err))
	}
	if err := m.f.fail.get(); err != nil {
		return err
	}
	s.mark(m.applied)
	return nil
}

// Release implements raft.FSMSnapshot.
func (m *markSnapshot) Release() {}

var (
	_ raft.BatchingFSM = (*fsm)(nil)
	_ raft.FSMSnapshot = (*markSnapshot)(nil)
)
