package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestClearersAreCounted(t *testing.T) {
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
		{clearAll("mia"), 2},
		{act("olga", command.ActBan, "mia"), 1},
		{&command.RoomDelete{Room: room("r"), By: from("olga")}, 0},
	} {
		l.done(step.cmd)
		if r, err := readStoredRoom(l.s.db, room("r")); err != nil || r.Clearers != step.want {
			t.Errorf("step %d: %+v, %v; want %d clearers", i, r, err, step.want)
		}
	}
}
