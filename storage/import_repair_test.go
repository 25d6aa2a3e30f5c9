package storage

import (
	"slices"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// scripted returns lines about a user as a script writes them: with spaces, escapes and sorted keys.
func scripted(escapedUser, key string) []command.ImportLine {
	entry := func(typ, sender, tail string) command.ImportLine {
		e := &command.ImportEntry{TS: 10, Type: typ, From: command.Actor{User: sender}, Tail: []byte(tail)}
		return command.ImportLine{Entry: e}
	}
	user := `"` + escapedUser + `"`
	return []command.ImportLine{
		entry(TypeSystem, "ann", `,"data":{"by": 1, "event": "invited", "user": `+user+`}`),
		entry(TypeText, "ann", `,"mentions":[ "ann", `+user+` ],"data":{"text": "hi"}`),
		entry("ticket", command.SupportUser, `,"data":{"bot": `+user+`, "status": "open"}`),
		{State: &command.ImportState{Key: key, Ver: 1, Tail: []byte(
			`,"data":{"street": "` + key + `"},"from":{"role": "member", "user": ` + user + `},` +
				`"key":"` + key + `","ts":10,"ver":1}`)}},
	}
}

func TestImportGetsTheFormOfTheNode(t *testing.T) {
	want := []string{
		`,"data":{"event":"invited","user":"bob","by":1}`,
		`,"mentions":["ann","bob"],"data":{"text": "hi"}`,
		`,"data":{"status":"open","bot":"bob"}`,
		`,"key":"k","ver":1,"ts":10,"from":{"user":"bob","role":"member"},"data":{"street": "k"}}`,
	}
	for i, l := range scripted(`b\u006fb`, "k") {
		for range 2 {
			NormalizeImport(&l)
			var got []byte
			if l.Entry != nil {
				got = l.Entry.Tail
			} else {
				got = l.State.Tail
			}
			if string(got) != want[i] {
				t.Errorf("got  %s\nwant %s", got, want[i])
			}
		}
	}
}

func TestImportsOfEarlierReleasesAreRepaired(t *testing.T) {
	l := newTestLog(t)
	l.raise(7)
	filler := slices.Repeat([]command.ImportLine{wasSaid(0, 10, "ann", "x")}, migrationPage)
	lines := slices.Concat([]command.ImportLine{head("old")}, filler, scripted(`r\u006fbert`, "elm"),
		scripted(`c\u0069d`, "oak"), []command.ImportLine{{End: true}})
	for _, name := range []string{"old", "older"} {
		c := imports(1, lines...)
		c.Room = room(name)
		l.done(c)
	}
	l.done(&command.DeleteUser{Key: someone("robert"), By: byAdmin, Mode: command.Erase})
	l.done(&command.DeletePage{Key: someone("robert"), Run: 1, Done: true})

	l.raise(8)
	pages := 0
	for ; noError(l.s.HasUnrepairedImports()) && pages < 10; pages++ {
		l.done(&command.RepairImports{})
		l.verify()
	}
	if pages != 3 {
		t.Errorf("the repair takes %d pages", pages)
	}
	expectGone(t, l, `bert"`, `"street": "elm"`, `\u00`)
	for _, name := range []string{"old", "older"} {
		state := noError(l.s.State(room(name), "oak"))
		if !state.ChangedBy("cid") || noError(l.s.read(namingRoomKey(room(name), "cid"))) == nil {
			t.Errorf("a later erasure would miss %s", state.JSON)
		}
	}
}
