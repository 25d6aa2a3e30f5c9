package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestAnnouncementIsRecordedFromLevel3(t *testing.T) {
	l := newTestLog(t)
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Public})
	for level, want := range []uint64{0, 3} {
		l.raise(level + 2)
		l.done(&command.Moderate{Room: room("r"), By: from("ann"), Act: command.ActAnnounce, Data: []byte(`{"text":"hear"}`)})
		l.done(&command.Moderate{Room: room("r"), By: from("ann"), Act: command.ActMute, User: "announced"})
		if r, err := l.s.Room(room("r")); err != nil || r.Announced != want {
			t.Errorf("level %d: %+v, %v", level+2, r, err)
		}
	}
}
