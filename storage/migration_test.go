package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

// fill appends n messages with cids to a room.
func (l *testLog) fill(name string, n int) {
	var all []command.Command
	for i := range n {
		all = append(all, sayAs(name, "filler", "text", fmt.Sprint(l.index, "-", i)))
	}
	l.as("a", all...)
}

// migrate raises the level to 4, and does the leader's part.
func (l *testLog) migrate() {
	for l.raise(4); l.s.IsMigrating(); {
		l.done(&command.Migrate{})
	}
}

// A migration of records that level 4 has written must find nothing to change.
func TestApplyLeavesNothingToMigrate(t *testing.T) {
	check := func(l *testLog) {
		before := dump(l.t, l.s)
		l.s.indexedNames = nil
		noError(0, l.s.db.Set([]byte(keyMigration), []byte{recordVersion}, nil))
		l.done(&command.Migrate{})
		l.migrate()
		for k, v := range dump(l.t, l.s) {
			if row := kindOf([]byte(k)); (row.owner == ofRoom || row.owner == ofUser) && string(before[k]) != string(v) {
				l.t.Fatalf("the migration changes %q from %q to %q", k, before[k], v)
			}
		}
	}
	check(sample(t, vfs.NewMem()))
	rapid.Check(t, func(t *rapid.T) {
		l := newLog(t, openOn(t, vfs.NewMem()))
		defer func() { _ = l.s.Close() }()
		l.raise(4)
		for range 40 {
			l.do(drawCommand(t))
		}
		l.carry()
		check(l)
	})
}

func TestMigrationIndexesWhatApplyIndexes(t *testing.T) {
	for _, level := range []int{3, 4} {
		fs := vfs.NewMem()
		l, k := newLog(t, openOn(t, fs)), room("long")
		named := func() string {
			var rooms []string
			noError(0, l.s.RoomsNaming(t.Context(), someone("ann"), func(k RoomKey) error { rooms = append(rooms, k.Room); return nil }))
			return fmt.Sprint(rooms, noError(l.s.SectionsNaming(k, "ann")))
		}
		l.raise(level)
		l.fill("other", 1)
		l.fill("long", 3*sectionSeqs)
		l.done(counted(changeOf(k, "ann", TypeReaction, sectionSeqs, "x")))
		l.done(mentioning(say("long", "filler", "hi"), "ann"))
		if level == 3 {
			l.raise(4)
			noError(0, l.s.Close())
			l.s = openOn(t, fs)
			if got := named(); !l.s.IsMigrating() || got != "[long other] [{1 9223372036854775807}]" {
				t.Errorf("during the migration, and after a restart: %s", got)
			}
		}
		l.done(say("early", "ann", "hi"))
		l.migrate()
		if got := named(); got != "[early long] [{1 1023} {1024 2047} {3072 4095}]" {
			t.Errorf("written at level %d: %s", level, got)
		}
		l.done(&command.Trim{Room: k, Upto: 2*sectionSeqs - 1, MaxCount: 1})
		afterTrim := named()
		l.as("a", say("long", "ann", "hi"), &command.RoomDelete{Room: k, By: byAdmin}, say("long", "ann", "again"))
		if got := slices.Compact([]string{afterTrim, named()}); len(got) != 1 || got[0] != "[early long] [{1 1023} {3072 4095}]" {
			t.Errorf("after a trim, and in a new room of the same name: %s", got)
		}
		noError(0, l.s.Close())
	}
}

func TestRepeatsAreFoundAcrossTheMigration(t *testing.T) {
	const cid = "5f0c7a9e-0d1b-4c57-9a53-1e6b2f8d4c70"
	l := newTestLog(t)
	l.raise(3)
	l.fill("a", 2*migrationPage)
	l.done(sayAs("r", "ann", "old", cid))
	for i, step := range []func(){func() {}, func() { l.raise(4) }, l.migrate} {
		step()
		fresh := sayAs("r", "ann", "new", fmt.Sprint(cid, i))
		r := l.as("a", sayAs("r", "ann", "old", cid), sayAs("r", "ann", "other", cid), fresh, fresh)
		if !r[0].Duplicate || r[0].Seq != 1 || r[1].Outcome != command.CIDConflict || r[2].Duplicate || !r[3].Duplicate {
			t.Errorf("step %d: %+v", i, r)
		}
		if !noError(l.s.HasCID(room("r"), "ann", cid)) || noError(l.s.HasCID(room("r"), "bob", cid)) {
			t.Errorf("step %d: readers do not find the cid, or find it for another user", i)
		}
		l.verify()
	}
	for k, v := range dump(t, l.s) {
		if k[0] != prefixEntry && k[0] != prefixGroup && strings.Contains(k+string(v), cid) {
			t.Errorf("%q still has the whole cid", k)
		}
	}
	l.now += 10
	l.done(&command.ForgetCIDs{Room: room("r"), Upto: 1, Window: 1, Keep: 1})
	if l.done(sayAs("r", "ann", "other", cid)).Duplicate {
		t.Error("the migrated cid was not forgotten")
	}
}

func TestHeadHasTheOldestTimeFromLevel4(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	for i, step := range []struct {
		do   command.Command
		want int64
	}{
		{say("r", "ann", "at 1"), 0},
		{&command.RaiseLevel{Level: 4}, 1},
		{say("r", "ann", "at 3"), 1},
		{&command.Trim{Room: room("r"), Upto: 1, MaxAge: 1}, 3},
		{&command.Trim{Room: room("r"), Upto: 2, MaxAge: 1}, 3},
		{say("r", "ann", "at 6"), 6},
	} {
		l.now = int64(i+1) * 1e7
		l.done(step.do)
		if got := noError(l.s.storedHead(room("r"))).OldestTS; got != step.want*1e7 {
			t.Errorf("after step %d: %d, want %d", i, got, step.want*1e7)
		}
	}
}
