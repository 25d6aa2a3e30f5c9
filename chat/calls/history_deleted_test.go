package calls

import (
	"fmt"
	"slices"
	"testing"

	"github.com/madang-chat/madang/storage"
)

func TestRunOfDeletedMessagesIsReadOnce(t *testing.T) {
	r := threadRig(t)
	var seq int
	var kept string
	post := func() {
		r.post("alice", "pub", "kept")
		seq++
		kept += fmt.Sprint(" ", seq+1)
	}
	raid := func() {
		for range 2 * minDeletedRun {
			r.post("bob", "pub", "spam")
			r.must("bob", "mod.delete", fmt.Sprintf(`{"room":"pub","seq":%d}`, seq+2))
			seq += 2
		}
	}
	read := 0
	r.readEntries = func(v storage.View, from, to uint64, limit, maxBytes int) ([]*storage.Entry, error) {
		es, err := v.Page(from, to, limit, maxBytes)
		read += len(es)
		return es, err
	}
	for _, step := range slices.Repeat([]func(){raid, raid, post}, 2) {
		step()
		r.expectPage("alice", "history", `,"skip_deleted":true`, "1"+kept)
		read = 0
		r.expectPage("alice", "history", `,"skip_deleted":true`, "1"+kept)
		if read > 3*backwardChunk {
			t.Errorf("the second page has read %d of %d entries", read, seq)
		}
	}
}
