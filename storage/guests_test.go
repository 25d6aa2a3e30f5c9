package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// Anybody can be a guest. From level 2 on, only public rooms admit guests, also rooms with an older setting.
func TestGuestsReachOnlyPublicRooms(t *testing.T) {
	l := newTestLog(t)
	olga, write := from("olga"), command.GuestWrite
	asGuest := func(r string) command.Outcome {
		c := say(r, "guest~1", "hi")
		c.From = command.Actor{User: "guest~1", Guest: true}
		return l.do(c).Outcome
	}
	access := func(r string) command.GuestAccess {
		t.Helper()
		got, err := l.s.Room(room(r))
		if err != nil || got == nil {
			t.Fatalf("%v, %v", got, err)
		}
		return got.GuestMay()
	}
	l.done(&command.RoomCreate{Room: room("old"), By: olga, Kind: command.Private, Guest: write})
	l.done(&command.RoomCreate{Room: room("r"), By: olga, Kind: command.Private})
	l.done(&command.RoomSet{Room: room("r"), By: olga, Guest: &write})
	if got := asGuest("old"); got != command.Done {
		t.Errorf("at level 1 a guest writes to a private room: %v", got)
	}
	if got := access("old"); got != command.GuestNone {
		t.Errorf("at level 1 readers admit guests to a private room: %v", got)
	}

	l.raise(2)
	if got := asGuest("old"); got != command.GuestReadOnly {
		t.Errorf("at level 2 a guest writes to a private room: %v", got)
	}
	direct := say("dm~ann~olga", "olga", "hi")
	direct.AutoCreate = command.Direct
	l.done(direct)
	for name, c := range map[string]command.Command{
		"a new private room": &command.RoomCreate{Room: room("new"), By: olga, Kind: command.Private, Guest: command.GuestRead},
		"a private room":     &command.RoomSet{Room: room("old"), By: olga, Guest: &write},
		"a room that becomes private": &command.RoomSet{
			Room: room("old"), By: olga, Kind: new(command.Private), Guest: &write,
		},
		"a direct room": &command.RoomSet{Room: room("dm~ann~olga"), By: command.Actor{User: "root", Admin: true}, Guest: &write},
	} {
		if r := l.do(c); r.Outcome != command.Conflict || r.Detail != "guests can only be admitted to public rooms" {
			t.Errorf("%s: %+v", name, r)
		}
	}

	l.done(&command.RoomSet{Room: room("old"), By: olga, Kind: new(command.Public)})
	if got := access("old"); got != command.GuestRead {
		t.Errorf("the older setting returns with a change of the kind: %v", got)
	}
	l.done(&command.RoomSet{Room: room("old"), By: olga, Guest: &write})
	if got := asGuest("old"); got != command.Done {
		t.Errorf("a guest in a public room that admits guests: %v", got)
	}
	l.done(&command.RoomSet{Room: room("old"), By: olga, Kind: new(command.Private)})
	if got := asGuest("old"); got != command.GuestReadOnly {
		t.Errorf("a guest in a room that became private: %v", got)
	}
}

func TestRoomsAdmitNoGuestsFromLevel8(t *testing.T) {
	for _, decision := range []command.GuestAccess{command.GuestNone, command.GuestRead} {
		l := newTestLog(t)
		expect := func(name string, want command.GuestAccess) {
			t.Helper()
			if got := noError(l.s.Room(room(name))).GuestMay(); got != want {
				t.Fatalf("guests of %s have %q, want %q", name, got, want)
			}
		}
		makeRooms := func(prefix string) []string {
			l.done(&command.RoomCreate{Room: room(prefix + "created"), By: from("olga"), Kind: command.Public})
			l.done(&command.RoomCreate{Room: room(prefix + "opened"), By: from("olga"), Kind: command.Private})
			l.done(&command.RoomSet{Room: room(prefix + "opened"), By: from("olga"), Kind: new(command.Public)})
			first := say(prefix+"written", "olga", "hi")
			first.AutoCreate = command.Public
			l.done(first)
			return []string{prefix + "created", prefix + "opened", prefix + "written"}
		}
		l.raise(7)
		old := makeRooms("old")
		var many []command.Command
		for i := range migrationPage {
			old = append(old, fmt.Sprint("many", i))
			many = append(many, &command.RoomCreate{Room: room(old[len(old)-1]), By: from("olga"), Kind: command.Public})
		}
		l.as("a", many...)
		l.done(&command.RoomCreate{Room: room("open"), By: from("olga"), Kind: command.Public, Guest: command.GuestWrite})
		l.done(&command.RoomCreate{Room: room("shut"), By: from("olga"), Kind: command.Public, Guest: command.GuestNone})
		l.raise(8)
		for _, name := range old {
			expect(name, command.GuestRead)
		}
		fresh, pages := makeRooms("new"), 0
		for ; noError(l.s.HasUndecidedGuests()); pages++ {
			l.done(&command.DecideGuests{Guest: decision})
		}
		if pages != 2 {
			t.Errorf("%d pages, want 2", pages)
		}
		l.done(&command.DecideGuests{Guest: command.GuestNone + command.GuestRead - decision}) // of a former leader
		for _, name := range old {
			expect(name, decision)
		}
		for _, name := range append(fresh, "shut") {
			expect(name, command.GuestNone)
		}
		expect("open", command.GuestWrite)
	}
}
