package storage

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

// The outbox items of a deletion have the same order for any batches, although Apply reads stored records and those of
// the same batch differently.
func TestForgetPeopleIsDeterministic(t *testing.T) {
	const others = 12
	maker := newLog(t, nil)
	var entries []logentry.Entry
	add := func(c command.Command) { entries = append(entries, maker.entry(maker.group("a", c))) }
	for i := range others {
		other := fmt.Sprint("u", i)
		add(&command.Contact{NS: "chat", User: "ann", Other: other, On: true})
		add(&command.Contact{NS: "chat", User: other, Other: "ann", On: true})
		if i%3 == 0 {
			add(&command.Block{NS: "chat", User: "ann", Other: other, On: true})
		}
	}
	for id := range uint64(others) { // some FollowUps are applied before the deletion, some are not
		add(&command.FollowUp{ID: id + 1})
	}
	add(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Erase})
	want := map[string][]byte(nil)
	for batch := 1; batch <= len(entries); batch += 5 {
		s := openOn(t, vfs.NewMem())
		for next := 0; next < len(entries); next += batch {
			if _, err := s.Apply(entries[next:min(next+batch, len(entries))]); err != nil {
				t.Fatal(err)
			}
		}
		got := dump(t, s)
		if want == nil {
			want = got
		}
		diffDumps(t, want, got)
		checkStore(t, s)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
