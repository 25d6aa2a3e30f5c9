package storage

import (
	"slices"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestReminderLastsUntilItsMessageIsRead(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	l.done(&command.RoomCreate{Room: room("r"), By: ann, Kind: command.Public})
	l.done(&command.Join{Room: room("r"), By: command.Actor{User: "bob"}})
	first, second := l.done(say("r", "ann", "one")).Seq, l.done(say("r", "ann", "two")).Seq
	l.done(&command.FeedHooks{Names: []string{"mail", "sms"}})
	remind := func(hook, user string, seq uint64) *command.Remind {
		rooms := []command.RemindedRoom{{Room: "r", Message: seq, Entry: seq}}
		return &command.Remind{NS: "chat", Hook: hook, Users: []command.Reminder{{User: user, Rooms: rooms}}}
	}
	expect := func(events int, mail, sms uint64) {
		t.Helper()
		mark := l.marked("r", "bob")
		stored, err := decodeMark(mark.appendTo(nil))
		got := []uint64{uint64(len(l.told(1))), stored.RemindedOf("mail"), stored.RemindedOf("sms")}
		if want := []uint64{uint64(events), mail, sms}; err != nil || !slices.Equal(got, want) {
			t.Fatalf("events and reminders are %v, want %v; %v", got, want, err)
		}
	}

	l.done(remind("mail", "bob", first))
	l.done(remind("mail", "bob", second))
	l.done(remind("mail", "stranger", second))
	l.done(remind("sms", "bob", second))
	expect(2, first, second)
	l.read("r", "bob", first, 0)
	expect(2, 0, second)
	for seq, left := range []uint64{second, 0} {
		undo := remind("sms", "bob", first+uint64(seq))
		undo.IsUndo = true
		l.done(undo)
		expect(2, 0, left)
	}

	tooMany := remind("mail", "bob", second)
	tooMany.Users = slices.Repeat(tooMany.Users, command.MaxRemindedRooms+1)
	if r := l.do(tooMany); r.Outcome != command.Limit {
		t.Errorf("too many rooms: %v", r.Outcome)
	}
	if r := l.do(remind("unknown", "bob", second)); r.Outcome != command.NotFound {
		t.Errorf("an unknown webhook: %v", r.Outcome)
	}
	expect(2, 0, 0)
}
