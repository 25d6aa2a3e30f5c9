package storage

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/madang-chat/madang/storage/kv"
)

// A deleted or overwritten value is gone when the newer record has reached the last level. So a purge needs only the upper
// tables that have such newer records. Each table says so in a property. The tables are thus the list of what is left to
// purge, also after a crash, a snapshot or a restore.

const supersedesProperty = "madang.supersedes"

// supersedesCollector computes that property. Any record may supersede another, except a plain write of a row with
// onlyGrows. A write after a deletion of its key is not plain: Pebble gives it another kind.
type supersedesCollector struct{ supersedes bool }

func (c *supersedesCollector) AddPointKey(k sstable.InternalKey, _ []byte) error {
	if !c.supersedes {
		r := kindOf(k.UserKey)
		c.supersedes = k.Kind() != pebble.InternalKeyKindSet || r == nil || !r.onlyGrows
	}
	return nil
}

func (c *supersedesCollector) FinishTable(buf []byte) ([]byte, error) {
	return append(buf, byte(countIf(c.supersedes))), nil
}

func (*supersedesCollector) Name() string                                { return supersedesProperty }
func (*supersedesCollector) AddRangeKeys(sstable.Span) error             { return nil }
func (*supersedesCollector) FinishDataBlock(buf []byte) ([]byte, error)  { return buf, nil }
func (*supersedesCollector) AddPrevDataBlockToIndexBlock()               {}
func (*supersedesCollector) FinishIndexBlock(buf []byte) ([]byte, error) { return buf, nil }
func (*supersedesCollector) SupportsSuffixReplacement() bool             { return false }

func (*supersedesCollector) AddCollectedWithSuffixReplacement(_, _, _ []byte) error {
	return errors.ErrUnsupported
}

// supersedes reports whether a table may delete or overwrite personal data in older tables. It returns true for a table
// that a compaction has replaced meanwhile.
func (s *Store) supersedes(table *pebble.SSTableInfo) (bool, error) {
	k := table.Smallest.UserKey
	levels, err := s.tables(pebble.WithProperties(), pebble.WithKeyRangeFilter(k, append(slices.Clip(k), 0)))
	for _, t := range slices.Concat(levels...) {
		if t.FileNum == table.FileNum {
			property := t.Properties.UserProperties[supersedesProperty] // Pebble puts the collector's number first
			return t.Properties.NumDeletions > 0 || len(property) != 2 || property[1] != 0, nil
		}
	}
	return true, err
}

// spanOfKey gives each kind of key its own tables. Otherwise a purge of a few deletions would also compact the new messages,
// which overlap all older tables.
//
// zstd makes an uncached read several times slower. So it is used only for kinds that Apply does not read for a new message.
func spanOfKey(first []byte) (policy pebble.SpanPolicy, end []byte, err error) {
	kind := first[:min(len(first), 1)]
	policy.PreferFastCompression = !bytes.Contains([]byte{prefixEntry, prefixCIDBySeq, prefixSearch, prefixNamingRoom, prefixNamingSection}, kind)
	return policy, kv.End(kind), nil
}
