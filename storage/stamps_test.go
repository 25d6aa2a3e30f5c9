package storage

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// rowParts returns, for each membership, all stored data from which its row is made.
func rowParts(t *rapid.T, s *Store) map[ListChange]string {
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var all []ListChange
	check(s.scan([]byte{prefixMark}, nil, func(k, _ []byte) (bool, error) {
		n := splitKey(k, 2)
		all = append(all, ListChange{RoomKey{NS: n[0], Room: n[2]}, n[1]})
		return true, nil
	}))
	rows := map[ListChange]string{}
	for _, x := range all {
		r, err := s.Room(x.Room)
		if check(err); r == nil {
			continue
		}
		member, err := s.Member(x.Room, x.User)
		check(err)
		mark, unread, err := s.Unread(x.Room, x.User)
		check(err)
		last, edit, err := s.LastMessage(x.Room)
		check(err)
		row := fmt.Sprint(r.Kind, r.Name, r.Attributes, r.Members, r.Notify, r.Head.Seq, r.Head.N, member, member.Muted > s.Now(),
			mark.Read, unread, mark.Mentions(r, s.Now()), mark.Choices().At(r, s.Now()))
		for _, e := range []*Entry{last, edit} {
			if e != nil {
				row += string(e.JSON)
			}
		}
		peer, err := s.User(x.Room.NS, r.PeerOf(x.User))
		if check(err); peer != nil {
			row += peer.Name + peer.Picture() + string(valueOf(peer.Attributes, AttributeAvatar))
		}
		rows[x] = row
	}
	return rows
}

// TestEachChangeOfARowHasAStamp applies random logs. Watchers must learn of each stamp, or a sync token would pass it.
func TestEachChangeOfARowHasAStamp(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		logs := []func(*rapid.T) []logentry.Entry{drawLog, drawLifeLog, drawThreadLog, drawInvitationLog}
		entries := logs[rapid.IntRange(0, len(logs)-1).Draw(t, "kind of log")](t)
		s := openOn(t, vfs.NewMem())
		defer func() { _ = s.Close() }()
		if err := s.changeOffline(func(t *tx) { t.raiseLevel(&command.RaiseLevel{Level: since.Newest}) }); err != nil {
			t.Fatal(err)
		}
		watch := s.Watch()
		defer watch.Close()
		var before map[ListChange]string
		for i := range entries {
			since := s.Revision()
			if _, err := s.Apply(entries[i : i+1]); err != nil {
				t.Fatal(err)
			}
			after, ch := rowParts(t, s), watch.Take()
			isReported := func(x ListChange) bool { return ch.Rooms[x.Room].Stamped || slices.Contains(ch.Stamped, x) }
			for x, row := range after {
				r, _ := s.Room(x.Room)
				mark, _ := s.Mark(x.Room, x.User)
				if hasChanged, err := s.HasRowChanged(r, x.User, &mark, since); err != nil || !hasChanged && row != before[x] {
					t.Fatalf("entry %d changed %v without a stamp (%v):\n%s\n%s", i, x, err, before[x], row)
				}
				if max(r.Head.Stamp, mark.stamp) > since.Index && !isReported(x) {
					t.Fatalf("entry %d stamped %v without a report", i, x)
				}
			}
			for x := range before {
				if after[x] == "" && !isReported(x) && !ch.Placed {
					t.Fatalf("entry %d removed %v without a report", i, x)
				}
			}
			before = after
		}
	})
}

// The revision is from before a correction, which has put the log time back by ten seconds.
func TestSettingThatIsInForceAgainChangesItsRow(t *testing.T) {
	s := openOn(t, vfs.NewMem())
	defer func() { _ = s.Close() }()
	newLog(t, s).done(say("r", "ann", "x"))
	now := s.Now()
	since := Revision{Time: now + 10_000}
	for end, want := range map[int64]bool{0: false, now: false, now + 5_000: true, now + 15_000: true} {
		if got := s.endsAfter(end, since); got != want {
			t.Errorf("a setting until %d gives %v at %d, want %v", end, got, now, want)
		}
	}
}
