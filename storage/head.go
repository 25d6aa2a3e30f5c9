package storage

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sort"
)

// Head is the newest state of a room's log.
type Head struct {
	Seq   uint64
	N     uint64
	TS    int64
	First uint64 // oldest stored entry; Seq+1 while the room has no entries
	Pos   uint64 // position of the newest entry
	Total uint64 // bytes of all entries since the room began
	Gone  uint64 // bytes of the trimmed entries

	GonePos uint64 // position of the newest trimmed entry; a session below it has missed entries

	// Since level 2:
	Said    uint64 // position of the newest message, deleted ones included, or at which the room was created; 0 = unknown
	SaidTS  int64  // its time
	GoneN   uint64 // number of messages up to the newest trimmed entry
	Removed uint64 // newest message that was removed or can expire, by its N (unread_removed.go)

	OldestTS int64  // no stored entry is older; 0 before level 4
	Stamp    uint64 // see stamps.go

	Holes []Hole // ascending, between First and Seq; made by new eras (era.go) and imports
}

// Hole is a range of numbers without entries in a room's log. Both ends are included.
type Hole struct{ From, To uint64 }

// Kept returns the number of stored entries of the room.
func (h *Head) Kept() uint64 { return h.Index(h.Seq + 1) }

// Index returns how many stored entries come before seq.
func (h *Head) Index(seq uint64) uint64 {
	seq = min(seq, h.Seq+1)
	if seq <= h.First {
		return 0
	}
	n := seq - h.First
	for _, hole := range h.Holes {
		if hole.From >= seq {
			break
		}
		n -= min(hole.To+1, seq) - hole.From
	}
	return n
}

// At returns the seq of the stored entry with index i, or Seq+1 if fewer entries are stored.
func (h *Head) At(i uint64) uint64 {
	seq := h.First + i
	for _, hole := range h.Holes {
		if seq >= hole.From {
			seq += hole.To - hole.From + 1
		}
	}
	return min(seq, h.Seq+1)
}

// StartOfNewest returns the lowest of the newest n assigned numbers, whether their entries are still stored or not. Holes below
// First are no longer known and therefore count as assigned.
func (h *Head) StartOfNewest(n uint64) uint64 {
	above := h.Seq + 1
	for _, hole := range slices.Backward(h.Holes) {
		if run := above - 1 - hole.To; n > run {
			n -= run
			above = hole.From
			continue
		}
		break
	}
	return above - min(n, above-1)
}

// Run returns the first and the last seq of at most n stored entries, without a hole between them, that end at or
// before to. from is above last if no entry is stored there.
func (h *Head) Run(to, n uint64) (from, last uint64) {
	from, last = h.First, min(to, h.Seq)
	for _, hole := range slices.Backward(h.Holes) {
		if hole.To < last {
			from = hole.To + 1
			break
		}
		last = min(last, hole.From-1)
	}
	if last >= from && last-from >= n {
		from = last - n + 1
	}
	return from, last
}

// HoleAfter reports whether there is a hole that ends at or after seq.
func (h *Head) HoleAfter(seq uint64) bool {
	i := sort.Search(len(h.Holes), func(i int) bool { return h.Holes[i].To >= seq })
	return i < len(h.Holes)
}

// trimTo makes seq the oldest stored entry, or the first entry after a hole if seq is in one.
func (h *Head) trimTo(seq uint64) {
	h.First = seq
	for len(h.Holes) > 0 && h.Holes[0].From <= h.First {
		h.First, h.Holes = max(h.First, h.Holes[0].To+1), h.Holes[1:]
	}
}

// Versions of the stored head. A head with holes is rare. Version 3 has the fields of level 2, and may have holes.
// Version 4 also has OldestTS, and version 5 Stamp.
const (
	headVersion       = 1
	headVersionHoles  = 2
	headVersionUnread = 3
	headVersionOldest = 4
	headVersionStamp  = 5
)

// appendTo appends the stored head: version, then uvarints in the order of the fields. Every batch that touches the
// room writes it.
func (h Head) appendTo(b []byte) []byte {
	version := byte(headVersion)
	if len(h.Holes) > 0 {
		version = headVersionHoles
	}
	more := [...]uint64{h.Said, uint64(h.SaidTS), h.GoneN, h.Removed}
	if more != [len(more)]uint64{} {
		version = headVersionUnread
	}
	if h.OldestTS != 0 {
		version = headVersionOldest
	}
	if h.Stamp != 0 {
		version = headVersionStamp
	}
	b = append(b, version)
	for _, v := range [...]uint64{h.Seq, h.N, uint64(h.TS), h.First, h.Pos, h.Total, h.Gone, h.GonePos} {
		b = binary.AppendUvarint(b, v)
	}
	if version >= headVersionUnread {
		for _, v := range more {
			b = binary.AppendUvarint(b, v)
		}
	}
	if version >= headVersionOldest {
		b = binary.AppendUvarint(b, uint64(h.OldestTS))
	}
	if version >= headVersionStamp {
		b = binary.AppendUvarint(b, h.Stamp)
	}
	for _, hole := range h.Holes {
		b = binary.AppendUvarint(binary.AppendUvarint(b, hole.From), hole.To)
	}
	return b
}

func decodeHead(b []byte) (Head, error) {
	version := byte(headVersion)
	if len(b) > 0 && b[0] >= headVersionHoles && b[0] <= headVersionStamp {
		version = b[0]
	}
	r := readRecord(b, version)
	h := Head{
		Seq: r.Uvarint(), N: r.Uvarint(), TS: int64(r.Uvarint()), First: r.Uvarint(), Pos: r.Uvarint(),
		Total: r.Uvarint(), Gone: r.Uvarint(), GonePos: r.Uvarint(),
	}
	if version >= headVersionUnread {
		h.Said, h.SaidTS, h.GoneN, h.Removed = r.Uvarint(), int64(r.Uvarint()), r.Uvarint(), r.Uvarint()
	}
	if version >= headVersionOldest {
		h.OldestTS = int64(r.Uvarint())
	}
	if version >= headVersionStamp {
		h.Stamp = r.Uvarint()
	}
	at := h.First
	for version != headVersion && !r.Bad && len(r.Rest) > 0 {
		hole := Hole{From: r.Uvarint(), To: r.Uvarint()}
		r.Bad = r.Bad || hole.From <= at || hole.To < hole.From || hole.To >= h.Seq
		at = hole.To + 1
		h.Holes = append(h.Holes, hole)
	}
	if !r.End() || h.First == 0 || h.First-1 > h.Seq || h.Gone > h.Total || h.GonePos > h.Pos || h.GoneN > h.N || h.Removed > h.N {
		return Head{}, fmt.Errorf("%w: head", r.Fault(ErrEntry))
	}
	return h, nil
}
