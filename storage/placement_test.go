package storage

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

const pauseMs = 20_000

func pausing(move string) *command.Place {
	return &command.Place{NS: "chat", State: command.NamespacePaused, Move: move, For: pauseMs}
}

func handing(move string, until int64) *command.Place {
	return &command.Place{NS: "chat", State: command.NamespaceMoved, Move: move, Until: until, URLs: []string{"https://new"}}
}

func placing(state command.NamespaceState, isConfirmed bool) *command.Place {
	return &command.Place{NS: "chat", State: state, IsConfirmed: isConfirmed}
}

func sayIn(ns, text string) *command.Append {
	c := sayAs("r", "ann", text, text)
	c.Room.NS = ns
	return c
}

func TestOnlyAnUnbrokenPauseLetsANamespaceMove(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.Newest)
	expect := func(want command.Outcome, c command.Command) {
		t.Helper()
		if r := l.do(c); r.Outcome != want {
			t.Fatalf("%+v: %v (%s), want %v", c, r.Outcome, r.Detail, want)
		}
	}
	expect(command.Conflict, handing("a", 0))
	first := l.done(pausing("a")).TS
	expect(command.Paused, say("r", "ann", "x"))
	expect(command.Done, sayIn("other", "x"))
	expect(command.Conflict, pausing("b"))
	expect(command.Conflict, handing("b", first))
	expect(command.Conflict, placing(command.NamespaceDeleted, true))
	l.now += pauseMs - 1
	expect(command.Paused, say("r", "ann", "x"))
	l.now++
	expect(command.Done, say("r", "ann", "after the pause"))
	expect(command.Conflict, handing("a", first))

	second := l.done(pausing("a")).TS
	expect(command.Conflict, handing("a", first)) // that copy lacks the message
	expect(command.Done, placing(command.NamespaceServed, false))
	expect(command.Conflict, handing("a", second))

	l.now++
	third := l.done(pausing("a")).TS
	expect(command.Done, handing("a", third))
	l.now += pauseMs
	expect(command.Done, handing("a", third))
	expect(command.Moved, say("r", "ann", "x"))
	expect(command.Conflict, pausing("b"))
	expect(command.Conflict, placing(command.NamespaceServed, false))
	expect(command.Conflict, placing(command.NamespaceDeleted, false))
	expect(command.Done, placing(command.NamespaceServed, true))
	expect(command.Conflict, handing("a", third))

	stale := l.done(pausing("a")).TS
	l.now += pauseMs
	expect(command.Done, say("r", "ann", "after another pause"))
	expect(command.Done, placing(command.NamespaceMoved, true))
	expect(command.Conflict, handing("a", stale))
}

func TestPausedNamespaceTakesOnlyHousekeeping(t *testing.T) {
	passing := strings.Fields(`Release Expire FireWill Trim ForgetCIDs ExpireMessages RemoveMembers DropReports AbandonFile DropFiles
		PostponeDeletions NoteBackup
		CorrectTime DecideGuests DeclareRetention
		SavePositions NodeUp NodeLost Secret FollowUp Active SeeUsers RaiseLevel Compare Migrate FeedHooks SaveHookPositions FeedTrim
		FeedDead FeedRetry PlainPublish PlainTrim PlainDrain PlainEvict PlainCount`)
	l := sample(t, vfs.NewMem())
	l.carry()
	l.done(pausing("a"))
	pos, active := l.s.Pos(), keysWith(t, l.s, string(prefixActive), string(prefixUser), string(prefixMark))
	for seed := range 2000 {
		c := rapid.Custom(drawCommand).Example(seed)
		r := l.do(c)
		if claimed, ok := c.(*command.Claimed); ok {
			c = claimed.Command
		}
		if c == nil || !command.Valid(c) || r.Outcome == command.Fenced {
			continue
		}
		if name := reflect.TypeOf(c).Elem().Name(); r.Outcome != command.Paused && !slices.Contains(passing, name) {
			t.Fatalf("%s passes a pause: %v", name, r.Outcome)
		}
	}
	l.done(&command.Active{Users: []command.ActiveAt{{NS: "chat", User: "new", At: 1}}})
	l.done(seen("new", "New", "", 1))
	if l.s.Pos() != pos {
		t.Errorf("%d entries were appended", l.s.Pos()-pos)
	}
	for k := range keysWith(t, l.s, string(prefixActive), string(prefixUser), string(prefixMark)) {
		if active[k] == nil {
			t.Errorf("%q is new", k)
		}
	}
}

// keysWith returns the records whose keys begin with one of the prefixes.
func keysWith(t *testing.T, s *Store, prefixes ...string) map[string][]byte {
	t.Helper()
	all := dump(t, s)
	maps.DeleteFunc(all, func(k string, _ []byte) bool {
		return !slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(k, p) })
	})
	return all
}

// recordsOf returns the records that name a namespace, without its placement and the results of commands.
func recordsOf(t *testing.T, s *Store, ns string) map[string][]byte {
	t.Helper()
	all := dump(t, s)
	maps.DeleteFunc(all, func(k string, v []byte) bool {
		isNamed := strings.Contains(k, ns+"\x00") || strings.Contains(string(v), string(rune(0x60+len(ns)))+ns) // as a text of CBOR
		return !isNamed || k[0] == prefixPlacement || k[0] == prefixGroup ||
			strings.HasPrefix(k, string(postponedPrefix()))
	})
	return all
}

