package cluster

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/histogram"
	"github.com/madang-chat/madang/internal/trace"
)

// logStore is raft's log and its stable store. It is raft-wal, with one rule added: after the first error it writes
// nothing any more. A failed append may be on disk or not, and what follows it would be wrong either way. The error
// goes to Failed once. If raft cannot save its term or read its log, its goroutine ends instead of panicking.
//
// A disk that hangs is handled by stalls.
//
// Raft still panics if its log lacks an entry that should be there.
//
// Raft deletes all but TrailingLogs entries after a snapshot. DeleteRange also keeps the newest whole segments; see
// Config.keptSegments. Raft does not depend on the deletion.
type logStore struct {
	wal     *wal.WAL
	cache   *logCache // raft reads and writes through it
	fail    *failure
	fs      *walFS
	dir     string
	keep    func(full int) int // Config.keptSegments
	clock   func() time.Time
	started atomic.Bool // raft runs: its goroutines may be ended
	stalls  *stalls     // records writes in progress
	speed   diskSpeed
	synced  *syncedLog // nil while the node does not run
	grown   func()     // called when more than snapshotBytes were appended since the last call

	snapshotBytes int64
	sinceGrown    int64         // used by raft's main goroutine only
	summed        summedEntries // likewise

	holdMu sync.Mutex
	holds  int // open snapshot streams, which block compaction

	appends, entries, bytes atomic.Uint64
	appendNanos             atomic.Int64
	appendTimes             histogram.Histogram
}

// openLog opens or creates the log in dir.
func openLog(c *Config, dir string, fail *failure) (*logStore, error) {
	if err := disk.MakeDir(c.Disk, dir); err != nil {
		return nil, err
	}
	fs := &walFS{disk: c.Disk}
	meta := &metaStore{disk: c.Disk, failed: fs.markBroken}
	if err := repairLog(c.Disk, dir, meta, c.SegmentBytes, c.Clock()); err != nil {
		return nil, err
	}
	w, err := wal.Open(dir,
		wal.WithSegmentFiler(&agingFiler{segment.NewFiler(dir, fs), c.Disk, dir, c.LogAge / logAgeSteps}),
		wal.WithMetaStore(meta),
		wal.WithSegmentSize(c.SegmentBytes),
		wal.WithLogger(newHCLogger(c.Logger, "raft-wal")))
	if err != nil {
		return nil, err
	}
	s := &logStore{
		wal: w, fail: fail, fs: fs, dir: dir, clock: c.Clock, grown: func() {},
		keep:          c.keptSegments,
		snapshotBytes: c.SnapshotBytes,
	}
	s.cache = newLogCache(s)
	return s, nil
}

// failed records a write that failed. If raft would panic on the error, failed ends raft's goroutine instead.
func (s *logStore) failed(what string, err error, panics bool) error {
	if errors.Is(err, wal.ErrClosed) {
		return err
	}
	if cause := s.fs.broken.Load(); cause != nil && errors.Is(err, wal.ErrSealed) {
		err = *cause // raft-wal changes segments in the background and only logs errors there
	}
	err = s.fail.report(fmt.Errorf("%s: %w", what, err))
	if panics && s.started.Load() {
		leaveRaft()
	}
	return err
}

