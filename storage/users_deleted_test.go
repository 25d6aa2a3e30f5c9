package storage

import (
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Nobody can write to a deleted user, neither in an existing direct room nor in a new one. The other user can still
// read the room and delete their own messages.
func TestDeletedUserGetsNoMessages(t *testing.T) {
	for _, mode := range []command.DeleteMode{command.Anonymise, command.Erase} {
		l := newTestLog(t)
		dm := func(a, b, by string) *command.Append {
			c := say("dm~"+a+"~"+b, by, "hello")
			c.AutoCreate = command.Direct
			return c
		}
		l.done(dm("ann", "bob", "ann"))
		l.done(dm("ann", "bob", "bob"))
		again := dm("ann", "bob", "bob")
		again.CID = "c1"
		l.done(again)
		l.done(&command.SetState{Room: room("dm~ann~bob"), From: from("ann"), Key: "k", Data: []byte("1")})
		l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: mode})
		bob := command.Actor{User: "bob", Admin: true}
		for i, c := range []command.Command{
			dm("ann", "bob", "bob"), dm("ann", "eve", "eve"),
			&command.Append{Room: room("dm~ann~bob"), From: bob, Type: TypeEdit, Target: 2, Tail: []byte(`,"target":2,"data":{"text":"x"}`)},
			&command.Append{Room: room("dm~ann~bob"), From: from("bob"), Type: TypeReaction, Target: 1, Emoji: "x", Tail: []byte(`,"target":1,"data":{"emoji":"x"}`)},
			&command.SetState{Room: room("dm~ann~bob"), From: from("bob"), Key: "l", Data: []byte("1")},
		} {
			if r := l.do(c); r.Outcome != command.NotFound || r.Detail == "" {
				t.Errorf("%s, %d: %+v", mode, i, r)
			}
		}
		if r := l.done(again); !r.Duplicate {
			t.Errorf("what was said before: %+v", r)
		}
		l.done(&command.DeletePage{Key: someone("ann"), Run: 1, Leave: []string{"dm~ann~bob"}, To: command.DeletedTo{Room: "dm~ann~bob"}})
		l.done(&command.DeletePage{
			Key: someone("ann"), Run: 1, Room: "dm~ann~bob", Entries: []uint64{1}, States: []string{"k"}, To: command.DeletedTo{Room: "dm~ann~bob"}, Done: true,
		})
		l.done(&command.Append{Room: room("dm~ann~bob"), From: from("bob"), Type: TypeDelete, Target: 2, Tail: []byte(`,"target":2,"data":{}`)})
		all, err := l.s.View(room("dm~ann~bob")).Page(1, 9, 9, 1<<20)
		if err != nil || len(all) != 4 || all[0].User != DeletedUser {
			t.Errorf("%s: %d entries, %v", mode, len(all), err)
		}
		if v, err := l.s.State(room("dm~ann~bob"), "k"); err != nil || v != nil && v.ChangedBy("ann") {
			t.Errorf("%s: the name is on a state key: %+v, %v", mode, v, err)
		}
		l.done(&command.PutUser{Key: someone("ann"), By: command.Actor{User: "root", Admin: true}, Register: true, Again: true})
		l.done(dm("ann", "eve", "eve")) // the name has been assigned again
		checkStore(t, l.s)
	}
}

// The record of a deleted user lists the removed data, and when the deletion ended. Repeated pages do not count again.
func TestDeletionIsCountedFromLevel2(t *testing.T) {
	for _, level := range []int{1, 2} {
		l := newTestLog(t)
		if level > 1 {
			l.raise(level)
		}
		for _, user := range []string{"ann", "bob", "ann"} {
			l.done(say("r", user, "hello"))
		}
		l.done(&command.SetState{Room: room("r"), From: from("ann"), Key: "k", Data: []byte("1")})
		l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Erase})
		page := &command.DeletePage{Key: someone("ann"), Run: 1, Room: "r", Entries: []uint64{1, 2, 3}, States: []string{"k"}, To: command.DeletedTo{Room: "r", Seq: 3}}
		l.done(&command.DeletePage{Key: someone("ann"), Run: 1, Leave: []string{"r", "none"}})
		l.done(page)
		l.done(page)
		last := l.done(&command.DeletePage{Key: someone("ann"), Run: 1, Done: true})
		u, err := l.s.User("chat", "ann")
		if err != nil || u == nil {
			t.Fatalf("%+v, %v", u, err)
		}
		if level == 1 {
			if u.Removed != nil {
				t.Errorf("level 1 has %+v", u.Removed)
			}
			continue
		}
		if u.Removed == nil || u.Removed.Messages != 2 || u.Removed.States != 1 || u.Removed.Done == 0 {
			t.Errorf("%+v after %+v", u.Removed, last)
		}
		l.done(&command.PutUser{Key: someone("ann"), By: command.Actor{User: "root", Admin: true}, Register: true, Again: true})
		if u, err = l.s.User("chat", "ann"); err != nil || u.Removed != nil {
			t.Errorf("a new user has %+v, %v", u.Removed, err)
		}
		checkStore(t, l.s)
	}
}

