package storage

import (
	"bytes"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// beforeAndAtLevel4 runs f with a new log at level 3, and with another at level 4.
func beforeAndAtLevel4(t *testing.T, f func(l *testLog, level int)) {
	for _, level := range []int{3, 4} {
		l := newTestLog(t)
		l.raise(level)
		f(l, level)
		l.carry()
		l.verify()
	}
}

func TestStrangersReachNoInboxFromLevel4(t *testing.T) {
	beforeAndAtLevel4(t, func(l *testLog, level int) {
		l.done(ruled(command.SetRules{WriteToStrangers: new(command.OnlyContacts), AcceptInvitations: new(true)}))
		for _, pair := range [][2]string{{"bob", "cat"}, {"cat", "bob"}} {
			l.done(&command.Contact{NS: "chat", User: pair[0], Other: pair[1], On: true})
			l.carry()
		}
		for _, by := range []command.Actor{from("ann"), from("cat"), byAdmin} {
			k, had := room(by.User), len(l.inbox("bob"))
			l.done(&command.RoomCreate{Room: k, By: by, Kind: command.Private})
			l.done(&command.Moderate{Room: k, By: by, Act: command.ActInvite, User: "bob", Reason: "words"})
			l.done(&command.Moderate{Room: k, By: by, Act: command.ActBan, User: "bob", Reason: "words"})
			l.carry()
			got := strings.Join(l.inbox("bob")[had:], "\n")
			wantWords, wantBans := 2, 1
			if level == 4 && by.User == "ann" {
				wantWords, wantBans = 0, 0
			}
			if strings.Count(got, "words") != wantWords || strings.Count(got, "banned") != wantBans || !strings.Contains(got, InboxInvitation) {
				t.Errorf("level %d, from %s: the inbox has\n%s", level, by.User, got)
			}
		}
	})
}

func TestHiddenMessagesCannotBeChangedFromLevel4(t *testing.T) {
	for _, typ := range []string{TypeEdit, TypeReaction, TypeDelete} {
		beforeAndAtLevel4(t, func(l *testLog, level int) {
			k := room("r")
			l.done(&command.RoomCreate{Room: k, By: from("ann"), Kind: command.Private})
			hidden := l.done(say("r", "ann", "old")).Seq
			l.done(&command.Clear{Room: k, By: from("ann"), Seq: hidden})
			shown := l.done(say("r", "ann", "new")).Seq
			want := map[int]command.Outcome{3: command.Done, 4: command.NotFound}[level]
			if got := l.do(changeOf(k, "ann", typ, hidden, "👍")).Outcome; got != want {
				t.Errorf("level %d: %s of a hidden message is %v, want %v", level, typ, got, want)
			}
			l.done(changeOf(k, "ann", typ, shown, "👍"))
			l.done(changeOf(k, "root", TypeReaction, map[int]uint64{3: l.done(say("r", "ann", "last")).Seq, 4: hidden}[level], "👍"))
		})
	}
}

func TestDeletedRoomLosesItsNameFromLevel4(t *testing.T) {
	beforeAndAtLevel4(t, func(l *testLog, level int) {
		l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Private, Name: "A Customer"})
		l.done(&command.RoomDelete{Room: room("r"), By: from("ann")})
		l.carry()
		isLeft := false
		for _, value := range dump(t, l.s) {
			isLeft = isLeft || bytes.Contains(value, []byte("A Customer"))
		}
		if isLeft != (level == 3) {
			t.Errorf("level %d: the store has the name: %v", level, isLeft)
		}
	})
}

func TestErasureLeavesTheStateOfADeskFromLevel4(t *testing.T) {
	for _, c := range []struct {
		owner, writer string
		stays         bool
	}{
		{command.SupportUser, "ann", true},
		{command.SupportUser, command.VisitorPrefix + "1", false},
		{"bob", "ann", false},
	} {
		beforeAndAtLevel4(t, func(l *testLog, level int) {
			k := room("r")
			l.done(&command.RoomCreate{Room: k, By: command.Actor{User: c.owner, Admin: true}, Kind: command.Private})
			l.done(&command.Moderate{Room: k, By: byAdmin, Act: command.ActInvite, User: c.writer})
			l.done(&command.SetState{Room: k, From: from(c.writer), Key: "k", Data: []byte(`"value"`)})
			l.done(&command.DeleteUser{Key: someone(c.writer), By: byAdmin, Mode: command.Erase})
			deletion := noError(l.s.Deletions(1))[0]
			l.done(&command.DeletePage{Key: deletion.Key, Run: deletion.Run, Room: k.Room, States: []string{"k"}})
			v := noError(l.s.State(k, "k"))
			if bytes.Contains(v.JSON, []byte(`"value"`)) != (c.stays && level == 4) || v.ChangedBy(c.writer) {
				t.Errorf("level %d, %+v: the key is %s", level, c, v.JSON)
			}
		})
	}
}
