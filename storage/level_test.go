package storage

import (
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func TestLevelRises(t *testing.T) {
	fs := vfs.NewMem()
	s := openOn(t, fs)
	l := newLog(t, s)
	l.done(say("r", "ann", "1"))
	if got := s.Level(); got != 1 {
		t.Fatalf("a new store has level %d", got)
	}
	if b, _ := s.read([]byte(keyMetaApplied)); b[0] != metaVersion {
		t.Fatalf("meta record %q at level 1", b)
	}
	l.raise(2)
	if r := l.done(&command.RaiseLevel{Level: 1}); !r.Present || s.Level() != 2 {
		t.Fatalf("%+v, level %d after an older command", r, s.Level())
	}
	if b, _ := s.read([]byte(keyMetaApplied)); b[0] != metaVersionLevels {
		t.Fatalf("meta record %q at level 2: a build without levels would open the store", b)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openOn(t, fs)
	defer func() { _ = s.Close() }()
	if s.Level() != 2 {
		t.Fatalf("level %d after a restart", s.Level())
	}
	l.s = s
	if r := l.done(say("r", "ann", "2")); r.Seq != 2 {
		t.Fatalf("%+v", r)
	}
}

func TestStoreOfANewerLevelIsRefused(t *testing.T) {
	fs := vfs.NewMem()
	s := openOn(t, fs)
	l := newLog(t, s)
	l.raise(2)
	if err := s.db.Set([]byte(keyLevel), encodeLevel(since.Newest+1), pebble.Sync); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	_, err := Open(Options{Dir: "data/db", FS: fs, Logger: quiet})
	if !errors.Is(err, ErrFormat) || errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "written by a newer madang; run that version") {
		t.Fatalf("%v", err)
	}
}

func TestUnknownLevelStopsTheNode(t *testing.T) {
	l := newTestLog(t)
	_, err := l.s.Apply([]logentry.Entry{l.entry(l.group("a", &command.RaiseLevel{Level: since.Newest + 1}))})
	if !errors.Is(err, ErrFormat) {
		t.Fatalf("%v", err)
	}
}

// A node stores the same result for a command above the current level, whether its build knows the command or not.
func TestCommandsOfLaterLevelsAreRefused(t *testing.T) {
	l := newTestLog(t)
	for name, data := range map[string][]byte{"unknown kind": {1, 200, 0xa0}, "unknown version": {2, 5}} {
		g := l.group("a", &command.NodeUp{Node: "a", Boot: 1})
		g.Commands[0] = data
		out, err := l.s.Apply([]logentry.Entry{l.entry(g)})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if r, err := command.DecodeResult(out[0][0][0]); err != nil || r.Outcome != command.Conflict {
			t.Fatalf("%s: %+v, %v", name, r, err)
		}
	}
}

func TestRaiseLevelNeedsAnEntryOfItsOwn(t *testing.T) {
	l := newTestLog(t)
	if r := l.as("a", say("r", "ann", "1"), &command.RaiseLevel{Level: 2}); r[1].Outcome != command.Conflict || l.s.Level() != 1 {
		t.Fatalf("%+v, level %d", r, l.s.Level())
	}
}

// The files keep the format of the first release until the level is raised. The Pebble version in use must be able to
// read that format.
func TestFileFormatFollowsTheLevel(t *testing.T) {
	if pebble.FormatMinSupported > pebbleFormat {
		t.Fatalf("this Pebble reads formats from %d on; stores of the first release have %d", pebble.FormatMinSupported, pebbleFormat)
	}
	fs := vfs.NewMem()
	s := openOn(t, fs)
	l := newLog(t, s)
	l.done(say("r", "ann", "1"))
	if got := s.db.FormatMajorVersion(); got != pebbleFormat {
		t.Fatalf("format %d at level 1", got)
	}
	l.raise(2)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openOn(t, fs)
	defer func() { _ = s.Close() }()
	if got := s.db.FormatMajorVersion(); got != pebbleFormatLevel2 {
		t.Fatalf("format %d at level 2", got)
	}
	l.s = s
	l.done(say("r", "ann", "2"))
}
