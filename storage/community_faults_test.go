package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func TestOpenStreamIsAnnotatedOnlyAfterItsEnd(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.Communities)
	start := say("r", "bot", "")
	start.Tail = append([]byte(command.OpenTail), start.Tail...)
	seq := l.done(start).Seq
	annotate := &command.Annotate{Room: room("r"), By: byAdmin, Seq: seq, Data: []byte(`{"label":"checked"}`)}
	if r := l.do(annotate); r.Outcome != command.Conflict {
		t.Errorf("annotating an open stream gives %v, want a conflict", r.Outcome)
	}
	l.done(&command.EndStream{Room: room("r"), Seq: seq, End: command.StreamInterrupted})
	l.done(annotate)
}

func TestImportedChildKeepsNoMembersOfItsOwn(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.Communities)
	l.done(&command.RoomPut{Room: room("parent"), By: byAdmin})
	child := &command.ImportRoom{Kind: command.Private, IsManaged: true, Parent: "parent"}
	l.done(&command.Import{Room: room("child"), By: byAdmin, From: 1, Lines: []command.ImportLine{{Room: child}}})
	l.done(&command.Moderate{Room: room("child"), By: byAdmin, Act: command.ActInvite, User: "eve"})

	end := &command.Import{Room: room("child"), By: byAdmin, From: 2, Lines: []command.ImportLine{{End: true}}}
	if r := l.do(end); r.Outcome != command.Conflict {
		t.Errorf("the end of the import gives %v, want a conflict", r.Outcome)
	}
	l.done(&command.Moderate{Room: room("child"), By: byAdmin, Act: command.ActKick, User: "eve"})
	l.done(end)
	l.verify()
}
