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

func TestImportedMemberReadsNoHiddenMessageFromLevel6(t *testing.T) {
	for level, wantsHidden := range map[int]bool{5: false, 6: true} {
		for _, hidesFirst := range []bool{true, false} {
			l := newTestLog(t)
			l.raise(level)
			importMember := func(user string, role Role) {
				l.done(&command.ImportHistory{
					Room: room("r"), By: command.Actor{User: "root", Admin: true}, Source: "old", End: true,
					Begin: &command.ImportRoom{Kind: command.Private}, Members: []command.HistoryMember{{User: user, Role: role}},
				})
			}
			importMember("ann", command.RoleOwner)
			l.done(&command.RoomSet{Room: room("r"), By: from("ann"), HideHistory: &hidesFirst})
			secret := l.done(say("r", "ann", "shall we ask bob?")).Seq
			l.done(&command.RoomSet{Room: room("r"), By: from("ann"), HideHistory: new(true)})
			importMember("bob", command.RoleMember)
			r, err := l.s.Room(room("r"))
			if err != nil {
				t.Fatal(err)
			}
			bob, err := l.s.Member(room("r"), "bob")
			if err != nil {
				t.Fatal(err)
			}
			if first := r.FirstVisible(bob, false); (first > secret) != wantsHidden {
				t.Errorf("level %d, hidden first %v: bob reads from %d, the message is %d", level, hidesFirst, first, secret)
			}
		}
	}
}