// StoreLogs implements raft.LogStore.
func (s *logStore) StoreLogs(logs []*raft.Log) error {
	if err := s.fail.get(); err != nil {
		return err
	}
	start := s.clock()
	s.stalls.begin(stallAppend)
	trace.Mark(trace.Append)
	err := s.wal.StoreLogs(s.summed.fill(logs))
	s.summed.release()
	trace.Mark(trace.Sync)
	if last := len(logs) - 1; err == nil && s.synced != nil && last >= 0 {
		s.synced.advance(position{logs[last].Term, logs[last].Index})
	}
	s.stalls.end(stallAppend)
	if err != nil {
		return s.failed("append to the log", err, false)
	}
	took := s.clock().Sub(start)
	s.appendNanos.Add(int64(took))
	s.appendTimes.Observe(took)
	var size int64
	for _, l := range logs {
		size += int64(len(l.Data))
	}
	s.speed.record(took, size)
	s.appends.Add(1)
	s.entries.Add(uint64(len(logs)))
	s.bytes.Add(uint64(size))
	if s.sinceGrown += size; s.snapshotBytes > 0 && s.sinceGrown >= s.snapshotBytes {
		s.sinceGrown = 0
		s.grown()
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (s *logStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// GetLog implements raft.LogStore.
func (s *logStore) GetLog(index uint64, l *raft.Log) error {
	err := s.wal.GetLog(index, l)
	if errors.Is(err, os.ErrClosed) { // raft-wal can close a deleted segment during a slow read.
		err = s.wal.GetLog(index, l)
	}
	if err == nil {
		err = checkEntry(index, l)
	}
	if err == nil || errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	if disk := syscall.Errno(0); !errors.As(err, &disk) && !errors.Is(err, wal.ErrClosed) {
		err = advise(damaged(s.dir, err))
	}
	return s.failed(fmt.Sprintf("read entry %d of the log", index), err, true)
}

// FirstIndex implements raft.LogStore.
func (s *logStore) FirstIndex() (uint64, error) { return s.wal.FirstIndex() }

// LastIndex implements raft.LogStore.
func (s *logStore) LastIndex() (uint64, error) { return s.wal.LastIndex() }

// DeleteRange implements raft.LogStore. A range that ends before the last entry is compaction. Compaction may delete
// less, and it deletes nothing while a snapshot is sent.
func (s *logStore) DeleteRange(first, last uint64) error {
	if err := s.fail.get(); err != nil {
		return err
	}
	begin, end, err := s.bounds()
	if err != nil {
		return err
	}
	if first <= begin && last < end {
		limit, err := s.deletable()
		if err != nil {
			return s.failed("list the log", err, false)
		}
		return s.compact(min(last, limit))
	}
	s.stalls.begin(stallShorten)
	defer s.stalls.end(stallShorten)
	if err = s.lowerSynced(first, last); err == nil {
		err = s.wal.DeleteRange(first, last)
	}
	if err != nil {
		return s.failed("shorten the log", err, false)
	}
	return nil
}

// bounds returns the first and the last index of the log, or zeros if it is empty.
func (s *logStore) bounds() (first, last uint64, err error) {
	if first, err = s.wal.FirstIndex(); err == nil {
		last, err = s.wal.LastIndex()
	}
	return first, last, err
}

// compact deletes the entries up to last, which a snapshot must cover. It deletes nothing while a node needs the log.
func (s *logStore) compact(last uint64) error {
	s.holdMu.Lock()
	held := s.holds > 0
	s.holdMu.Unlock()
	if err := s.fail.get(); err != nil || held {
		return err
	}
	s.stalls.begin(stallShorten)
	defer s.stalls.end(stallShorten)
	if err := s.wal.DeleteRange(1, last); err != nil {
		return s.failed("shorten the log", err, false)
	}
	return nil
}

// lowerSynced lowers the record of the synced log, before the entries from first to last are deleted from its end.
// Entries of a lower term may replace them, and a start would take the higher record for damage.
func (s *logStore) lowerSynced(first, last uint64) error {
	begin, end, err := s.bounds()
	if err != nil || s.synced == nil || end == 0 || first > end || last < end {
		return err
	}
	if first > begin {
		kept, err := s.positionOf(first - 1)
		if err != nil {
			return err
		}
		return s.synced.lower(kept)
	}
	// A snapshot replaces the whole log. If the log has lost its end, the snapshot may lack those entries too.
	have, err := s.positionOf(end)
	if errors.Is(err, raft.ErrLogNotFound) {
		return nil // raft's other goroutine has just deleted the log
	}
	if err != nil || have.before(s.synced.recorded()) {
		return err
	}
	return s.synced.lower(position{})
}

func (s *logStore) positionOf(index uint64) (position, error) {
	var entry raft.Log
	err := s.wal.GetLog(index, &entry)
	return position{entry.Term, entry.Index}, err
}

// deletable returns the last index that compaction may delete, which is before the newest segments to keep.
func (s *logStore) deletable() (uint64, error) {
	bases, err := s.segmentBases()
	full := len(bases) - 1 // the newest segment is still being filled
	keep := s.keep(full)
	if keep == 0 {
		return math.MaxUint64, err
	}
	if i := full - keep; i >= 0 && bases[i] > 0 {
		return bases[i] - 1, err
	}
	return 0, err
}

// segmentBases returns the first index of each segment, in ascending order.
func (s *logStore) segmentBases() ([]uint64, error) {
	names, err := s.fs.ListDir(s.dir)
	var bases []uint64
	for _, n := range names {
		var base, id uint64
		if !strings.HasSuffix(n, ".wal") {
			continue
		}
		if _, err := fmt.Sscanf(n, "%d-%x.wal", &base, &id); err == nil {
			bases = append(bases, base)
		}
	}
	slices.Sort(bases)
	return bases, err
}

// blockCompaction blocks compaction until release is called.
func (s *logStore) blockCompaction() (release func()) {
	s.holdMu.Lock()
	s.holds++
	s.holdMu.Unlock()
	return sync.OnceFunc(func() {
		s.holdMu.Lock()
		s.holds--
		s.holdMu.Unlock()
	})
}

// IsMonotonic implements raft.MonotonicLogStore. It makes raft delete the whole log after a received snapshot.
func (s *logStore) IsMonotonic() bool { return true }

// Set implements raft.StableStore.
func (s *logStore) Set(key, value []byte) error {
	err := s.fail.get()
	if err == nil {
		s.stalls.begin(stallStable)
		err = s.wal.Set(key, value)
		s.stalls.end(stallStable)
	}
	if err != nil {
		return s.failed("save raft's term and vote", err, true)
	}
	return nil
}

// SetUint64 implements raft.StableStore.
func (s *logStore) SetUint64(key []byte, value uint64) error {
	err := s.fail.get()
	if err == nil {
		s.stalls.begin(stallStable)
		err = s.wal.SetUint64(key, value)
		s.stalls.end(stallStable)
	}
	if err != nil {
		return s.failed("save raft's term and vote", err, true)
	}
	return nil
}

// Get implements raft.StableStore.
func (s *logStore) Get(key []byte) ([]byte, error) { return s.wal.Get(key) }

// GetUint64 implements raft.StableStore.
func (s *logStore) GetUint64(key []byte) (uint64, error) { return s.wal.GetUint64(key) }

// truncate deletes the whole log.
func (s *logStore) truncate() error {
	first, last, err := s.bounds()
	if err != nil || last == 0 {
		return err
	}
	if err := s.lowerSynced(first, last); err != nil {
		return err
	}
	return s.wal.DeleteRange(first, last)
}

// Close closes the files.
func (s *logStore) Close() error {
	if s.synced == nil {
		return s.wal.Close()
	}
	return errors.Join(s.wal.Close(), s.synced.Close())
}

var (
	_ raft.LogStore          = (*logStore)(nil)
	_ raft.MonotonicLogStore = (*logStore)(nil)
	_ raft.StableStore       = (*logStore)(nil)
)
