package storage

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

var byAdmin = command.Actor{User: "root", Admin: true}

// crowd imports a private room with the users u0, u1 and so on.
func crowd(name string, n int, m command.Member) *command.Import {
	c := &command.Import{Room: room(name), By: byAdmin, From: 1, Lines: []command.ImportLine{{Room: &command.ImportRoom{Kind: command.Private}}}}
	for i := range n {
		c.Lines = append(c.Lines, command.ImportLine{Member: &command.ImportMember{User: fmt.Sprint("u", i), Member: m}})
	}
	c.Lines = append(c.Lines, command.ImportLine{End: true})
	return c
}

// noError returns a value, and ends the tests after an error.
func noError[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// emptyRoom does the leader's part of a room's deletion.
func (l *testLog) emptyRoom(k RoomKey) (pages int) {
	for ; slices.Contains(noError(l.s.RoomDeletions(9)), k); pages++ {
		l.done(noError(l.s.NextRemoval(k, "")))
	}
	return pages
}

func (l *testLog) verify() {
	l.t.Helper()
	c := &verifier{db: l.s.db, v: new(Verified), m: l.s.current(), fault: func(err error) { l.t.Fatalf("verify: %v", err) }}
	noError(0, kv.Scan(l.s.db, nil, nil, func(k, v []byte) (bool, error) {
		if k[0] == prefixSearch {
			return true, nil
		}
		return true, c.record(k, v)
	}))
	c.endRoom()
	noError(0, c.endUsage())
}

func TestLargeRoomIsDeletedInPagesFromLevel4(t *testing.T) {
	for level, pages := range map[int]int{3: 0, 4: 3} {
		l, k := newTestLog(t), room("all")
		l.raise(level)
		l.done(crowd("all", 2*MaxPageUsers, command.Member{Role: command.RoleMember}))
		l.done(ruled(command.SetRules{AcceptInvitations: new(true)}))
		l.done(&command.Moderate{Room: k, By: byAdmin, Act: command.ActInvite, User: "fay"})
		l.done(&command.Moderate{Room: k, By: byAdmin, Act: command.ActBan, User: "eve"})
		l.done(&command.RoomDelete{Room: k, By: byAdmin})
		if m := noError(l.s.Member(k, "u9")); m.Known() || noError(l.s.Room(k)) != nil || noError(l.s.IsInvited(k, "fay")) {
			t.Errorf("level %d: readers see the deleted room, its member or its invitation", level)
		}
		l.verify()
		for _, c := range []command.Command{&command.RoomCreate{Room: k, By: from("ann"), Kind: command.Public}, say("all", "ann", "hi")} {
			if pages > 0 && l.do(c).Outcome != command.Conflict {
				t.Errorf("%T takes the name of a room that has members", c)
			}
		}
		if got := l.emptyRoom(k); got != pages {
			t.Errorf("level %d: %d pages, want %d", level, got, pages)
		}
		l.carry()
		notices := noError(l.s.View(command.InboxLog("chat", "u9")).Page(1, 9, 9, 1<<10))
		if len(notices) != 1 || !bytes.Contains(notices[0].JSON, []byte(`{"room":"all","by":{"user":"root"},"at":1,"event":"deleted"}`)) {
			t.Errorf("level %d: the member has %d notices, or another one", level, len(notices))
		}
		l.done(say("all", "u9", "again"))
		l.do(&command.RemoveMembers{Room: k, Users: []string{"u9"}}) // of an earlier leader
		if users := noError(l.s.RoomUsers(k, "", 9)); len(users) != 1 || len(noError(l.s.InvitationsOf("chat", "fay", "", 9))) > 0 {
			t.Errorf("level %d: the new room has the users %v, or the invitation is left", level, users)
		}
		l.verify()
	}
}

func TestEndedRestrictionsNeedTheirCommandFromLevel4(t *testing.T) {
	for _, level := range []int{3, 4} {
		l, k := newTestLog(t), room("r")
		l.raise(level)
		l.done(crowd("r", maxRestricted, command.Member{Muted: l.now + 1}))
		l.now += sweepEach
		ban := &command.Moderate{Room: k, By: byAdmin, Act: command.ActBan, User: "eve"}
		if r := l.do(ban); (r.Outcome == command.Limit) != (level == 4) {
			t.Fatalf("level %d: %+v", level, r)
		}
		if level == 4 {
			l.done(noError(l.s.EndedRestrictions(k)))
			l.done(ban)
		}
		if c := noError(l.s.EndedRestrictions(k)); c != nil {
			t.Errorf("level %d: a room below the limit is searched", level)
		}
	}
}
