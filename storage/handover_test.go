package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// Below level 6, only an import can put a mark before the joining.
func TestMarkStopsBeforeTheJoiningFromLevel6(t *testing.T) {
	for level, want := range map[int]uint64{5: 2, 6: 1} {
		l := newTestLog(t)
		l.raise(level)
		entry := func(kind string) command.ImportLine {
			return command.ImportLine{Entry: &command.ImportEntry{Type: kind, From: from("bea"), Tail: []byte(`,"data":{}`)}}
		}
		l.done(&command.Import{Room: room("r"), By: byAdmin, From: 1, Lines: []command.ImportLine{
			{Room: &command.ImportRoom{Kind: command.Private, IsManaged: true}},
			entry("text"),
			entry(TypeSystem),
			{Member: &command.ImportMember{User: "kim", Member: command.Member{Role: command.RoleMember, Since: 2}}},
			{Mark: &command.ImportMark{User: "kim"}},
			{End: true},
		}})
		l.done(&command.Marks{Marks: []command.MarkOf{{Room: room("r"), User: "kim", Read: 2}}})
		if got := noError(l.s.Mark(room("r"), "kim")).Read; got != want {
			t.Errorf("at level %d the mark is %d, want %d", level, got, want)
		}
	}
}
