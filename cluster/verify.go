package cluster

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/logentry"
)

// LogReport describes the log and the marks of a node.
type LogReport struct {
	Node      string // id of the node, "" = it never ran
	First     uint64 // first entry of the log, 0 = the log is empty
	Last      uint64
	Term      uint64 // term of the last entry, or of the snapshot
	Commands  int
	Mark      uint64 // last entry that the newest snapshot covers
	Alone     bool   // this node is the only member in that snapshot
	Synced    uint64 // what the store had durably applied when the snapshot was created
	HasPeers  bool   // the cluster has other members, with or without a vote
	Others    bool   // other nodes have a vote
	CanRefill bool   // the node would start with a damaged end of its log, and get the entries from the leader
	Received  string // directory of a received store that the next start restores, "" = none
}

// Replay reads the log of a stopped node. It calls apply with the commands after an entry, in order, and changes
// nothing.
func Replay(d disk.Disk, dir string, after uint64, apply func([]logentry.Entry) error) error {
	dir = filepath.Join(dir, "wal")
	state, err := (&metaStore{disk: d}).Load(dir)
	if err != nil {
		return err
	}
	for i := range state.Segments {
		info := &state.Segments[i]
		if !info.SealTime.IsZero() && info.MaxIndex <= after {
			continue
		}
		f, err := d.Open(filepath.Join(dir, segment.FileName(*info)))
		if errors.Is(err, os.ErrNotExist) && info.SealTime.IsZero() {
			continue // listed, but not created yet
		}
		if err != nil {
			return err
		}
		if err := errors.Join(replaySegment(f, info, after, apply), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

func replaySegment(f disk.File, info *types.SegmentInfo, after uint64, apply func([]logentry.Entry) error) error {
	scan, err := scanSegment(f)
	if err != nil {
		return err
	}
	for i, at := range scan.offsets {
		index := info.BaseIndex + uint64(i)
		if index <= after || index < info.MinIndex || !info.SealTime.IsZero() && index > info.MaxIndex {
			continue
		}
		var entry raft.Log
		if err := readEntryFrame(f, int64(at), &entry); err != nil {
			return err
		}
		if entry.Type != raft.LogCommand {
			continue
		}
		e, err := logentry.Decode(index, entry.Data)
		if err == nil {
			err = apply([]logentry.Entry{e})
		}
		if err != nil {
			return fmt.Errorf("apply entry %d of the log: %w", index, err)
		}
	}
	return nil
}

// Verify reads every byte of the log and the marks of a stopped node, and changes nothing. It reports damage to fault.
// An error means that the files could not be read.
//
// A torn append or an unfinished snapshot is a normal result of a crash and not reported.
func Verify(d disk.Disk, dir string, report func(what error)) (LogReport, error) {
	var r LogReport
	intact := true
	fault := func(what error) {
		intact = false
		report(what)
	}
	_, node, err := readBoot(d, filepath.Join(dir, bootFile))
	switch {
	case errors.Is(err, os.ErrNotExist):
	case errors.Is(err, ErrDamaged), errors.Is(err, ErrNewer):
		fault(err)
	case err != nil:
		return r, err
	}
	r.Node = node
	if err := r.verifyMarks(d, filepath.Join(dir, "snapshots"), fault); err != nil {
		return r, err
	}
	if err := r.verifyLog(d, filepath.Join(dir, "wal"), fault); err != nil {
		return r, err
	}
	synced, err := readSynced(d, filepath.Join(dir, "wal"))
	switch have := (position{r.Term, max(r.Last, r.Mark)}); {
	case !intact || !have.before(synced): // damage elsewhere hides the end of the log, and maybe the other members
	case r.Others:
		fault(fmt.Errorf("%w (it ends at entry %d and was synced up to entry %d)", ErrEndMissing, have.index, synced.index))
	default:
		fault(endLost(have, synced))
	}
	return r, err
}

func (r *LogReport) verifyMarks(d disk.Disk, dir string, fault func(error)) error {
	names, err := d.List(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		if strings.HasPrefix(name, "tmp-") || strings.HasPrefix(name, "stream-") {
			continue
		}
		file := filepath.Join(dir, name, markFile)
		data, err := disk.ReadFile(d, file, markLimit)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		m, err := parseMark(data)
		if err != nil {
			fault(damaged(file, err))
			continue
		}
		if m.Index > r.Mark {
			r.Mark, r.Synced, r.Term = m.Index, m.StoreApplied, m.Term
			r.Alone, r.HasPeers = len(m.Servers) == 1, len(m.Servers) > 1
			r.Others = othersVote(m.meta().Configuration, r.Node)
			r.Received = ""
			if m.Received {
				r.Synced, r.Received = m.StoreApplied, filepath.Join(dir, name, storeDir)
			}
		}
	}
	return nil
}

func (r *LogReport) verifyLog(d disk.Disk, dir string, fault func(error)) error {
	meta := &metaStore{disk: d, failed: func(error) {}}
	state, err := meta.Load(dir)
	if errors.Is(err, ErrDamaged) || errors.Is(err, ErrNewer) {
		fault(err)
		return nil
	}
	if err != nil {
		return err
	}
	if r.Mark > 0 && !meta.hasTerm() {
		fault(fmt.Errorf("%s: %w", dir, errLogDeleted))
	}
	next := uint64(0)
	for i := range state.Segments {
		info := &state.Segments[i]
		name := filepath.Join(dir, segment.FileName(*info))
		if next != 0 && info.MinIndex != next {
			fault(fmt.Errorf("%w: %s begins with entry %d, not %d", ErrDamaged, name, info.MinIndex, next))
		}
		f, err := d.Open(name)
		tail := info.SealTime.IsZero()
		if errors.Is(err, os.ErrNotExist) {
			if !tail {
				fault(fmt.Errorf("%w: %s is missing", ErrDamaged, name))
			}
			continue
		}
		if err != nil {
			return err
		}
		entries, err := r.verifySegment(f, info, tail)
		if err := f.Close(); err != nil {
			return err
		}
		if err != nil {
			fault(damaged(name, err))
		}
		next = info.BaseIndex + uint64(entries)
		if !tail {
			next = info.MaxIndex + 1
		}
	}
	r.CanRefill = r.Others && meta.content.Stable[string(keyCurrentTerm)] != nil
	return nil
}

// verifySegment checks a segment and returns how many complete entries it has.
func (r *LogReport) verifySegment(f disk.File, info *types.SegmentInfo, tail bool) (entries int, err error) {
	scan, err := scanSegment(f)
	if err != nil {
		return 0, err
	}
	last := info.BaseIndex + uint64(len(scan.offsets)) - 1
	if !tail {
		if info.MaxIndex > last {
			return len(scan.offsets), fmt.Errorf("it ends with entry %d, not %d", last, info.MaxIndex)
		}
		last = info.MaxIndex
		if info.IndexStart != 0 {
			if err := checkSealed(f, info); err != nil {
				return len(scan.offsets), err
			}
		}
	}
	for i, at := range scan.offsets {
		index := info.BaseIndex + uint64(i)
		if index < info.MinIndex || index > last {
			continue // deleted from the beginning or the end of the log
		}
		var entry raft.Log
		if err := readEntryFrame(f, int64(at), &entry); err != nil {
			return len(scan.offsets), fmt.Errorf("entry %d: %w", index, err)
		}
		if entry.Index != index {
			return len(scan.offsets), fmt.Errorf("found entry %d where entry %d was expected", entry.Index, index)
		}
		if r.First == 0 {
			r.First = index
		}
		r.Last, r.Term = index, entry.Term
		if entry.Type == raft.LogConfiguration {
			members := raft.DecodeConfiguration(entry.Data)
			r.Others, r.HasPeers = othersVote(members, r.Node), len(members.Servers) > 1
		}
		if entry.Type != raft.LogCommand {
			continue
		}
		r.Commands++
		if _, err := logentry.Decode(index, entry.Data); err != nil {
			return len(scan.offsets), fmt.Errorf("entry %d: %w", index, err)
		}
	}
	return len(scan.offsets), nil
}

// readEntryFrame reads the entry whose frame begins at an offset.
func readEntryFrame(f disk.File, at int64, entry *raft.Log) error {
	var head [frameHeader]byte
	if _, err := f.ReadAt(head[:], at); err != nil {
		return noEOF(err)
	}
	b, err := io.ReadAll(io.NewSectionReader(f, at+frameHeader, int64(binary.LittleEndian.Uint32(head[4:]))))
	if err != nil {
		return err
	}
	entry.Data, entry.Extensions = nil, nil
	return new(wal.BinaryCodec).Decode(bytes.Clone(b), entry)
}
