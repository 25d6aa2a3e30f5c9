package calls

import (
	"context"
	"errors"
	"testing"

	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// ruledRig returns a rig at level 3 with the usual rooms and these rules.
func ruledRig(t testing.TB, rules string, change func(*Config)) *rig {
	t.Helper()
	r := newRig(t, change).rooms()
	r.must("admin", "namespace.set", rules)
	return r
}

const noInvitations = `{"invitations":[],"more":false}`

func TestInvitationMustBeAccepted(t *testing.T) {
	r := ruledRig(t, `{"accept_invitations":true}`, func(c *Config) { c.RoomMembers, c.Limits().RoomsPerUser = 3, 5 })
	r.playRules([]ruleStep{
		{"ann", "room.create", `{"room":"g","name":"Gang","members":["cat","dan"]}`, "", `"pending":true`},
		{"ann", "room.invite", `{"room":"g","user":"cat"}`, "", `"changed":false,"pending":true`},
		{"ann", "room.invite", `{"room":"g","user":"eve","reason":"tea"}`, "", `"changed":true,"pending":true`},
		{"ann", "members", `{"room":"g"}`, "", `"total":1`},
		{"ann", "room.invitations", `{"room":"g","limit":2}`, "", `{"users":[{"user":"cat"},{"user":"dan"}],"more":true,"next":"dan"}`},
		{"eve", "inbox", `{}`, "", `"type":"invitation","data":{"room":"g","by":{"user":"ann"},"at":0,"name":"Gang","reason":"tea"}`},
		{"cat", "invitations.list", `{}`, "", `{"invitations":[{"room":"g","name":"Gang","by":{"user":"ann"},"ts":`},
		{"cat", "history", `{"room":"g"}`, problem.NotMember, ""},
		{"cat", "room.get", `{"room":"g"}`, problem.NotMember, ""},
		{"cat", "rooms.list", `{}`, "", `"rooms":[]`},
		{"fay", "room.join", `{"room":"g"}`, problem.Forbidden, "private"},
		{"cat", "room.join", `{"room":"g"}`, "", `"role":"member"`},
		{"cat", "invitations.list", `{}`, "", noInvitations},
		{"ann", "mod.audit", `{"room":"g"}`, "", `"by":"ann","act":"invite","user":"cat"`},
		{"cat", "room.invitations", `{"room":"g"}`, problem.Forbidden, "Only owners"},
		{"dan", "room.join", `{"room":"g"}`, "", ""},
		{"eve", "room.join", `{"room":"g"}`, problem.Limit, "rooms.members"},
		{"cat", "room.leave", `{"room":"g"}`, "", ""},
		{"cat", "room.join", `{"room":"g"}`, problem.Forbidden, "private"},
		{"admin", "namespace.set", `{"accept_invitations":false}`, "", ""},
		{"eve", "room.join", `{"room":"g"}`, "", ""},
		{"ann", "room.invitations", `{"room":"g"}`, "", `"users":[]`},

		{"admin", "namespace.set", `{"accept_invitations":true}`, "", ""},
		{"alice", "room.create", `{"room":"fifth"}`, "", ""},
		{"ann", "room.create", `{"room":"h","members":["alice"]}`, "", ""},
		{"ann", "room.create", `{"room":"i","members":["alice"]}`, "", ""},
		{"alice", "invitations.list", `{"limit":1}`, "", `"more":true,"next":"h"}`},
		{"alice", "invitations.list", `{"after":"h"}`, "", `{"invitations":[{"room":"i"`},
		{"alice", "room.join", `{"room":"h"}`, problem.Limit, "alice is in 5 rooms"},
	})
}

func TestInvitationEnds(t *testing.T) {
	for name, end := range map[string][]ruleStep{
		"declined": {
			{"cat", "invitations.remove", `{"room":"priv"}`, "", `"changed":true`},
			{"cat", "invitations.remove", `{"room":"priv"}`, "", `"changed":false`},
			{"cat", "invitations.remove", `{"room":"nowhere"}`, "", `"changed":false`},
		},
		"withdrawn": {{"alice", "mod.kick", `{"room":"priv","user":"cat"}`, "", `"changed":true`}},
		"banned": {
			{"alice", "mod.ban", `{"room":"priv","user":"cat"}`, "", ""},
			{"alice", "room.invite", `{"room":"priv","user":"cat"}`, problem.Conflict, "lift the ban"},
			{"alice", "mod.unban", `{"room":"priv","user":"cat"}`, "", ""},
		},
		"blocked": {
			{"cat", "blocks.add", `{"user":"alice"}`, "", ""},
			{"alice", "room.invite", `{"room":"priv","user":"cat"}`, problem.Forbidden, "cannot be invited"},
		},
		"the room is replaced": {{"alice", "room.delete", `{"room":"priv"}`, "", ""}, {"alice", "room.create", `{"room":"priv"}`, "", ""}},
	} {
		t.Run(name, func(t *testing.T) {
			r := ruledRig(t, `{"accept_invitations":true}`, nil)
			r.must("alice", "room.invite", `{"room":"priv","user":"cat"}`)
			r.playRules(end)
			r.log.FollowUp()
			r.playRules([]ruleStep{
				{"cat", "invitations.list", `{}`, "", noInvitations},
				{"alice", "room.invitations", `{"room":"priv"}`, "", `"users":[]`},
				{"cat", "room.join", `{"room":"priv"}`, problem.Forbidden, "private"},
			})
		})
	}
}

func TestWhoMayInvite(t *testing.T) {
	ruledRig(t, `{"invite":"members"}`, nil).playRules([]ruleStep{
		{"bob", "room.invite", `{"room":"priv","user":"cat","reason":"a forbidden word"}`, problem.Forbidden, "without one"},
		{"bob", "room.invite", `{"room":"priv","user":"cat"}`, "", `"changed":true}`},
		{"bob", "room.invite", `{"room":"priv","user":"alice"}`, "", `"changed":false}`},
		{"bob", "mod.kick", `{"room":"priv","user":"cat"}`, problem.Forbidden, ""},
		{"bob", "room.invite", `{"room":"pub","user":"cat"}`, problem.Forbidden, "Members of the room"},
		{"alice", "mod.mute", `{"room":"priv","user":"cat"}`, "", ""},
		{"cat", "room.invite", `{"room":"priv","user":"dan","reason":"hear me"}`, problem.Muted, ""},
		{"alice", "mod.role", `{"room":"priv","user":"bob","role":"operator"}`, "", ""},
		{"admin", "namespace.set", `{"invite":"owners"}`, "", ""},
		{"bob", "room.invite", `{"room":"priv","user":"dan"}`, problem.Forbidden, "Owners of the room"},
		{"alice", "room.invite", `{"room":"priv","user":"dan"}`, "", ""},
	})
}

func TestWhoMayCreateRoomsAndWriteToStrangers(t *testing.T) {
	r := ruledRig(t, `{"create_rooms":"admins","write_to_strangers":"contacts"}`, func(c *Config) { c.AutoCreate = command.Public })
	r.playRules([]ruleStep{
		{"bob", "room.create", `{"room":"new"}`, problem.Forbidden, "Only admins"},
		{"admin", "room.create", `{"room":"new"}`, "", ""},
		{"svc~x:rooms", "room.create", `{"room":"newer"}`, "", ""},
		{"bob", "contacts.add", `{"user":"cat"}`, "", ""},
		{"bob", "contacts.add", `{"user":"dan"}`, "", ""},
		{"dan", "contacts.add", `{"user":"bob"}`, "", ""},
	})
	forBob, err := (&callstest.Tokens{}).As(as("svc~x:send_as"), "bob")
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		by      auth.Identity
		room    string
		allowed bool
	}{
		{as("bob"), "typo", false},
		{forBob, "typo", false},
		{as("admin"), "typo", true},
		{as("bob"), "typo", true},
		{as("bob"), "dm~bob~cat", false},
		{as("cat"), "dm~bob~cat", false},
		{as("bob"), "dm~bob~dan", true},
		{as("admin"), "dm~admin~bob", true},
		{as("bob"), "dm~admin~bob", true},
		{forBob, "dm~bob~cat", true},
	} {
		_, err := r.Post(context.Background(), tc.by, PostInput{Room: tc.room, Body: []byte("hi")})
		if tc.allowed && err != nil || !tc.allowed && !errors.Is(err, problem.New(problem.Forbidden, "")) {
			t.Errorf("%s (by %q) to %s: %v", tc.by.User, tc.by.By, tc.room, err)
		}
	}
}
