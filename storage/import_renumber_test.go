package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestDeletedRoomIsImportedFromLevel4(t *testing.T) {
	beforeAndAtLevel4(t, func(l *testLog, level int) {
		admin := command.Actor{User: "root", Admin: true}
		file := &command.Import{Room: room("r"), By: admin, From: 1, Lines: []command.ImportLine{
			{Room: &command.ImportRoom{Kind: command.Public}},
			{Entry: &command.ImportEntry{Seq: 5, N: 3, TS: 1, Type: TypeText, From: from("ann"), Tail: []byte(`,"data":{"text":"old"}`)}},
			{End: true},
		}}
		l.as("a", file, &command.RoomDelete{Room: room("r"), By: admin}, file)
		r, err := l.s.Room(room("r"))
		if err != nil || (r != nil) != (level == 4) {
			t.Fatalf("level %d: the room is %+v, %v", level, r, err)
		}
		if r != nil && (r.Head.First != 10 || r.Head.Seq != 10 || r.Head.N != 4 || len(l.allEntries(r.Key)) != 1) {
			t.Errorf("the head is %+v", r.Head)
		}
	})
}
