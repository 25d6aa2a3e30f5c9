package storage

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

func drawChoices(t *rapid.T, r RoomKey, user string) *command.SetChoices {
	flag := rapid.Ptr(rapid.Bool(), true)
	return &command.SetChoices{
		Room: r, User: user, Notify: new(command.Notify(rapid.IntRange(0, 4).Draw(t, "notify"))), Seconds: rapid.Uint32Range(0, 1).Draw(t, "seconds"),
		Pinned: flag.Draw(t, "pinned"), Archived: flag.Draw(t, "archived"), Hidden: flag.Draw(t, "hidden"), MarkedUnread: flag.Draw(t, "unread"),
	}
}

// newListLog returns a log at a level with the public room r of ann, whose members bob and cat have read everything.
func newListLog(t *testing.T, level int) *testLog {
	t.Helper()
	l := newTestLog(t)
	l.raise(level)
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Public})
	l.done(&command.Join{Room: room("r"), By: from("bob")})
	l.done(&command.Join{Room: room("r"), By: from("cat")})
	l.carry()
	return l
}

// ownRoom returns a room of a member with their mark, as it is on the disk.
func (l *testLog) ownRoom(t *testing.T, name, user string) (found MarkedRoom) {
	t.Helper()
	if err := l.s.MarkedRooms("chat", user, func(r MarkedRoom) bool {
		found = r
		return r.Key.Room != name
	}); err != nil || found.Room == nil || found.Key.Room != name {
		t.Fatalf("%s is not in room %s: %v", user, name, err)
	}
	return found
}

func TestNotifyAndBadge(t *testing.T) {
	l := newListLog(t, 3)
	l.done(say("r", "ann", "one"))
	l.done(say("r", "ann", "two"))
	l.done(mentioning(say("r", "ann", "three"), "bob"))
	choose := func(c command.SetChoices) {
		c.Room, c.User = room("r"), "bob"
		l.done(&c)
	}
	want := func(what, expected string) {
		t.Helper()
		r := l.ownRoom(t, "r", "bob")
		if got := fmt.Sprint(r.Mark.Choices().At(r.Room, l.now).EffectiveNotify(r.Room), " ", r.Badge(l.now)); got != expected {
			t.Errorf("%s: %s, want %s", what, got, expected)
		}
	}
	want("no choice", "all 3")
	l.done(&command.RoomSet{Room: room("r"), By: from("ann"), Notify: new(command.NotifyMentions)})
	want("default of the room", "mentions 1")
	choose(command.SetChoices{Notify: new(command.NotifyNone), Seconds: 60, MarkedUnread: new(true)})
	want("own choice", "none 0")
	l.now += 60_000
	want("after its end", "mentions 1")
	choose(command.SetChoices{Notify: new(command.NotifyAll)})
	want("own choice of all", "all 3")
	choose(command.SetChoices{Archived: new(true)})
	want("archived", "mentions 1")
	l.read("r", "bob", 99, 0)
	want("read", "mentions 0")
	choose(command.SetChoices{MarkedUnread: new(true)})
	l.read("r", "bob", 99, 99)
	want("marked as unread, and the mark has not moved", "mentions 1")
	l.done(say("r", "bob", "four"))
	want("an own message moves the mark", "mentions 0")

	l.done(&command.Leave{Room: room("r"), By: from("bob")})
	if r := l.do(&command.SetChoices{Room: room("r"), User: "bob", Pinned: new(true)}); r.Outcome != command.NotMember {
		t.Errorf("a former member: %+v", r)
	}
	l.done(&command.Join{Room: room("r"), By: from("bob")})
	if m := l.ownRoom(t, "r", "bob").Mark; m.HasExtra() {
		t.Errorf("choices outlive the membership: %+v", m.Choices())
	}
}

func TestLargeRoomNotifiesOfMentions(t *testing.T) {
	for members, want := range map[uint64]command.Notify{100: command.NotifyAll, 101: command.NotifyMentions} {
		r := &Room{settings: settings{Kind: command.Public, Members: members}}
		if got, chosen := (Choices{}).EffectiveNotify(r), (Choices{}).ChosenNotify(r); got != want || chosen != command.NotifyDefault {
			t.Errorf("%d members: %s, chosen %s", members, got, chosen)
		}
	}
}

func TestMessageBringsOnlyHiddenDirectRoomBack(t *testing.T) {
	l := newListLog(t, 3)
	for name, staysHidden := range map[string]bool{"dm~ann~bob": false, "r": true} {
		message := say(name, "ann", "hi")
		message.AutoCreate = command.Direct
		seq := l.done(message).Seq
		l.done(&command.SetChoices{Room: room(name), User: "bob", Hidden: new(true)})
		isHidden := func() bool {
			r := l.ownRoom(t, name, "bob")
			return r.Mark.Choices().At(r.Room, l.now).HiddenBefore > 0
		}
		if l.done(changeOf(room(name), "ann", TypeReaction, seq, "x")); !isHidden() {
			t.Errorf("%s is not hidden after a reaction", name)
		}
		if l.done(message); isHidden() != staysHidden {
			t.Errorf("%s after a message: hidden is %t", name, !staysHidden)
		}
	}
}

func TestMembersAtAll(t *testing.T) {
	l := newListLog(t, 3)
	want := func(after string, limit int, users ...string) {
		t.Helper()
		if got, err := l.s.MembersAtAll(room("r"), after, limit); err != nil || !slices.Equal(got, users) {
			t.Errorf("after %q: %v %v, want %v", after, got, err, users)
		}
	}
	for _, user := range []string{"ann", "bob", "cat"} {
		l.done(&command.SetChoices{Room: room("r"), User: user, Notify: new(command.NotifyAll)})
	}
	want("", 2, "ann", "bob")
	want("bob", 2, "cat")
	l.done(&command.SetChoices{Room: room("r"), User: "ann", Notify: new(command.NotifyNone)})
	l.as("a", &command.Leave{Room: room("r"), By: from("bob")}, &command.Join{Room: room("r"), By: from("bob")})
	want("", 9, "cat")
}
