package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestHistoryHasReadMarksFromLevel8(t *testing.T) {
	type counts struct{ unread, mentions uint64 }
	messageOf := func(id uint64, user string) command.HistoryMessage {
		return command.HistoryMessage{ID: id, Entry: command.ImportEntry{
			TS: 1, Type: TypeText, From: command.Actor{User: user}, Tail: []byte(`,"mentions":["bob"],"data":1`),
		}}
	}
	for level, want := range map[int]counts{7: {}, 8: {unread: 1, mentions: 1}} {
		// bob becomes a member in the first import, or in a later one.
		for _, isLater := range []bool{false, true} {
			l := newTestLog(t)
			l.raise(level)
			c := command.ImportHistory{
				Room: room("r"), By: command.Actor{User: "root", Admin: true}, Source: "old", End: true,
				Begin:    &command.ImportRoom{Kind: command.Private},
				Messages: []command.HistoryMessage{messageOf(1, "ann"), messageOf(2, "ann"), messageOf(3, "bob")},
			}
			if isLater {
				l.done(&c)
				c.Messages = nil
			}
			c.Members = []command.HistoryMember{{User: "bob", Role: command.RoleMember, Read: new(uint64(1))}}
			l.done(&c)
			r, err := l.s.Room(room("r"))
			if err != nil {
				t.Fatal(err)
			}
			mark, unread, err := l.s.Unread(room("r"), "bob")
			if got := (counts{unread, mark.Mentions(r, 0)}); err != nil || got != want {
				t.Errorf("level %d, later %v: %+v, want %+v (%v)", level, isLater, got, want, err)
			}
			l.verify()
		}
	}
}

func TestCorrectedHistoryChangesTheRowFromLevel8(t *testing.T) {
	for level, want := range map[int]bool{7: false, 8: true} {
		l := newTestLog(t)
		l.raise(level)
		c := command.ImportHistory{
			Room: room("r"), By: command.Actor{User: "root", Admin: true}, Source: "old",
			Begin:   &command.ImportRoom{Kind: command.Private, Name: "Lunhc"},
			Members: []command.HistoryMember{{User: "bob", Role: command.RoleMember}},
		}
		l.done(&c)
		before := l.s.Revision()
		c.Begin.Name = "Lunch"
		l.done(&c)
		r, err := l.s.Room(room("r"))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := l.s.HasRowChanged(r, "bob", &Mark{}, before); err != nil || got != want || r.Name != "Lunch" {
			t.Errorf("level %d: the row of %q has changed: %v, want %v (%v)", level, r.Name, got, want, err)
		}
		l.verify()
	}
}
