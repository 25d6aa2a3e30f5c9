package storage

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/storage/command"
)

var eraAdmin = command.Actor{User: "root", Admin: true}

// restoredAt returns a store of one fixed backup, whose era begins some time after that backup.
func restoredAt(t *testing.T, level int, after time.Duration) *testLog {
	t.Helper()
	l := newTestLog(t)
	l.now = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	l.raise(level)
	l.done(&command.FeedHooks{Names: []string{"hook"}})
	l.done(say("known", "ann", "1"))
	if err := l.s.NewEra(time.UnixMilli(l.s.Now()).Add(after)); err != nil {
		t.Fatal(err)
	}
	return l
}

func TestEraHasAFloorFromLevel5(t *testing.T) {
	if seq := restoredAt(t, 4, time.Hour).done(say("young", "ann", "x")).Seq; seq != 1 {
		t.Errorf("at level 4 a new room begins at %d", seq)
	}
	first, second := restoredAt(t, 5, time.Hour), restoredAt(t, 5, time.Hour+time.Second)
	for _, name := range []string{"known", "young"} {
		a, b := first.done(say(name, "ann", "x")).Seq, second.done(say(name, "ann", "x")).Seq
		if a < 1<<40 || b != a+100_000 || b >= maxImported {
			t.Errorf("two restores of one backup continue %s at %d and %d", name, a, b)
		}
	}
	if a, b := newestRoomEvent(t, first), newestRoomEvent(t, second); a >= b {
		t.Errorf("the two restores give their events the numbers %d and %d", a, b)
	}
	if seq := restoredAt(t, 5, -time.Hour).done(say("young", "ann", "x")).Seq; seq < 1<<40 {
		t.Errorf("with a clock that is behind, a new room begins at %d", seq)
	}
}

func newestRoomEvent(t *testing.T, l *testLog) (number uint64) {
	t.Helper()
	items, err := l.s.FeedItems(1, 99)
	if err != nil {
		t.Fatal(err)
	}
	for _, it := range items {
		if it.Seq == 0 {
			number = it.First()
		}
	}
	return number
}

func TestImportKeepsItsNumbersBelowTheFloor(t *testing.T) {
	l := restoredAt(t, 5, time.Hour)
	entry := &command.ImportEntry{Seq: 7, TS: 1, Type: "text", From: from("ann"), Tail: []byte(`,"data":1`)}
	results := l.as("a", &command.Import{Room: room("old"), By: eraAdmin, From: 1, Lines: []command.ImportLine{
		{Room: &command.ImportRoom{Kind: command.Public}}, {Entry: entry}, {End: true},
	}}, say("old", "ann", "new"))
	entries, err := l.s.View(room("old")).PageBefore(maxImported, 9, 1<<20)
	if err != nil || len(entries) < 2 || entries[0].Seq != 7 || entries[1].Seq != l.s.current().Floor+1 {
		t.Fatalf("%+v gives %+v, %v", results, entries, err)
	}
}

func TestLogoutCoversTokensOfLostEras(t *testing.T) {
	ann := UserKey{NS: "chat", User: "ann"}
	lost := restoredAt(t, 5, time.Hour)
	for range 3 {
		lost.done(&command.Logout{Key: ann, All: true})
	}
	before, _ := lost.s.User("chat", "ann")
	for _, ending := range []command.Command{
		&command.Logout{Key: ann, All: true},
		&command.Logout{Key: ann, Device: "phone"},
		&command.DeleteUser{Key: ann, By: eraAdmin, Mode: command.Erase},
	} {
		l := restoredAt(t, 5, 2*time.Hour)
		l.done(ending)
		u, err := l.s.User("chat", "ann")
		if err != nil || !u.HasEnded(&command.Login{Device: "phone", Logouts: before.Logouts}) {
			t.Errorf("%+v leaves a token of the lost era: %v", ending, err)
		}
	}
}
