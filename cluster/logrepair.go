package cluster

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/madang-chat/madang/internal/disk"
)

// repairLog prepares a log for raft-wal, before raft-wal opens it. raft-wal v0.4.1 does not handle four states:
//
//	a crash came after the last segment was sealed    raft-wal refuses every append ("segment is sealed"). The segment
//	and before the list of segments said so           is listed as sealed, and an empty one follows it.
//	the append that seals a segment was torn          The same. The bytes after the last complete append are zeroed.
//	an older append is damaged, later ones are whole  raft-wal serves the damaged entries. The node refuses to start.
//	the list has a sealed segment without an index    raft-wal cannot read the segment. The index is written. Only
//	                                                  raft-wal v0.4.0 left this state, when the log's end was deleted.
//
// repairLog also checks the newest segments, because raft-wal ignores checksums when it reads. Older entries are checked when
// they are read (entrysum.go), so that a long log does not delay the start.
//
// A segment has a header of 32 bytes, followed by frames. Each frame has a header of 8 bytes (type, length or CRC) and
// is padded to 8 bytes. Integers are little endian. An append consists of entry frames, an index frame if it seals the
// segment, and a commit frame. The commit frame has the CRC32C of everything since the previous commit. Only the newest
// append can be torn, because every other one was synced before the next began.
const (
	segmentHeader = 32
	segmentMagic  = 0x58eb6b0d // first four bytes; the version is byte 7
	frameHeader   = 8

	checkedAtStart = 1 << 30 // bytes of the newest segments
)

// segmentScan describes a segment up to its last complete append.
type segmentScan struct {
	offsets    []uint32 // of the entry frames
	end        int64    // offset after the last complete append, or 0
	indexStart uint64   // offset of the array in the index frame, if the last append sealed the segment
}

// scanSegment reads a segment from its start.
func scanSegment(f disk.File) (segmentScan, error) {
	size, err := f.Size()
	if err != nil {
		return segmentScan{}, err
	}
	scan, err := scanAppends(f, size)
	if err == nil {
		err = laterAppend(f, max(scan.end, segmentHeader), size)
	}
	return scan, err
}

// scanAppends reads a segment up to the last complete append.
func scanAppends(f disk.File, size int64) (segmentScan, error) {
	r := bufio.NewReaderSize(io.NewSectionReader(f, 0, size), 1<<18)
	var whole, cur segmentScan
	torn := false // a commit did not match
	sum := crc32.New(crcTable)
	at := int64(segmentHeader)
	if b, err := r.Peek(segmentHeader); err == nil && binary.LittleEndian.Uint32(b) == segmentMagic && b[7] > 0 && b[7] < 16 {
		return whole, fmt.Errorf("%w (log segment of version %d)", ErrNewer, b[7])
	}
	if _, err := io.CopyN(sum, r, segmentHeader); err != nil {
		return whole, ignoreEOF(err)
	}
	var head [frameHeader]byte
	for {
		if _, err := io.ReadFull(r, head[:]); err != nil {
			return whole, ignoreEOF(err)
		}
		value := binary.LittleEndian.Uint32(head[4:])
		switch head[0] {
		case segment.FrameEntry, segment.FrameIndex:
			if head[0] == segment.FrameEntry {
				cur.offsets = append(cur.offsets, uint32(at))
			} else {
				cur.indexStart = uint64(at) + frameHeader
			}
			sum.Write(head[:])
			n := (int64(value) + 7) &^ 7
			if _, err := io.CopyN(sum, r, n); err != nil {
				return whole, ignoreEOF(err)
			}
			at += frameHeader + n
		case segment.FrameCommit:
			at += frameHeader
			if torn {
				return whole, fmt.Errorf("%w: an append before byte %d does not match its checksum", ErrDamaged, at)
			}
			if torn = sum.Sum32() != value; !torn {
				cur.end = at
				whole = segmentScan{offsets: slices.Clip(cur.offsets), end: at, indexStart: cur.indexStart}
			}
			sum.Reset()
		default:
			return whole, nil
		}
	}
}

// laterAppend looks for a complete append after the last one that can be read. If there is one, the bytes between them
// are damaged and not a torn append, since only the newest append can be torn.
func laterAppend(f disk.File, from, size int64) error {
	end, err := lastWritten(f, from, size)
	if err != nil || end == from {
		return err
	}
	b, err := io.ReadAll(io.NewSectionReader(f, from, end-from))
	if err != nil {
		return err
	}
	for at := 8; at+frameHeader <= len(b); at += 8 {
		if b[at] == segment.FrameEntry && wholeAppend(b[at:]) {
			return fmt.Errorf("%w: the append before byte %d cannot be read, but a later one is intact", ErrDamaged, from+int64(at))
		}
	}
	return nil
}

// lastWritten returns the offset where the zeros at the end of the file begin, at least from.
func lastWritten(f disk.File, from, size int64) (int64, error) {
	buf, zeros, end := make([]byte, 1<<16), make([]byte, 1<<16), from
	for at := from; at < size; {
		n, err := f.ReadAt(buf[:min(int64(len(buf)), size-at)], at)
		if n == 0 {
			return end, noEOF(err)
		}
		if !bytes.Equal(buf[:n], zeros[:n]) { // much faster than TrimRight, and most of a new segment is zeros
			k := len(bytes.TrimRight(buf[:n], "\x00"))
			end = min(at+(int64(k)+7)&^7, size)
		}
		at += int64(n)
	}
	return end, nil
}

