package storage

import (
	"fmt"
	"slices"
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
