package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func (l *testLog) expectUsage(want Usage) {
	l.t.Helper()
	got := l.s.Usage("chat")
	got.MessageBytes = 0 // verify compares it
	if got != want {
		l.t.Fatalf("the usage is %+v, want %+v", got, want)
	}
	l.verify()
}

func TestUsageFollowsEachChange(t *testing.T) {
	l, r := newTestLog(t), room("r")
	l.raise(since.Newest)
	l.done(seen("ann", "Ann", "", 1))
	l.done(&command.PutUser{Key: someone("ann"), By: byAdmin, Name: new("Anne")})
	l.done(&command.Logout{Key: someone("nobody"), All: true})
	for _, letter := range []string{"a", "b", "c"} {
		l.done(upload(r, "ann", letter))
		l.done(withFiles(say("r", "ann", letter), letter))
	}
	l.done(changeOf(r, "ann", TypeEdit, 3, "new"))
	l.done(&command.Join{Room: r, By: from("bob")})
	l.done(say("other", "bob", "hello"))
	l.expectUsage(Usage{Users: 1, Rooms: 2, Messages: 4, FileBytes: 3})

	l.done(changeOf(r, "ann", TypeDelete, 2, ""))
	l.expectUsage(Usage{Users: 1, Rooms: 2, Messages: 4, FileBytes: 2})
	l.done(&command.Trim{Room: r, Upto: 2, MaxCount: 1})
	l.dropDueFiles()
	l.expectUsage(Usage{Users: 1, Rooms: 2, Messages: 2, FileBytes: 1})
	l.done(&command.RoomDelete{Room: r, By: byAdmin})
	l.dropDueFiles()
	l.expectUsage(Usage{Users: 1, Rooms: 1, Messages: 1})
	l.done(say("r", "bob", "again"))
	l.done(&command.DeleteUser{Key: someone("ann"), By: byAdmin, Mode: command.Erase})
	l.expectUsage(Usage{Rooms: 2, Messages: 2})
	l.done(&command.Place{NS: "chat", State: command.NamespaceDeleted, IsConfirmed: true})
	l.dropAll("chat")
	l.expectUsage(Usage{})
}

// Commands arrive between the pages, on both sides of the last counted record.
func TestUsageIsCountedFromLevel8(t *testing.T) {
	filler := func(i int) (all []command.Command) { // sorts among the users, rooms and files of drawCommand
		name := fmt.Sprint([]string{"a", "r"}[i%2], "-", i)
		return append(all, seen(name, "", "", 1), upload(room(name), "a", "a"), withFiles(say(name, "a", "x"), "a"))
	}
	rapid.Check(t, func(t *rapid.T) {
		l := newLog(t, openOn(t, vfs.NewMem()))
		defer func() { _ = l.s.Close() }()
		l.boot("a")
		l.raise(since.Usage - 1)
		var old []command.Command
		for i := range rapid.SampledFrom([]int{0, 200, 400, 600}).Draw(t, "old rooms") {
			old = append(old, filler(i)...)
		}
		some := rapid.SliceOfN(rapid.Custom(drawCommand), 1, 15)
		l.as("a", append(old, some.Draw(t, "before")...)...)
		if got := l.s.Usage("chat"); got != (Usage{}) {
			t.Fatalf("below cluster level 8 the usage is %+v", got)
		}
		for l.raise(since.Usage); l.s.IsCountingUsage(); l.done(&command.CountUsage{}) {
			l.as("a", some.Draw(t, "between")...)
		}
		l.as("a", some.Draw(t, "after")...)
		if got := l.s.Usage("chat"); got.Rooms < int64(len(old)/3) {
			t.Fatalf("the usage is %+v", got)
		}
		l.verify()
	})
}

func TestActiveUsersAreCountedByMonth(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.Usage - 1)
	activeOn := func(month time.Month, users ...string) {
		l.now = time.Date(2027, month, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
		for _, user := range users {
			l.done(&command.Active{Users: []command.ActiveAt{{NS: "chat", User: user, At: l.now}}})
			l.now += 1000
		}
	}
	activeOn(time.January, "ann", "bob", "cat")
	activeOn(time.February, "ann")
	l.raise(since.Usage)
	activeOn(time.February, "ann", "bob", "bob")
	activeOn(time.April, "bob", "dan", "bob")
	got := ""
	noError(0, l.s.ActiveUsers("chat", 0, func(m Month, users int64) { got += fmt.Sprint(m, "=", users, " ") }))
	if want := "2027-02=2 2027-04=2 "; got != want {
		t.Errorf("the months are %s, want %s", got, want)
	}
}

