package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestEmptyManagedRoomsLeaveTheMemory(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	put := func(name string) command.Command {
		return &command.RoomPut{
			Room: room(name), By: command.Actor{User: "svc~shop", Admin: true},
			SetsMembers: true, Members: []command.PutMember{{User: "bea"}, {User: "sam"}},
		}
	}
	for _, name := range []string{"empty", "written", "read"} {
		l.done(put(name))
	}
	l.done(say("written", "bea", "hello"))
	defer l.s.Pin(room("read")).Unpin()
	l.beQuiet()

	for name, want := range map[string]bool{"empty": false, "written": true, "read": true} {
		if got := l.s.rooms.cached(room(name)) != nil; got != want {
			t.Errorf("room %s is in memory: %v, want %v", name, got, want)
		}
	}
	if r := l.done(put("empty")); !r.Present {
		t.Errorf("the same command changes a room that has left the memory: %+v", r)
	}
	l.done(say("empty", "sam", "hello"))
}

func TestOnlyUsersWhoActStayInMemory(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	put := func(name string) {
		l.done(&command.RoomPut{
			Room: room("order"), By: command.Actor{User: "svc~shop", Admin: true}, SetsMembers: true,
			Members: []command.PutMember{{User: "bea", Name: name}, {User: "sam", Name: "Sam"}},
		})
	}
	put("Bea")
	if len(l.s.accounts) != 0 {
		t.Errorf("%d accounts are in memory before anybody has written", len(l.s.accounts))
	}
	l.done(say("order", "bea", "hello"))
	put("Beatrix")
	if got := l.s.accounts[someone("bea")]; got == nil || got.name != "Beatrix" {
		t.Errorf("the account of a writer after a new name is %+v", got)
	}
}
