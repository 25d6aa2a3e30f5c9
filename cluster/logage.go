package cluster

import (
	"errors"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/wakeup"
)

// The log has the text of every message, also of erased ones. Config.LogAge limits how long it stays. Only whole
// segments leave the disk, so three things happen:
//
//   - An append seals the segment if that is older than one step.
//   - The leader appends an empty entry when the log has been quiet for one step.
//   - Each node deletes the segments whose newest entry is older than LogAge, after a snapshot.
//
// A segment spans at most three steps, and its deletion takes two checks. So an entry leaves within 13/8 of LogAge.
const (
	logAgeSteps      = 8
	logAgeCheckMost  = time.Minute
	logAgeCheckLeast = 100 * time.Millisecond
)

// isOlder reports whether t is at least age ago. A time that far ahead counts too, so a wrong clock keeps nothing for years.
func isOlder(t time.Time, age time.Duration) bool { return clock.Now().Sub(t).Abs() >= age }

// expireLog deletes old segments until the node closes.
func (n *Node) expireLog() {
	step := n.cfg.LogAge / logAgeSteps
	for range n.ticks(min(max(step, logAgeCheckLeast), logAgeCheckMost)) {
		if err := errors.Join(n.deleteOldSegments(), n.freeSpace()); err != nil {
			n.log.Warn("old segments of the log were not deleted", "err", err)
		}
		if last, err := n.logs.LastIndex(); err == nil && n.IsLeader() && n.logs.isEntryOlder(last, step) {
			select {
			case <-n.barrier(): //nolint:errcheck // the next check tries again
			case <-n.ctx.Done():
			}
		}
	}
}

// deleteOldSegments deletes the segments that are too old, or requests the snapshot that must come first. The last entry
// of the snapshot stays in the log, so the log never becomes empty.
func (n *Node) deleteOldSegments() error {
	bases, err := n.logs.segmentBases()
	last := uint64(0)
	for i := 1; i < len(bases) && n.logs.isEntryOlder(bases[i]-1, n.cfg.LogAge); i++ {
		last = bases[i] - 1
	}
	switch mark, _ := n.snaps.newest(); {
	case err != nil || last == 0 || mark.Received:
		return err
	case mark.Index <= last:
		wakeup.Send(n.grown)
		return nil
	}
	return n.logs.compact(last)
}

// freeSpace shortens a log that has more than its share of the disk. Raft does that only after a snapshot, and a full disk
// allows no entries that would cause one.
func (n *Node) freeSpace() error {
	if n.cfg.FreeBytes == nil {
		return nil
	}
	limit, err := n.logs.deletable()
	mark, _ := n.snaps.newest()
	if err != nil || limit == 0 || mark.Received || mark.Index <= n.cfg.TrailingLogs+1 {
		return err
	}
	return n.logs.compact(min(limit, mark.Index-n.cfg.TrailingLogs-1))
}

// isEntryOlder reports whether an entry is at least age old. An entry that cannot be read counts as old.
func (s *logStore) isEntryOlder(index uint64, age time.Duration) bool {
	var entry raft.Log
	return s.wal.GetLog(index, &entry) != nil || isOlder(entry.AppendedAt, age)
}

// agingFiler creates segments that are sealed by age as well as by size.
type agingFiler struct {
	types.SegmentFiler
	disk disk.Disk
	dir  string
	step time.Duration // 0: only the size counts
}

// Create implements types.SegmentFiler.
func (f *agingFiler) Create(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := f.SegmentFiler.Create(info)
	return &agingSegment{w, info, f}, err
}

// RecoverTail implements types.SegmentFiler.
func (f *agingFiler) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := f.SegmentFiler.RecoverTail(info)
	return &agingSegment{w, info, f}, err
}

type agingSegment struct {
	types.SegmentWriter
	info  types.SegmentInfo
	filer *agingFiler
}

// Sealed implements types.SegmentWriter. raft-wal calls it after each append, and begins a new segment if it returns true.
func (s *agingSegment) Sealed() (sealed bool, indexStart uint64, err error) {
	sealed, indexStart, err = s.SegmentWriter.Sealed()
	if sealed || err != nil || s.filer.step == 0 || !isOlder(s.info.CreateTime, s.filer.step) {
		return sealed, indexStart, err
	}
	if indexStart, err = s.ForceSeal(); err != nil {
		return false, 0, err
	}
	// The index has four bytes for each entry. Its padding and a commit frame follow.
	end := indexStart + 4*(s.LastIndex()-s.info.BaseIndex+1) + 2*frameHeader
	return true, indexStart, s.releaseFrom(int64(end))
}

// releaseFrom frees the space that the segment has reserved after end, on a disk that reserves space.
func (s *agingSegment) releaseFrom(end int64) (err error) {
	f, err := s.filer.disk.OpenReadWrite(filepath.Join(s.filer.dir, segment.FileName(s.info)))
	if err != nil {
		return err
	}
	if file, ok := f.(interface{ Truncate(size int64) error }); ok {
		err = file.Truncate(end)
	}
	return errors.Join(err, f.Close())
}
