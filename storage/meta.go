package storage

import (
	"encoding/binary"
	"fmt"

	"github.com/madang-chat/madang/storage/since"
)

// meta is the record that each batch updates, with the position in the log and all counters.
type meta struct {
	Applied uint64 // Raft index
	Time    int64  // log time of that entry, ms
	Pos     uint64 // last position assigned to an entry
	Outbox  uint64 // number of the last outbox item
	Epoch   uint64 // last epoch assigned to a session

	FollowedUp uint64 // last outbox item whose FollowUp was applied

	Sum uint64 // checksum of all entries since level 2 (compare.go)
	Era int64  // see Revision

	Floor uint64 // new entries and logouts have higher numbers; 0 until a restore at level 5 (era.go)
}

// Versions of the meta record. Levels above 1 use the second version, which has Sum. Builds that know no levels refuse
// it. The third also has Era, and the fourth Floor.
const (
	metaVersion       = 1
	metaVersionLevels = 2
	metaVersionEra    = 3
	metaVersionFloor  = 4
)

func (m meta) encode(level int) []byte {
	version := byte(metaVersion)
	if level > since.First {
		version = metaVersionLevels
	}
	if m.Era != 0 {
		version = metaVersionEra
	}
	if m.Floor != 0 {
		version = metaVersionFloor
	}
	b := append(make([]byte, 0, 64), version)
	for _, v := range [...]uint64{m.Applied, uint64(m.Time), m.Pos, m.Outbox, m.Epoch, m.FollowedUp} {
		b = binary.AppendUvarint(b, v)
	}
	if version >= metaVersionLevels {
		b = binary.BigEndian.AppendUint64(b, m.Sum)
	}
	if version >= metaVersionEra {
		b = binary.AppendUvarint(b, uint64(m.Era))
	}
	if version >= metaVersionFloor {
		b = binary.AppendUvarint(b, m.Floor)
	}
	return b
}

func decodeMeta(b []byte) (meta, error) {
	if len(b) == 0 {
		return meta{}, fmt.Errorf("%w: empty meta record", ErrEntry)
	}
	if b[0] > metaVersionFloor {
		return meta{}, fmt.Errorf("%w (format %d, this build reads up to %d)", ErrFormat, b[0], metaVersionFloor)
	}
	r := readRecord(b, max(b[0], metaVersion))
	m := meta{
		Applied: r.Uvarint(), Time: int64(r.Uvarint()), Pos: r.Uvarint(), Outbox: r.Uvarint(), Epoch: r.Uvarint(),
		FollowedUp: r.Uvarint(),
	}
	if b[0] >= metaVersionLevels {
		if sum := r.Fixed(8); !r.Bad {
			m.Sum = binary.BigEndian.Uint64(sum)
		}
		if b[0] == metaVersionEra {
			m.Era = int64(r.Uvarint())
			r.Bad = r.Bad || m.Era == 0
		}
		if b[0] == metaVersionFloor {
			m.Era, m.Floor = int64(r.Uvarint()), r.Uvarint()
			r.Bad = r.Bad || m.Floor == 0
		}
	}
	if !r.End() || m.FollowedUp > m.Outbox {
		return meta{}, fmt.Errorf("%w: meta record", r.Fault(ErrEntry))
	}
	return m, nil
}
