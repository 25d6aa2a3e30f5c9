package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func (l *testLog) expectAccepted(name, user string, want bool) {
	l.t.Helper()
	r, err := l.s.Room(room(name))
	if err != nil {
		l.t.Fatalf("room %s: %v", name, err)
	}
	if got, err := l.s.HasAccepted(r, user); got != want || err != nil {
		l.t.Fatalf("%s has accepted %s: %v, %v", user, name, got, err)
	}
}

func TestAddedMemberMustAcceptFromLevel8(t *testing.T) {
	for _, level := range []int{7, 8} {
		l := newTestLog(t)
		l.raise(level)
		g, members := room("g"), []string{"joiner", "program", "reader", "writer"}
		l.done(&command.RoomCreate{Room: g, By: from("tom"), Kind: command.Private, Members: members})
		l.done(say("g", "tom", "hi"))
		direct := say("dm~sam~vera", "sam", "hi")
		direct.AutoCreate = command.Direct
		l.done(direct)
		l.expectAccepted("g", "tom", true)
		l.expectAccepted("dm~sam~vera", "sam", true)
		l.expectAccepted("dm~sam~vera", "vera", false)
		for _, user := range members {
			l.expectAccepted("g", user, false)
		}

		silent := say("g", "program", "handshake")
		silent.Tail = append([]byte(command.SilentTail), silent.Tail...)
		l.done(silent)
		l.done(&command.Marks{Marks: []command.MarkOf{
			{Room: g, User: "reader", Read: 99}, {Room: g, User: "program", Delivered: 99},
		}})
		l.done(say("g", "writer", "hello"))
		l.done(say("dm~sam~vera", "vera", "hello"))
		l.done(&command.Join{Room: g, By: from("joiner")})
		l.expectAccepted("g", "program", false)
		l.expectAccepted("g", "writer", true)
		l.expectAccepted("dm~sam~vera", "vera", true)
		l.expectAccepted("g", "reader", level == 7)
		l.expectAccepted("g", "joiner", level == 8)

		l.raise(8)
		l.done(&command.Join{Room: g, By: from("joiner")})
		l.expectAccepted("g", "joiner", true)
		l.expectAccepted("g", "reader", level == 7)
		l.done(&command.Leave{Room: g, By: from("writer")})
		l.done(&command.Moderate{Room: g, By: from("tom"), Act: command.ActInvite, User: "writer"})
		l.expectAccepted("g", "writer", false)
	}
}

func TestClearedHistoryOutlastsTheMembershipFromLevel8(t *testing.T) {
	r, bob, ann := room("r"), from("bob"), from("ann")
	for name, away := range map[string][]command.Command{
		"leave": {&command.Leave{Room: r, By: bob}},
		"kick":  {&command.Moderate{Room: r, By: ann, Act: command.ActKick, User: "bob"}},
		"ban": {
			&command.Moderate{Room: r, By: ann, Act: command.ActBan, User: "bob"},
			&command.Moderate{Room: r, By: ann, Act: command.ActUnban, User: "bob"},
		},
	} {
		for level, want := range map[int]uint64{7: 0, 8: 2} {
			l := newTestLog(t)
			l.raise(level)
			expect := func(want uint64) {
				t.Helper()
				if m, err := l.s.Member(r, "bob"); m.Role == "" || m.Cleared != want || err != nil {
					t.Errorf("after a %s at cluster level %d: %+v, %v", name, level, m, err)
				}
			}
			l.done(say("r", "ann", "hi"))
			l.done(&command.Join{Room: r, By: bob})
			l.done(&command.Clear{Room: r, By: bob, Seq: 2})
			for _, back := range []command.Command{
				&command.Join{Room: r, By: bob}, &command.Moderate{Room: r, By: ann, Act: command.ActInvite, User: "bob"},
			} {
				l.as("a", away...)
				l.done(back)
				expect(want)
			}

			l.as("a", away...)
			l.done(&command.RoomDelete{Room: r, By: ann})
			l.done(say("r", "ann", "a new room"))
			l.done(&command.Clear{Room: r, By: ann, Seq: 99})
			l.done(&command.Join{Room: r, By: bob})
			expect(0)
		}
	}
}
