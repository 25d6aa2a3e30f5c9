package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestKeyPackagesNameTheirLoginFromLevel5(t *testing.T) {
	phone := SessionID{NS: "chat", User: "ann", Client: "phone"}
	own := &command.Login{ID: "1", Device: "phone"}
	for level, want := range map[int]string{4: "[first foreign own]spare", 5: "[first own]"} {
		for _, laptop := range []*command.Login{{ID: "2", Device: "laptop"}, {ID: "2", Client: "laptop"}} {
			l := newTestLog(t)
			l.raise(level)
			l.done(&command.PutDeviceKeys{Device: phone, Keys: []byte("1"), Login: own})
			l.done(&command.AddKeyPackages{Device: phone, Packages: []string{"first"}, Login: own})
			l.done(&command.AddKeyPackages{Device: phone, Packages: []string{"foreign"}, LastResort: "spare", Login: laptop})
			last := l.done(&command.AddKeyPackages{Device: phone, Packages: []string{"own"}, Login: own})
			l.done(&command.Logout{Key: someone("ann"), Device: "laptop"})
			got, err := l.s.KeyPackages(phone)
			if err != nil || fmt.Sprint(got.Unused, got.LastResort) != want || (got.Upload > last.Upload()) != (level == 5) {
				t.Errorf("level %d: %+v, %v", level, got, err)
			}
		}
	}
}

func TestDeletionEndsLinksAndSourcesFromLevel5(t *testing.T) {
	for level, want := range map[int]string{4: "0", 5: "1erase"} {
		l := newTestLog(t)
		l.raise(level)
		imported := []command.Attribute{{Name: AttributeSlackID, Value: []byte(`"merged:U1"`)}}
		l.done(&command.PutUser{Key: someone("ann"), By: from("ann"), Set: imported})
		l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Erase})
		u, _ := l.s.User("chat", "ann")
		if mode, err := l.s.DeletedSource("chat", "slack:U1"); err != nil || fmt.Sprint(u.Lapses, mode) != want {
			t.Errorf("level %d: %d lapses, mode %q, %v", level, u.Lapses, mode, err)
		}
	}
}

func TestContactEndsMailedLoginsFromLevel5(t *testing.T) {
	const talk, visitor = "talk.0123456789abcdef", "visitor.0123456789abcdef"
	for _, level := range []int{4, 5} {
		l := newTestLog(t)
		l.raise(level)
		desk := command.Actor{User: command.SupportUser, Admin: true}
		l.done(&command.RoomCreate{Room: room(talk), By: desk, Kind: command.Private, Members: []string{visitor}})
		contact := say(talk, visitor, "")
		contact.Type = command.TypeContact
		l.done(contact)
		u, err := l.s.User("chat", visitor)
		if ended := u != nil && u.HasEnded(&command.Login{Device: command.MailDevice}); err != nil || ended != (level == 5) {
			t.Errorf("level %d: %+v, %v", level, u, err)
		}
	}
}

// The proposing node may not know the newest records, so Apply checks them again.
func TestApplyChecksNewNamesAndMakers(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	l.done(seen("lee", "Mia", "", 1))
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Private, Members: []string{"bob"}})
	l.carry()
	admin, maker := command.Actor{User: "root", Admin: true}, &command.LinkMaker{User: "root"}
	for user, want := range map[string]command.Outcome{
		"lee": command.Conflict, "Lee": command.Conflict, "bob": command.Conflict, "mia": command.Done,
	} {
		c := &command.PutUser{Key: someone(user), By: admin, IsNew: true, Link: []byte{1}, LinkTTL: 1e6, LinkMaker: maker}
		if r := l.do(c); r.Outcome != want {
			t.Errorf("%s: %+v", user, r)
		}
	}
	l.done(&command.Logout{Key: someone("root"), Password: "left the users file"})
	use := &command.PutUser{Key: someone("mia"), By: from("mia"), IfLink: []byte{1}, Hash: new("h")}
	if r := l.do(use); r.Outcome != command.Outdated {
		t.Errorf("the use of the link: %+v", r)
	}
}

func TestImportAddsNoDeletedUserFromLevel5(t *testing.T) {
	for level, want := range map[int]Role{4: command.RoleMember, 5: ""} {
		l := newTestLog(t)
		l.raise(level)
		direct, admin := room("dm~ann~bob"), command.Actor{User: "root", Admin: true}
		l.done(&command.DeleteUser{Key: someone("bob"), By: admin, Mode: command.Erase})
		begin := &command.ImportRoom{Kind: command.Direct}
		entry := command.ImportEntry{Type: TypeText, From: from("ann"), Tail: []byte(`,"data":{}`)}
		l.done(&command.ImportHistory{
			Room: direct, By: admin, Source: "old", Begin: begin, End: true,
			Messages: []command.HistoryMessage{{ID: 1, Entry: entry}},
		})
		if m, err := l.s.Member(direct, "bob"); err != nil || m.Role != want {
			t.Errorf("level %d: %+v, %v", level, m, err)
		}
	}
}

func TestNameIsTakenWithinItsBatch(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	batch := l.s.begin()
	defer batch.close()
	batch.dispatch(seen("Lee", "", "", 1))
	batch.dispatch(say("r", "ann", "hello"))
	batch.dispatch(&command.RoomCreate{Room: room("s"), By: from("cyd"), Kind: command.Private, Members: []string{"bob"}})
	for id := batch.meta.FollowedUp + 1; id <= batch.meta.Outbox; id++ {
		batch.dispatch(&command.FollowUp{ID: id})
	}
	for _, user := range []string{"lee", "ann", "bob"} {
		if batch.isNameFree(&command.PutUser{Key: someone(user)}, nil) {
			t.Errorf("%s is free", user)
		}
	}
}

func TestTokensForADeletedUserEndFromLevel5(t *testing.T) {
	for level, want := range map[int]string{4: "[false false false]", 5: "[true true false]"} {
		l := newTestLog(t)
		l.raise(level)
		admin := command.Actor{User: "root", Admin: true}
		deletion := &command.DeleteUser{Key: someone("dan"), By: admin, Mode: command.Erase}
		issueThen := func(wait int64, c command.Command) (hasEnded bool) {
			l.now += 60_000
			token := &command.Login{External: true, Issued: l.now / 1000}
			l.now += wait
			l.done(c)
			u, _ := l.s.User("chat", "dan")
			if u.Deletion != nil {
				l.done(&command.DeletePage{Key: u.Key, Run: u.Deletion.Run, Done: true})
			}
			return u.HasEnded(token)
		}
		creation := &command.PutUser{Key: someone("dan"), By: admin, Register: true, Again: true}
		issueThen(0, deletion)
		got := []bool{issueThen(0, deletion), issueThen(issuerSkew, creation)}
		issueThen(0, deletion)
		got = append(got, issueThen(issuerSkew-1000, creation))
		if fmt.Sprint(got) != want {
			t.Errorf("level %d: %v", level, got)
		}
	}
}