// sampleWithNeighbours adds namespaces whose keys come just before and after those of chat, and a search index.
func sampleWithNeighbours(t *testing.T) *testLog {
	t.Helper()
	l := sample(t, vfs.NewMem())
	for _, ns := range []string{"cha", "chats"} {
		l.done(sayIn(ns, "hello"))
		file := upload(RoomKey{NS: ns, Room: "r"}, "ann", "a")
		file.InBucket = true
		l.done(file)
	}
	l.done(&command.DeleteUser{Key: someone("eve"), By: byAdmin, Mode: command.Erase})
	x := l.s.Indexer(false)
	defer x.Close()
	x.size = 2
	for more := true; more; {
		var err error
		if more, err = x.Step(); err != nil {
			t.Fatal(err)
		}
	}
	return l
}

func verifyClosed(t *testing.T, s *Store) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, found := faults(t, s.opts.FS); found != nil {
		t.Errorf("verify: %v", found)
	}
}

// dropAll does the work of the leader for a namespace that is being deleted.
func (l *testLog) dropAll(ns string) {
	l.t.Helper()
	var page *command.DropNamespace
	for waits := 0; l.s.Placement(ns).IsDropping; {
		var err error
		if page, err = l.s.NextDrop(ns, page); err != nil || waits > 1 {
			l.t.Fatalf("after %d waits: %v", waits, err)
		}
		if l.done(page).Present {
			waits++
			l.carry()
			l.dropDueFiles()
		}
	}
}

func TestDeletedNamespaceLeavesNoRecord(t *testing.T) {
	l := sampleWithNeighbours(t)
	l.done(&command.Drop{Session: SessionID{NS: "chat", User: SampleUser, Client: "phone"}}) // only the default namespace has plain topics
	l.carry()
	l.done(&command.RoomCreate{Room: room("attic"), By: from("bob"), Kind: command.Private}) // its follow-up waits
	if u, err := l.s.User("chat", SampleUser); u == nil {
		t.Fatal(err)
	}
	before, after := recordsOf(t, l.s, "cha"), recordsOf(t, l.s, "chats")
	l.done(holding(room(SampleRoom+"4"), false))
	l.done(placing(command.NamespaceDeleted, true))
	if r := l.do(placing(command.NamespaceServed, true)); r.Outcome != command.Conflict {
		t.Errorf("resumed during the deletion: %v", r.Outcome)
	}
	l.dropAll("chat")
	for k := range recordsOf(t, l.s, "chat") {
		t.Errorf("%q is left", k)
	}
	diffDumps(t, before, recordsOf(t, l.s, "cha"))
	diffDumps(t, after, recordsOf(t, l.s, "chats"))
	if r := l.do(say("r", "ann", "x")); r.Outcome != command.Forbidden {
		t.Errorf("a message to the deleted namespace: %v", r.Outcome)
	}

	l.done(placing(command.NamespaceServed, true))
	if u, _ := l.s.User("chat", SampleUser); u != nil || l.s.Rules("chat").Ver != 0 {
		t.Errorf("the memory still has the user %v, or the rules", u)
	}
	if r := l.done(sayAs(SampleRoom, "eve", "again", "c1")); r.Seq != 1 || !r.Created {
		t.Errorf("the first message of the new namespace: %+v", r)
	}
	l.carry()
	verifyClosed(t, l.s)
}

func TestObjectsOfAMovedNamespaceAreNeverDue(t *testing.T) {
	l := sampleWithNeighbours(t)
	l.done(&command.Place{NS: "cha", State: command.NamespaceMoved, IsConfirmed: true})
	inBucket := func() map[string]bool {
		due, err := l.s.DueFiles(l.now+2*UnattachedFileLife, 100)
		if err != nil {
			t.Fatal(err)
		}
		found := map[string]bool{}
		for _, f := range due {
			found[f.Key.Room.NS] = f.InBucket
		}
		delete(found, "chat")
		return found
	}
	if got := inBucket(); !maps.Equal(got, map[string]bool{"chats": true}) {
		t.Errorf("due after the move: %v", got)
	}
	for _, ns := range []string{"cha", "chats"} {
		l.done(&command.Place{NS: ns, State: command.NamespaceDeleted, IsConfirmed: true})
	}
	if got := inBucket(); !maps.Equal(got, map[string]bool{"cha": false, "chats": true}) {
		t.Errorf("due during the deletions: %v", got)
	}
}

func TestKeepOnlyLeavesOneNamespace(t *testing.T) {
	for _, kept := range []string{"cha", "chats"} {
		l := sampleWithNeighbours(t)
		l.done(&command.Place{NS: kept, State: command.NamespacePaused, Move: "a", For: pauseMs})
		own := recordsOf(t, l.s, kept)
		for range 2 {
			if err := l.s.KeepOnly(kept, "k"); err != nil {
				t.Fatal(err)
			}
		}
		verifyClosed(t, l.s)
		l.s = openOn(t, l.s.opts.FS)
		now := recordsOf(t, l.s, kept)
		for k := range own {
			if now[k] == nil && k[0] != prefixOutbox {
				t.Errorf("%s has lost %q", kept, k)
			}
		}
		for k, v := range dump(t, l.s) {
			isOfNamespace := kindOf([]byte(k)).owner <= ofRoom && k != string(pushIndexedKey)
			if now[k] == nil && (isOfNamespace || strings.Contains(k+string(v), SampleUser)) {
				t.Errorf("%s still has %q", kept, k)
			}
		}
		if secret, _ := l.s.Secret("k"); secret != nil {
			t.Error("the secret is left")
		}
		if here, other := l.do(sayIn(kept, "new")), l.do(sayIn("chat", "new")); here.Seq != 2 || other.Outcome != command.Moved {
			t.Errorf("a message of %s: %+v; of another namespace: %+v", kept, here, other)
		}
	}
}
