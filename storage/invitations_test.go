package storage

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

// drawRules generates a change of the rules for rooms and invitations.
func drawRules(t *rapid.T) *command.SetRules {
	rule := func(name string, values ...command.Rule) *command.Rule {
		return new(rapid.SampledFrom(values).Draw(t, name))
	}
	return ruled(command.SetRules{
		CreateRooms: rule("create", "", "", command.OnlyAdmins), Invite: rule("invite", command.AllMembers, "", command.OnlyOwners),
		WriteToStrangers: rule("strangers", "", command.OnlyContacts), AcceptInvitations: new(rapid.IntRange(0, 3).Draw(t, "accept") < 3),
	})
}

// drawInvitationLog generates a log at level 3 whose commands begin and end invitations.
func drawInvitationLog(t *rapid.T) (entries []logentry.Entry) {
	add := func(c command.Command) {
		n := uint64(len(entries) + 1)
		entries = append(entries, logentry.Entry{Index: n, Time: int64(n) * 100, Groups: []logentry.Group{{
			Node: "n1", Boot: 1, First: n, Commands: [][]byte{command.Encode(c)},
		}}})
	}
	add(&command.RaiseLevel{Level: 3})
	add(ruled(command.SetRules{AcceptInvitations: new(true)}))
	add(&command.RoomCreate{Room: room("r"), By: from("a"), Kind: command.Private, Members: []string{"ab", "b"}})
	followed := uint64(0)
	for range rapid.IntRange(5, 30).Draw(t, "commands") {
		r, by := room(rapid.SampledFrom([]string{"r", "rr"}).Draw(t, "room")), from(rapid.SampledFrom(testUsers).Draw(t, "by"))
		user := rapid.SampledFrom(testUsers).Draw(t, "user")
		act := rapid.SampledFrom([]command.Act{command.ActInvite, command.ActInvite, command.ActKick, command.ActBan}).Draw(t, "act")
		add(rapid.SampledFrom([]command.Command{
			&command.Moderate{Room: r, By: by, Act: act, User: user}, &command.Join{Room: r, By: by}, &command.Decline{Room: r, By: by},
			&command.RoomCreate{Room: r, By: by, Kind: command.Private, Members: []string{user}}, &command.RoomDelete{Room: r, By: by},
			&command.Block{NS: "chat", User: by.User, Other: user, On: true}, drawRules(t),
		}).Draw(t, "command"))
		if rapid.Bool().Draw(t, "follow up") {
			followed++
			add(&command.FollowUp{ID: followed})
		}
	}
	return entries
}

func TestInvitationsAreDeterministic(t *testing.T) { checkDeterministic(t, drawInvitationLog) }

func TestInvitationsAreLimited(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	l.done(ruled(command.SetRules{AcceptInvitations: new(true)}))
	create := func(name string, members ...string) *command.RoomCreate {
		return &command.RoomCreate{Room: room(name), By: from("ann"), Kind: command.Private, Members: members}
	}
	l.done(create("r"))
	d := l.s.begin() // writes the full lists at once, since thousands of commands take seconds
	d.room(room("r")).changeSettings().Invited = maxInvitedToRoom
	for i := range maxInvitationsOfUser {
		d.applyInvitationItem(&outboxItem{Do: followInvitation, Room: room(fmt.Sprint("r", i)), User: "bob", Other: "ann"})
	}
	if err := d.commit(); err != nil {
		t.Fatal(err)
	}
	d.close()
	l.done(create("s"))
	for _, c := range []command.Command{
		&command.Moderate{Room: room("r"), By: from("ann"), Act: command.ActInvite, User: "cat"},
		&command.Moderate{Room: room("s"), By: from("ann"), Act: command.ActInvite, User: "bob"},
		create("t", "cat", "bob"),
	} {
		if r := l.do(c); r.Outcome != command.Limit {
			t.Errorf("%+v: %+v", c, r)
		}
	}
	if r := l.done(create("t", "cat")); !r.Pending {
		t.Errorf("after the refusal: %+v", r)
	}
}

func TestDeclinedInvitationCannotBeAccepted(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	l.done(ruled(command.SetRules{AcceptInvitations: new(true)}))
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Private, Members: []string{"bob"}})
	results := l.as("a", &command.Decline{Room: room("r"), By: from("bob")}, &command.Join{Room: room("r"), By: from("bob")})
	if results[0].Present || results[1].Outcome != command.Forbidden {
		t.Errorf("in one batch, before any follow-up: %+v", results)
	}
}
