package storage

import (
	"slices"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// The filter finds the members with push tokens, whether Apply or the start of the store has filled it.
func TestUsersWithPush(t *testing.T) {
	l := newTestLog(t)
	l.done(say("club", "ann", "hello"))
	for _, user := range []string{"bob", "cat"} {
		l.done(&command.Join{Room: room("club"), By: from(user)})
	}
	if users, err := l.s.UsersWithPush(room("club")); len(users) > 0 || err != nil || l.s.AnyoneMayHavePush() || l.s.MayHavePush("chat", "ann") {
		t.Fatalf("without tokens the store finds %v, %v", users, err)
	}
	for _, user := range []string{"ann", "cat", "stranger"} {
		l.done(&command.SetPush{Session: SessionID{NS: "chat", User: user, Client: "phone"}, Provider: "fcm", Token: user})
	}
	for _, filler := range []string{"Apply", "the start"} {
		users, err := l.s.UsersWithPush(room("club"))
		users = slices.DeleteFunc(users, func(u string) bool { return u == "bob" && l.s.MayHavePush("chat", u) }) // a collision of hashes
		if !slices.Equal(users, []string{"ann", "cat"}) || err != nil || !l.s.AnyoneMayHavePush() || !l.s.MayHavePush("chat", "stranger") {
			t.Errorf("after %s the store finds %v, %v", filler, users, err)
		}
		l.s.hasPushUsers.Store(false)
		if err := l.s.loadPushUsers(); err != nil {
			t.Fatal(err)
		}
	}
}
