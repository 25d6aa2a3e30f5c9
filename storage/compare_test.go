package storage

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

// compareAll proposes comparisons until they have covered the whole store, and returns the results.
func (l *testLog) compareAll(part int64) (all []Comparison) {
	l.t.Helper()
	for first := true; first || len(l.s.compared.next) > 0; first = false {
		b, err := l.s.Compare()
		if err != nil {
			l.t.Fatalf("%v", err)
		}
		c, err := command.Decode(b)
		if err != nil {
			l.t.Fatalf("%v", err)
		}
		c.(*command.Compare).Bytes = part
		if r := l.do(c); r.Outcome != command.Done {
			l.t.Fatalf("%v (%s)", r.Outcome, r.Detail)
		}
		<-l.s.Compared()
		done := l.s.Comparisons()
		last := done[len(done)-1]
		if last.ID != l.index || !last.Complete {
			l.t.Fatalf("comparison %+v of entry %d", last, l.index)
		}
		all = append(all, last)
	}
	return all
}

func TestNodeThatMissedAnEntryStillCompares(t *testing.T) {
	entry := func(number uint64, c command.Command) logentry.Entry {
		group := logentry.Group{Node: "leader", Boot: 1, First: number, Commands: [][]byte{command.Encode(c)}}
		return logentry.Entry{Index: 100 + number, Groups: []logentry.Group{group}}
	}
	entries := []logentry.Entry{entry(1, say("r", "ann", "hello")), entry(2, &command.Compare{Bytes: comparePart})}
	var sums []uint64
	for missed := range 2 {
		l := newTestLog(t)
		l.raise(2)
		if _, err := l.s.Apply(entries[missed:]); err != nil {
			t.Fatal(err)
		}
		l.s.compared.wg.Wait()
		found := l.s.Comparisons()
		if len(found) != 1 {
			t.Fatalf("a node that has missed %d entries has the comparisons %v", missed, found)
		}
		sums = append(sums, found[0].Sum)
	}
	if sums[0] == sums[1] {
		t.Error("the two nodes have the same checksum")
	}
}

// Equal data gives equal sums. Where one key differs, only the sum of that part of the store differs.
func TestComparisonsFindADifference(t *testing.T) {
	differ := func(t *testing.T, change func(l *testLog)) (parts, different int) {
		t.Helper()
		var found [2][]Comparison
		for i := range found {
			l := newTestLog(t)
			l.raise(2)
			for range 30 {
				l.done(say("r", "ann", "some words that fill the room"))
			}
			if i == 1 {
				change(l)
			}
			found[i] = l.compareAll(1000)
		}
		if len(found[0]) != len(found[1]) {
			t.Fatalf("%d parts, and %d", len(found[0]), len(found[1]))
		}
		for i := range found[0] {
			different += int(countIf(found[0][i] != found[1][i]))
		}
		return len(found[0]), different
	}
	if parts, n := differ(t, func(*testLog) {}); n != 0 || parts < 5 {
		t.Errorf("%d of %d parts of equal data differ", n, parts)
	}
	set := func(k, v []byte) func(l *testLog) {
		return func(l *testLog) {
			if err := l.s.db.Set(k, v, pebble.NoSync); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, n := differ(t, set(memberKey(room("r"), "bob"), encodeRecord(command.Member{Role: command.RoleMember}))); n != 1 {
		t.Errorf("%d parts differ, of which one has another key", n)
	}
	for _, own := range uncompared {
		if _, n := differ(t, set([]byte{own, 'x'}, []byte{1})); n != 0 {
			t.Errorf("%d parts differ for a key %q of the node's own", n, own)
		}
	}
}

// The next comparison finds a difference between entries, whichever part of the store it reads.
func TestComparisonsCoverNewEntries(t *testing.T) {
	var sums [2]Comparison
	for i, text := range []string{"yes", "no!"} {
		l := newTestLog(t)
		l.raise(2)
		l.done(say("r", "ann", text))
		l.done(&command.Compare{From: []byte("z"), Bytes: 1})
		<-l.s.Compared()
		sums[i] = l.s.Comparisons()[0]
	}
	if sums[0].Sum == sums[1].Sum {
		t.Fatalf("%+v for two texts", sums)
	}
}

func TestComparisonsNeedLevel2(t *testing.T) {
	l := newTestLog(t)
	if r := l.do(&command.Compare{Bytes: 1}); r.Outcome != command.Conflict || len(l.s.Comparisons()) != 0 {
		t.Fatalf("%+v, %v", r, l.s.Comparisons())
	}
}

// After a restart the checksum of the entries continues, and the next comparison begins where the last one began.
func TestComparisonsContinueAfterRestart(t *testing.T) {
	fs := vfs.NewMem()
	s := openOn(t, fs)
	l := newLog(t, s)
	l.raise(2)
	l.done(say("r", "ann", "x"))
	l.done(&command.Compare{From: []byte("H"), Bytes: 1})
	<-s.Compared()
	sum := s.current().Sum
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openOn(t, fs)
	defer func() { _ = s.Close() }()
	if got := s.current().Sum; got != sum || sum == 0 {
		t.Fatalf("sum %x, before the restart %x", got, sum)
	}
	b, err := s.Compare()
	if err != nil {
		t.Fatal(err)
	}
	if c, err := command.Decode(b); err != nil || string(c.(*command.Compare).From) != "H" {
		t.Fatalf("%+v, %v", c, err)
	}
}

// Closing the store stops a long comparison and its snapshot, which Pebble would report as a leak.
func TestCloseEndsAComparison(t *testing.T) {
	s := openOn(t, vfs.NewMem())
	l := newLog(t, s)
	l.raise(2)
	for range 50 {
		l.done(say("r", "ann", "x"))
	}
	if _, err := s.Apply([]logentry.Entry{l.entry(l.group("a", &command.Compare{Bytes: 1 << 40}))}); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if c := s.Comparisons(); len(c) != 1 {
		t.Fatalf("%+v", c)
	}
}

func TestComparisonRestsAndStopsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slices = 10
		s := openOn(t, vfs.NewMem())
		l := newLog(t, s)
		l.raise(2)
		for range slices {
			l.done(say("r", "ann", strings.Repeat("x", comparePart/compareSlices)))
		}
		began := time.Now()
		l.compareAll(comparePart)
		if got, want := time.Since(began), slices*compareRest; got != want {
			t.Errorf("the comparison has rested for %v, want %v", got, want)
		}

		l.done(&command.Compare{Bytes: comparePart})
		synctest.Wait()
		began = time.Now()
		if err := s.Close(); err != nil || time.Since(began) > 0 {
			t.Errorf("Close took %v: %v", time.Since(began), err)
		}
		if all := s.Comparisons(); len(all) != 2 || all[1].Complete {
			t.Errorf("the stopped comparison must be incomplete: %+v", all)
		}
	})
}
