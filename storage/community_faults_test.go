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