// wholeAppend reports whether b begins with a complete append. It does not recognize the first append of a segment,
// whose checksum includes the header.
func wholeAppend(b []byte) bool {
	for at := int64(0); at+frameHeader <= int64(len(b)); {
		value := binary.LittleEndian.Uint32(b[at+4:])
		switch b[at] {
		case segment.FrameEntry, segment.FrameIndex:
			at += frameHeader + (int64(value)+7)&^7
		case segment.FrameCommit:
			return at > 0 && crc32.Checksum(b[:at], crcTable) == value
		default:
			return false
		}
	}
	return false
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil
	}
	return err
}

// repairLog repairs the log in dir, so that raft-wal can open it and append to it.
func repairLog(d disk.Disk, dir string, meta *metaStore, segmentBytes int, now time.Time) error {
	state, err := meta.Load(dir)
	if err != nil {
		return err
	}
	changed := false
	for i := range state.Segments {
		info := &state.Segments[i]
		tail := info.SealTime.IsZero()
		fresh := info.IndexStart == 0
		name := filepath.Join(dir, segment.FileName(*info))
		f, err := d.OpenReadWrite(name)
		if errors.Is(err, os.ErrNotExist) && tail {
			continue // listed, but not created yet: raft-wal creates it
		}
		if errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("%w: %s is missing", ErrDamaged, name)
		}
		if err != nil {
			return err
		}
		switch {
		case tail:
			err = repairTail(f, info, now)
		case fresh:
			err = repairIndex(f, info)
		case int64(len(state.Segments)-i)*int64(segmentBytes) <= checkedAtStart:
			err = checkSealed(f, info)
		}
		if err := errors.Join(err, f.Close()); err != nil {
			return fmt.Errorf("log segment %s: %w", name, err)
		}
		changed = changed || fresh && info.IndexStart != 0
	}
	if !changed {
		return d.SyncDir(dir) // A killed process may not have synced the name of a segment, or of its last vote.
	}
	if last := state.Segments[len(state.Segments)-1]; !last.SealTime.IsZero() {
		next := types.SegmentInfo{
			ID: state.NextSegmentID, BaseIndex: last.MaxIndex + 1, MinIndex: last.MaxIndex + 1,
			Codec: last.Codec, CreateTime: now, SizeLimit: uint32(segmentBytes),
		}
		state.NextSegmentID++
		state.Segments = append(state.Segments, next)
	}
	return meta.CommitState(state)
}

// repairTail marks the last segment as sealed if its data say so. Otherwise it removes what a torn append left behind.
// It syncs the segment: a killed process can leave an append in the page cache, and raft would confirm that append.
func repairTail(f disk.File, info *types.SegmentInfo, now time.Time) error {
	scan, err := scanSegment(f)
	if err != nil {
		return err
	}
	if scan.indexStart != 0 {
		info.SealTime = now
		info.IndexStart = scan.indexStart
		info.MaxIndex = info.BaseIndex + uint64(len(scan.offsets)) - 1
		return f.Sync()
	}
	return zeroFrom(f, scan.end)
}

// zeroFrom overwrites everything from offset at on with zeros, and syncs the file.
func zeroFrom(f disk.File, at int64) error {
	size, err := f.Size()
	if err != nil {
		return err
	}
	buf := make([]byte, 1<<16)
	for at < size {
		n, err := f.ReadAt(buf[:min(int64(len(buf)), size-at)], at)
		if n == 0 {
			return noEOF(err)
		}
		if bytes.Count(buf[:n], []byte{0}) < n {
			clear(buf[:n])
			if _, err := f.WriteAt(buf[:n], at); err != nil {
				return err
			}
		}
		at += int64(n)
	}
	return f.Sync()
}

// checkSealed checks a sealed segment.
func checkSealed(f disk.File, info *types.SegmentInfo) error {
	scan, err := scanSegment(f)
	if err != nil {
		return err
	}
	if err := endsWith(scan, info); err != nil {
		return err
	}
	// Compare the index separately: repairIndex writes one without a checksum.
	index := make([]byte, 4*(info.MaxIndex-info.BaseIndex+1))
	if _, err := f.ReadAt(index, int64(info.IndexStart)); err != nil {
		return fmt.Errorf("%w: its index: %w", ErrDamaged, err)
	}
	for i := range len(index) / 4 {
		if binary.LittleEndian.Uint32(index[4*i:]) != scan.offsets[i] {
			return fmt.Errorf("%w: its index does not lead to entry %d", ErrDamaged, info.BaseIndex+uint64(i))
		}
	}
	return nil
}

// endsWith returns an error if the segment lacks entries that the list of segments says it has.
func endsWith(scan segmentScan, info *types.SegmentInfo) error {
	if info.MaxIndex < info.BaseIndex || info.MaxIndex-info.BaseIndex >= uint64(len(scan.offsets)) {
		return fmt.Errorf("%w: it ends before entry %d", ErrDamaged, info.MaxIndex)
	}
	return nil
}

// repairIndex writes the index of a segment that was sealed without one, after its last append.
func repairIndex(f disk.File, info *types.SegmentInfo) error {
	scan, err := scanSegment(f)
	if err != nil {
		return err
	}
	if err := endsWith(scan, info); err != nil {
		return err
	}
	if scan.indexStart == 0 {
		frame := []byte{segment.FrameIndex, 0, 0, 0}
		frame = binary.LittleEndian.AppendUint32(frame, uint32(4*len(scan.offsets)))
		for _, o := range scan.offsets {
			frame = binary.LittleEndian.AppendUint32(frame, o)
		}
		if _, err := f.WriteAt(frame, scan.end); err != nil {
			return err
		}
		if err := f.Sync(); err != nil {
			return err
		}
		scan.indexStart = uint64(scan.end) + frameHeader
	}
	info.IndexStart = scan.indexStart
	return nil
}
