package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func head(name string) command.ImportLine {
	return command.ImportLine{Upto: hashOf(name), Room: &command.ImportRoom{Kind: command.Public, Name: "Old", Pinned: []uint64{5}, Frozen: true}}
}

func imports(from uint64, lines ...command.ImportLine) *command.Import {
	return &command.Import{Room: room("old"), By: command.Actor{User: "root", Admin: true}, File: hashOf("old"), From: from, Lines: lines}
}

func wasSaid(seq uint64, ts int64, user, text string) command.ImportLine {
	return command.ImportLine{Entry: &command.ImportEntry{Seq: seq, TS: ts, Type: TypeText, From: command.Actor{User: user}, Tail: []byte(`,"data":{"text":"` + text + `"}`)}}
}

// Entries keep their numbers and times, including holes. Their effects on earlier messages are applied again.
func TestImport(t *testing.T) {
	l := newTestLog(t)
	reply, edit, gone := wasSaid(8, 30, "bob", "re"), wasSaid(9, 30, "ann", "edited"), wasSaid(20, 40, "bob", "")
	reply.Entry.ReplyTo, edit.Entry.Type, edit.Entry.Target = 5, TypeEdit, 5
	gone.Entry.Type, gone.Entry.Target = TypeDelete, 6
	lines := []command.ImportLine{
		head("old"), wasSaid(5, 10, "ann", "first"), wasSaid(6, 20, "bob", "second"), wasSaid(7, 20, "ann", "third"), reply, edit, gone,
		{Reaction: &command.ImportReaction{Seq: 5, User: "bob", Emoji: "x"}},
		{State: &command.ImportState{Key: "k", Ver: 7, Tail: []byte(`,"key":"k","ver":7,"seq":5,"ts":9,"data":1}`)}},
		{Member: &command.ImportMember{User: "ann", Member: command.Member{Role: command.RoleOwner, Since: 5, At: 10}}},
		{Member: &command.ImportMember{User: "eve", Member: command.Member{Banned: command.Forever}}},
		{Mark: &command.ImportMark{User: "ann", Read: 7, Delivered: 99}},
		{End: true},
	}
	for i := range lines {
		if r := l.do(imports(uint64(i+1), lines[i])); r.Outcome != command.Done || r.Seq != uint64(i+1) || r.Duplicate {
			t.Fatalf("line %d: %+v", i+1, r)
		}
		if r := l.do(imports(1, lines[:i+1]...)); r.Outcome != command.Done || !r.Duplicate || r.Seq != uint64(i+1) {
			t.Fatalf("again up to line %d: %+v", i+1, r)
		}
	}
	r, err := l.s.Room(room("old"))
	if err != nil {
		t.Fatal(err)
	}
	if r.Kind != command.Public || !r.Frozen || len(r.Pinned) != 1 || r.Members != 1 || r.States != 1 || r.Restricted == 0 || r.Head.Seq != 20 ||
		r.Head.First != 5 || r.Head.N != 4 || len(r.Head.Holes) != 1 || r.Head.TS != 40 {
		t.Errorf("%+v", r)
	}
	f, err := l.s.Fold(room("old"), 5)
	if err != nil || len(f.Edits) != 1 || f.Replies != 1 || len(f.Reactions) != 1 {
		t.Errorf("%+v, %v", f, err)
	}
	es, err := l.s.View(room("old")).Page(6, 6, 1, 1)
	if err != nil || len(es) != 1 || es[0].Erased == 0 {
		t.Errorf("%+v, %v", es, err)
	}
	if m, err := l.s.Mark(room("old"), "ann"); err != nil || m != (Mark{Read: 7, N: 3, Delivered: 20}) {
		t.Errorf("%+v, %v", m, err)
	}
	admin := say("old", "root", "after")
	admin.From.Admin = true
	if r := l.done(admin); r.Seq != 21 {
		t.Errorf("%+v", r)
	}
}

// An import is refused if it would change existing entries or their order. The result has the number of the line.
func TestImportRefused(t *testing.T) {
	for name, c := range map[string]struct {
		lines []command.ImportLine
		want  command.Outcome
	}{
		"no head":             {[]command.ImportLine{wasSaid(1, 1, "ann", "x")}, command.Conflict},
		"two heads":           {[]command.ImportLine{head("old"), head("old")}, command.Conflict},
		"seq goes back":       {[]command.ImportLine{head("old"), wasSaid(2, 1, "ann", "x"), wasSaid(2, 1, "ann", "x")}, command.Conflict},
		"ts goes back":        {[]command.ImportLine{head("old"), wasSaid(1, 9, "ann", "x"), wasSaid(2, 8, "ann", "x")}, command.Conflict},
		"the future":          {[]command.ImportLine{head("old"), wasSaid(1, 1<<50, "ann", "x")}, command.Conflict},
		"a far seq":           {[]command.ImportLine{head("old"), wasSaid(1<<60, 1, "ann", "x")}, command.Conflict},
		"a bad name":          {[]command.ImportLine{head("old"), wasSaid(1, 1, `a"`, "x")}, command.Forbidden},
		"after the end":       {[]command.ImportLine{head("old"), {End: true}, wasSaid(1, 1, "ann", "x")}, command.Conflict},
		"nothing":             {[]command.ImportLine{head("old"), {}}, command.Conflict},
		"a member twice":      {[]command.ImportLine{head("old"), {Member: &command.ImportMember{User: "a", Member: command.Member{Role: command.RoleMember}}}, {Member: &command.ImportMember{User: "a", Member: command.Member{Role: command.RoleMember}}}}, command.Conflict},
		"a role":              {[]command.ImportLine{head("old"), {Member: &command.ImportMember{User: "a", Member: command.Member{Role: "king"}}}}, command.Conflict},
		"no kind of room":     {[]command.ImportLine{{Room: &command.ImportRoom{}}}, command.Conflict},
		"a direct room":       {[]command.ImportLine{{Room: &command.ImportRoom{Kind: command.Direct}}}, command.Conflict},
		"a state with no key": {[]command.ImportLine{head("old"), {State: &command.ImportState{Tail: []byte("}")}}}, command.Forbidden},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestLog(t)
			r := l.do(imports(1, c.lines...))
			if r.Outcome != c.want || r.Seq != uint64(len(c.lines)-1) || r.Detail == "" {
				t.Errorf("%+v", r)
			}
		})
	}
	l := newTestLog(t)
	l.done(say("old", "ann", "x"))
	if r := l.do(imports(1, head("old"))); r.Outcome != command.Conflict {
		t.Errorf("into a room that is there: %+v", r)
	}
	l.done(&command.RoomDelete{Room: room("old"), By: from("ann")})
	if r := l.do(imports(1, head("old"))); r.Outcome != command.Conflict {
		t.Errorf("into one that was: %+v", r)
	}
	c := imports(1, head("old"))
	c.By.Admin = false
	if r := l.do(c); r.Outcome != command.Forbidden {
		t.Errorf("by anybody: %+v", r)
	}
	if r := l.do(imports(7, head("old"))); r.Outcome != command.Conflict {
		t.Errorf("in the middle: %+v", r)
	}
}
