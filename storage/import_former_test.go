package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// passNameOn deletes a user and gives the name to another person. It returns a time at which the former owner had it.
func (l *testLog) passNameOn(user string, mode command.DeleteMode) (before int64) {
	admin := command.Actor{User: "root", Admin: true}
	before = l.now
	l.now += 1000
	l.done(&command.DeleteUser{Key: someone(user), By: admin, Mode: mode})
	u, _ := l.s.User("chat", user)
	l.done(&command.DeletePage{Key: u.Key, Run: u.Deletion.Run, Done: true})
	l.done(&command.PutUser{Key: u.Key, By: admin, Register: true, Again: true})
	l.now += 1000
	return before
}

func TestImportKnowsFormerOwnersFromLevel5(t *testing.T) {
	// Level 4 keeps only that the name has had an owner, so the import assumes an erasure.
	for level, want := range map[int]string{4: "[erase erase erase ]", 5: "[anonymise erase anonymise ]"} {
		l := newTestLog(t)
		l.raise(level)
		l.takes(SessionID{NS: "chat", User: "ann", Client: "phone"})
		var times []int64
		for _, mode := range []command.DeleteMode{command.Anonymise, command.Erase, command.Anonymise} {
			times = append(times, l.passNameOn("bob", mode))
		}
		u, _ := l.s.User("chat", "bob")
		var got []command.DeleteMode
		for _, at := range append(times, l.now) {
			got = append(got, u.DeletionSince(at))
		}
		if fmt.Sprint(got) != want {
			t.Errorf("level %d: %v, want %s", level, got, want)
		}
	}
}

func TestOldestFormerOwnersMergeAndStayErased(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	erased := l.passNameOn("bob", command.Erase)
	for range 2 * maxFormerOwners {
		l.passNameOn("bob", command.Anonymise)
	}
	if u, _ := l.s.User("chat", "bob"); len(u.former) != maxFormerOwners || u.DeletionSince(erased) != command.Erase {
		t.Errorf("%+v", u.former)
	}
}

// An export that overlaps a deletion can have a message without its writer, and an edit that still names them.
func TestImportFoldsEditsOfDeletedUsersFromLevel5(t *testing.T) {
	for level, want := range map[int]int{4: 0, 5: 1} {
		l := newTestLog(t)
		l.raise(level)
		entry := func(typ, user string, target uint64) command.ImportLine {
			tail := fmt.Appendf(nil, `,"target":%d,"data":{}`, target)
			e := &command.ImportEntry{Type: typ, From: from(user), TS: 1, Target: target, Tail: tail}
			return command.ImportLine{Entry: e}
		}
		l.done(&command.Import{Room: room("r"), By: command.Actor{Admin: true}, From: 1, Lines: []command.ImportLine{
			{Room: &command.ImportRoom{Kind: command.Private}},
			entry(TypeText, DeletedUser, 0),
			entry(TypeEdit, "bob", 1),
			{End: true},
		}})
		batch := l.s.begin()
		if got := len(batch.fold(room("r"), 1).Edits); got != want {
			t.Errorf("level %d: %d edits", level, got)
		}
		batch.close()
	}
}