func TestRewritesAreCountedFromLevel8(t *testing.T) {
	for level, want := range map[int]uint64{7: 0, 8: 2} {
		l := newTestLog(t)
		l.raise(level)
		for _, user := range []string{"ann", "bob", "ann"} {
			l.done(say("r", user, "hello"))
		}
		l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Erase})
		page := &command.DeletePage{Key: someone("ann"), Run: 1, Room: "r", Entries: []uint64{1, 2, 3}}
		l.done(page)
		l.done(page) // a retry changes no entry
		if r, err := l.s.Room(room("r")); err != nil || r.Rewrites != want {
			t.Errorf("level %d: %+v, %v; want %d rewrites", level, r, err, want)
		}
	}
}

// After any commands, a deletion leaves no key that begins with the namespace and the user, except the record that blocks
// the name.
func TestDeletionLeavesNoKeysOfTheUser(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newLog(t, openOn(t, vfs.NewMem()))
		defer func() { _ = l.s.Close() }()
		l.raise(since.Newest)
		for range 150 {
			c := drawCommand(t)
			if _, isPage := c.(*command.DeletePage); !isPage { // a random page could end a deletion before its rooms are left
				l.do(c)
			}
		}
		for _, name := range testRooms {
			l.do(holding(room(name), false)) // a deletion waits for a room on hold
			l.emptyRoom(room(name))
		}
		l.carry()
		for _, user := range testUsers {
			l.do(&command.DeleteUser{Key: someone(user), By: command.Actor{User: "root", Admin: true}, Mode: command.Anonymise})
			for _, name := range testRooms {
				l.do(&command.ResumeDeletion{Key: someone(user), Room: name})
			}
		}
		deletions, err := l.s.Deletions(len(testUsers))
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range deletions { // the steps of the leader
			l.done(&command.DeletePage{Key: d.Key, Run: d.Run, Leave: testRooms})
			if err := l.s.RecordsNaming(t.Context(), d.Key, func(keys [][]byte) error {
				l.done(&command.ForgetUser{Key: d.Key, Run: d.Run, Keys: keys})
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			l.done(&command.DeletePage{Key: d.Key, Run: d.Run, Done: true})
		}
		l.carry()
		for k := range dump(t, l.s) {
			for _, user := range testUsers {
				if k[0] != prefixUser && strings.HasPrefix(k[1:]+"\x00", "chat\x00"+user+"\x00") {
					t.Errorf("the key %q is left; give its row in records.go a deletion", k)
				}
			}
		}
	})
}

// A node can commit a user's activity or push token after the deletion.
func TestDeletedUserLeavesNoLateRecordsFromLevel2(t *testing.T) {
	for _, level := range []int{1, 2} {
		l := newTestLog(t)
		if level > 1 {
			l.raise(level)
		}
		first := say("r", "ann", "hello")
		first.RoomsPerDay = 5
		l.done(first)
		l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Erase})
		l.done(&command.Active{Users: []command.ActiveAt{{NS: "chat", User: "ann", At: 1}}})
		push := l.do(&command.SetPush{Session: SessionID{NS: "chat", User: "ann", Client: "phone"}, Provider: "fcm", Token: "t"})
		if refused := push.Outcome == command.Forbidden; refused != (level > 1) {
			t.Errorf("level %d answers a push token with %v", level, push.Outcome)
		}
		keys := dump(t, l.s)
		for _, k := range [][]byte{activeKey("chat", "ann"), pushKey("chat", "ann"), appendName(key(prefixUserCounts, "chat"), "ann")} {
			if _, stored := keys[string(k)]; stored != (level == 1) {
				t.Errorf("level %d: the key %q is stored: %v", level, k, stored)
			}
		}
	}
}
