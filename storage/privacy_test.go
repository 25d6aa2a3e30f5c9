package storage

import (
	"bytes"
	"encoding/json"
	"fmt"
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

func TestRecordsOfADeskLoseTheirStaffFromLevel4(t *testing.T) {
	const data = `{"conversation":"ann","operator":"%s","bot":"%s","score":1}`
	beforeAndAtLevel4(t, func(l *testLog, level int) {
		k, job := room("desk"), command.Actor{User: command.SupportUser, Admin: true}
		l.done(&command.RoomCreate{Room: k, By: job, Kind: command.Public})
		gone := map[int]string{3: "ann", 4: DeletedUser}[level]
		rows := []struct {
			by        command.Actor
			was, want string
		}{
			{job, fmt.Sprintf(data, "ann", "anna"), fmt.Sprintf(data, gone, "anna")},
			{job, fmt.Sprintf(data, "bob", "ann"), fmt.Sprintf(data, "bob", gone)},
			{from("bob"), fmt.Sprintf(data, "ann", "ann"), fmt.Sprintf(data, "ann", "ann")},
		}
		var seqs []uint64
		for _, row := range rows {
			seqs = append(seqs, l.done(&command.Append{Room: k, From: row.by, Type: "closed", Tail: []byte(`,"data":` + row.was)}).Seq)
		}
		l.done(&command.DeleteUser{Key: someone("ann"), By: byAdmin, Mode: command.Anonymise})
		deletion := noError(l.s.Deletions(1))[0]
		l.done(&command.DeletePage{Key: deletion.Key, Run: deletion.Run, Room: k.Room, Entries: seqs})
		for i, row := range rows {
			var got struct{ Data json.RawMessage }
			if l.json(k.Room, seqs[i], &got); string(got.Data) != row.want {
				t.Errorf("level %d: the record is %s, want %s", level, got.Data, row.want)
			}
		}
	})
}

func TestAnonymousVisitorGoesWithTheConversationFromLevel4(t *testing.T) {
	for _, c := range []struct {
		owner, id string
		isErased  bool
	}{
		{command.SupportUser, strings.Repeat("a", 16), true},
		{command.SupportUser, strings.Repeat("a", 24), false},
		{"bob", strings.Repeat("a", 16), false},
	} {
		beforeAndAtLevel4(t, func(l *testLog, level int) {
			k, visitor := room(command.TalkPrefix+c.id), command.VisitorPrefix+c.id
			l.done(&command.RoomCreate{Room: k, By: command.Actor{User: c.owner, Admin: true}, Kind: command.Private, Members: []string{visitor}})
			l.done(&command.RoomDelete{Room: k, By: byAdmin})
			u := noError(l.s.User(k.NS, visitor))
			if isErased := u != nil && u.Deleted == command.Erase; isErased != (c.isErased && level == 4) {
				t.Errorf("level %d, %+v: the visitor is %+v", level, c, u)
			}
		})
	}
}
