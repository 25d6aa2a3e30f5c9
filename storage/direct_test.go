package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestDirectRoomMembersCannotChange(t *testing.T) {
	const dm = "dm~max~olga"
	l := newTestLog(t)
	there := func(by string, a command.Act, user string) *command.Moderate {
		c := act(by, a, user)
		c.Room = room(dm)
		return c
	}
	first := say(dm, "olga", "hi")
	first.AutoCreate = command.Direct
	l.done(first)
	if r := l.do(&command.Leave{Room: room(dm), By: from("max")}); r.Outcome != command.Conflict {
		t.Errorf("left: %+v", r)
	}
	if r := l.do(&command.Join{Room: room(dm), By: command.Actor{User: "root", Admin: true}}); r.Outcome != command.Conflict {
		t.Errorf("joined by an admin: %+v", r)
	}
	for a, user := range map[command.Act]string{command.ActInvite: "zoe", command.ActKick: "max"} {
		if r := l.do(there("root", a, user)); r.Outcome != command.Conflict {
			t.Errorf("%s: %+v", a, r)
		}
	}
	l.done(there("root", command.ActBan, "max"))
	if r := l.do(say(dm, "max", "hi")); r.Outcome != command.Banned || l.count(dm) != 2 {
		t.Errorf("banned by an admin: %+v, %d members", r, l.count(dm))
	}
	l.done(there("root", command.ActUnban, "max"))
	l.done(say(dm, "max", "hi"))
}

func TestDirectRoomIsCreated(t *testing.T) {
	l := newTestLog(t)
	c := say("dm~ann~bob", "bob", "hi")
	c.AutoCreate = command.Direct
	if r := l.done(c); r.Seq != 1 || !r.Created {
		t.Errorf("%+v", r)
	}
	l.settle()
	for _, u := range []string{"ann", "bob"} {
		if rooms := l.rooms(u); len(rooms) != 1 || rooms[0].Role != command.RoleMember || rooms[0].Since != 0 {
			t.Errorf("%s: %+v", u, rooms)
		}
	}
	l.done(say("dm~ann~bob", "ann", "hi too"))
	for room, by := range map[string]string{
		"dm~ann~bob": "eve", "dm~bob~ann": "ann", "dm~ann~ann": "ann", "dm~ann": "ann", "dm~ann~bob~eve": "ann", "other": "ann", "dm~~ann": "ann",
	} {
		c := say(room, by, "hi")
		c.AutoCreate = command.Direct
		if r := l.do(c); r.Outcome == command.Done {
			t.Errorf("%s in %s: %+v", by, room, r)
		}
	}
}

func TestRoomWithOneselfFromLevel3(t *testing.T) {
	l := newTestLog(t)
	note := func(by string) command.Result {
		c := say("dm~ann~ann", by, "milk")
		c.AutoCreate = command.Direct
		return l.do(c)
	}
	l.raise(2)
	if r := note("ann"); r.Outcome != command.Forbidden {
		t.Errorf("level 2: %+v", r)
	}
	l.raise(3)
	if r := note("bob"); r.Outcome != command.Forbidden {
		t.Errorf("another user: %+v", r)
	}
	if r := note("ann"); !r.Created {
		t.Fatalf("level 3: %+v", r)
	}
	l.settle()
	if r, err := l.s.Room(room("dm~ann~ann")); err != nil || r.Members != 1 || r.Kind != command.Direct || len(l.rooms("ann")) != 1 {
		t.Errorf("%+v, %v", r, err)
	}
}
