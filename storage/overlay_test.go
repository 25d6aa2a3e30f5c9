package storage

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func TestOnlyLargeRangesAreDeletedAsRanges(t *testing.T) {
	for size, want := range map[int]uint64{64: 0, 65: 2} {
		l := newTestLog(t)
		l.raise(since.Newest)
		for i := range size {
			l.as("a", say("trimmed", "ann", fmt.Sprint(i)), say("deleted", "ann", fmt.Sprint(i)))
		}
		read := l.s.db.NewSnapshot() // keeps the tombstones
		l.as("a", say("trimmed", "ann", "same batch"), say("trimmed", "ann", "stays"), sayAs("deleted", "ann", "same batch", "c"),
			&command.Trim{Room: room("trimmed"), Upto: uint64(size) + 1, MaxCount: 1}, &command.RoomDelete{Room: room("deleted"), By: from("ann")})
		if err := l.s.db.Flush(); err != nil {
			t.Fatal(err)
		}
		levels, err := l.s.tables(pebble.WithProperties())
		ranges := uint64(0)
		for _, table := range slices.Concat(levels...) {
			ranges += table.Properties.NumRangeDeletions
		}
		if err != nil || read.Close() != nil || ranges != want {
			t.Errorf("rooms of %d entries: %d range deletions, want %d; %v", size, ranges, want, err)
		}
		for k := range dump(t, l.s) {
			if k[0] == prefixCID || k[0] == prefixCIDBySeq || k[0] == prefixEntry && k != string(entryKey(room("trimmed"), uint64(size)+2)) {
				t.Errorf("rooms of %d entries: %q is left", size, k)
			}
		}
	}
}
