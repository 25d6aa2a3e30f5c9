package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestClearsAreCounted(t *testing.T) {
	l := moderated(t, command.Public)
	clearAll := func(user string) *command.Clear { return &command.Clear{Room: room("r"), By: from(user), Seq: 99} }
	l.raise(2)
	if r := l.do(clearAll("mia")); r.Outcome != command.Conflict {
		t.Errorf("level 2: %+v", r)
	}
	l.raise(3)
	for i, step := range []struct {
		cmd  command.Command
		want uint64
	}{
		{clearAll("mia"), 1},
		{clearAll("max"), 2},
		{act("olga", command.ActMute, "mia"), 2},
		{clearAll("mia"), 3},
		{clearAll("mia"), 3},
		{act("olga", command.ActBan, "mia"), 4},
		{&command.RoomDelete{Room: room("r"), By: from("olga")}, 5},
		{&command.RoomCreate{Room: room("r"), By: from("olga"), Kind: command.Public}, 0},
	} {
		l.done(step.cmd)
		if r, err := readStoredRoom(l.s.db, room("r")); err != nil || r.Clears != step.want {
			t.Errorf("step %d: %+v, %v; want %d clears", i, r, err, step.want)
		}
	}
}