func TestVerifyFindsAWrongUsage(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.Newest)
	l.done(say("r", "ann", "hello"))
	noError(0, l.s.changeOffline(func(t *tx) { t.changeUsage("chat", Usage{}, Usage{Messages: 1}) }))
	noError(0, l.s.Close())
	if _, found := faults(t, l.s.opts.FS); len(found) != 1 || !strings.Contains(found[0].Error(), "Messages:2") {
		t.Errorf("verify finds %v", found)
	}
}

func TestLimitsRefuseOnlyWhatAddsUsersOrFiles(t *testing.T) {
	l, r := newTestLog(t), room("r")
	l.raise(since.Newest)
	l.done(&command.PutNamespace{NS: "chat", MaxUsers: new(int64(2)), MaxFileBytes: new(int64(1))})
	l.done(seen("ann", "", "", 1))
	put := func(users ...string) *command.RoomPut {
		c := &command.RoomPut{Room: room("order"), By: byAdmin, SetsMembers: true}
		for _, user := range users {
			c.Members = append(c.Members, command.PutMember{User: user, Name: "Somebody"})
		}
		return c
	}
	l.expectOutcome(command.Limit, put("bob", "cat"))
	l.done(put("ann", "bob"))
	l.done(upload(r, "ann", "a"))
	l.done(withFiles(say("r", "ann", "a file"), "a"))
	l.done(seen("cat", "", "", 1))
	for _, c := range []command.Command{
		put("cat"), upload(r, "bob", "b"), uploadAvatar(r, "ann", "c"),
		&command.PutUser{Key: someone("cat"), By: byAdmin, Register: true},
		&command.SSOLogin{Key: someone("cat"), Issuer: "i", Subject: "s"},
	} {
		if got := l.do(c); got.Outcome != command.Limit || !strings.Contains(got.Detail, "its limit max_") {
			t.Errorf("%T at the limit: %+v", c, got)
		}
	}
	l.expectUsage(Usage{Users: 2, Rooms: 2, Messages: 1, FileBytes: 1})

	l.done(&command.PutUser{Key: someone("ann"), By: byAdmin, Name: new("Anne")})
	l.done(changeOf(r, "ann", TypeDelete, 1, ""))
	l.done(upload(r, "ann", "b"))
	l.done(&command.DeleteUser{Key: someone("bob"), By: byAdmin, Mode: command.Erase})
	l.done(&command.PutUser{Key: someone("cat"), By: byAdmin, Register: true})
}

func TestRestoreOfAnOlderLevelHoldsAndSuspendsNothing(t *testing.T) {
	for _, level := range []int{since.Holds - 1, since.Holds} {
		l := newTestLog(t)
		l.raise(level)
		l.done(say("r", "ann", "hello"))
		later := []Undone{{Kind: SuspendedNamespace, NS: "chat"}, {Kind: HeldRoom, NS: "chat", Room: "r"}}
		noError(0, l.s.Reapply(later))
		want, r := level == since.Holds, noError(l.s.Room(room("r")))
		if later[0].IsApplied != want || later[1].IsApplied != want ||
			l.s.IsSuspended("chat") != want || r.IsOnHold() != want {
			t.Errorf("cluster level %d: %+v", level, later)
		}
	}
}

func disable(user string, is bool) *command.PutUser {
	return &command.PutUser{Key: someone(user), By: byAdmin, Disabled: &is}
}

func TestDisabledUsersTakeNoPlaceFromLevel9(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.FreePlaces - 1)
	var old []command.Command
	for i := range 2*migrationPage + 1 {
		old = append(old, disable(fmt.Sprintf("u%04d", i), true))
	}
	l.as("a", append(old, seen("ann", "", "", 1))...)
	l.done(&command.PutNamespace{NS: "chat", MaxUsers: new(int64(2))})
	l.expectUsage(Usage{Users: int64(len(old)) + 1})
	l.expectOutcome(command.Limit, disable("bob", true))

	l.raise(since.FreePlaces)
	l.done(disable("u1000", false)) // The pages have not freed its place yet.
	l.expectOutcome(command.Limit, disable("u0000", false))
	for noError(l.s.NeedsCountUsage()) {
		l.verify()
		l.done(&command.CountUsage{})
	}
	l.expectUsage(Usage{Users: 2})
	l.done(disable("bob", true))
	l.done(&command.PutUser{Key: someone("bob"), By: byAdmin, Name: new("Bob")})
	l.expectOutcome(command.Limit, disable("bob", false))
	l.done(disable("ann", true))
	l.done(disable("bob", false))
	l.done(&command.SeeUsers{Users: []command.SeenUser{{Key: someone("cat")}, {Key: someone("boss"), IsAdmin: true}}})
	l.done(&command.DeleteUser{Key: someone("ann"), By: byAdmin, Mode: command.Erase})
	l.expectUsage(Usage{Users: 3})
	if all := noError(l.s.UserIDs("chat", "", 5000)); len(all) != len(old)+2 {
		t.Errorf("an export would have %d users", len(all))
	}
}
