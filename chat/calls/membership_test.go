package calls

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// A banned user stays a member of their direct room, so a check of the membership alone would let them through.
func TestBannedUserCannotUseTheirDirectRoom(t *testing.T) {
	for _, tc := range []struct {
		call, params string
		want         problem.Code
	}{
		{"room.join", "", problem.Banned},
		{"read", `,"seq":1`, problem.Banned},
		{"read", `,"delivered":1`, problem.Banned},
		{"threads.read", `,"thread":1,"seq":1`, problem.Banned},
		{"threads.list", "", problem.Banned},
		{"room.get", "", problem.Banned},
		{"room.clear", "", problem.Banned},
		{"history", "", problem.Banned},
		{"members", "", problem.Banned},
		{"reactions", `,"seq":1`, problem.Banned},
		{"list.set", `,"pinned":true`, problem.NotMember},
		{"push.room", `,"notify":"none"`, problem.NotMember},
	} {
		t.Run(tc.call, func(t *testing.T) {
			r := newRig(t, nil)
			r.log.Apply(&command.RaiseLevel{Level: since.Newest})
			r.post("ann", "dm~ann~bob", "hello")
			r.must("admin", "mod.ban", `{"room":"dm~ann~bob","user":"bob"}`)
			params := fmt.Sprintf(`{"room":"dm~ann~bob"%s}`, tc.params)
			if _, refusal := r.call("bob", tc.call, params); refusal == nil || refusal.Code != tc.want {
				t.Errorf("the refusal is %v, want %s", refusal, tc.want)
			}
			r.must("ann", tc.call, params)
			r.must("admin", "mod.unban", `{"room":"dm~ann~bob","user":"bob"}`)
			r.must("bob", tc.call, params)
		})
	}
}

func TestLeaveShowsAnOutsiderNoHead(t *testing.T) {
	r := newRig(t, nil).rooms()
	r.post("alice", "priv", "hello")
	if got, want := r.must("carol", "room.leave", `{"room":"priv"}`), `{"room":"priv","seq":0}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
