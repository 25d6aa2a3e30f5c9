package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/hashicorp/raft"
)

// raft-wal checks no checksum when it reads. A leader whose disk changes an entry after the start would send it to every
// node that lags. So each entry has a checksum of its own on the disk, in raft's field Extensions. Raft never sees it,
// and releases that do not know it ignore the field.

// summedEntries holds copies of the entries of one append, with their checksums. It reuses its memory.
type summedEntries struct {
	copies   []raft.Log
	pointers []*raft.Log
	sums     []byte
}

// fill returns the entries with checksums. They are valid until release.
func (s *summedEntries) fill(logs []*raft.Log) []*raft.Log {
	for _, l := range logs {
		s.sums = binary.BigEndian.AppendUint32(s.sums, entrySum(l))
		s.copies = append(s.copies, *l)
	}
	for i := range s.copies {
		s.copies[i].Extensions = s.sums[i*crc32.Size:][:crc32.Size]
		s.pointers = append(s.pointers, &s.copies[i])
	}
	return s.pointers
}

// release drops the references to the data of the entries.
func (s *summedEntries) release() {
	clear(s.copies)
	s.copies, s.pointers, s.sums = s.copies[:0], s.pointers[:0], s.sums[:0]
}

// entrySum returns the CRC32C of the data. Term and type are its initial value.
func entrySum(l *raft.Log) uint32 {
	return crc32.Update(uint32(l.Term)^uint32(l.Term>>32)^uint32(l.Type)<<24, crcTable, l.Data)
}

// checkEntry checks an entry that was read at index, and removes its checksum. Entries of older releases have none.
func checkEntry(index uint64, l *raft.Log) error {
	sum := l.Extensions
	l.Extensions = nil
	switch {
	case l.Index != index:
		return fmt.Errorf("entry %d is in its place", l.Index)
	case len(sum) > 0 && (len(sum) != crc32.Size || binary.BigEndian.Uint32(sum) != entrySum(l)):
		return errors.New("checksum does not match")
	}
	return nil
}
