package cluster

import (
	"reflect"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk/vfsdisk"
)

// compactedNode has a snapshot up to entry 10 of term 1, and a log from first to entry 12.
func compactedNode(t testing.TB, first uint64) *Node {
	t.Helper()
	n := nodeOn(t, vfsdisk.New(vfs.NewMem()))
	n.snaps = &snapshotStore{marks: []mark{{Index: 10, Term: 1}}}
	for i := first; i <= 12; i++ {
		if err := n.logs.StoreLog(testEntry(i)); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

func TestSkipCompacted(t *testing.T) {
	const unchanged = -1
	for _, tc := range []struct {
		name        string
		first       uint64
		prev        position
		term, count uint64
		kept        int
	}{
		{"it begins at the snapshot's last entry", 11, position{1, 10}, 2, 2, 2},
		{"it begins within the snapshot", 11, position{1, 7}, 1, 5, 2},
		{"it begins with the first entry", 11, position{}, 1, 11, 1},
		{"the snapshot covers it all", 11, position{1, 3}, 1, 4, 0},
		{"the log is empty", 13, position{1, 7}, 1, 5, 2},
		{"the log has its previous entry", 7, position{1, 7}, 1, 5, unchanged},
		{"the log is whole", 1, position{}, 1, 5, unchanged},
		{"it begins after the snapshot", 13, position{1, 11}, 1, 1, unchanged},
		{"its previous entry contradicts the snapshot", 11, position{2, 10}, 2, 1, unchanged},
		{"an entry contradicts the snapshot", 11, position{1, 8}, 2, 3, unchanged},
	} {
		got, want := appendAfter(tc.prev, tc.term, tc.count), appendAfter(tc.prev, tc.term, tc.count)
		if tc.kept != unchanged {
			want.PrevLogEntry, want.PrevLogTerm, want.Entries = 0, 0, want.Entries[len(want.Entries)-tc.kept:]
		}
		compactedNode(t, tc.first).skipCompacted(got)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", tc.name, got, want)
		}
	}
}

func BenchmarkSkipCompacted(b *testing.B) {
	n := compactedNode(b, 11)
	call := &raft.AppendEntriesRequest{Term: 1, PrevLogTerm: 1, PrevLogEntry: 12, Entries: []*raft.Log{testEntry(13)}}
	for b.Loop() {
		n.skipCompacted(call)
	}
}
