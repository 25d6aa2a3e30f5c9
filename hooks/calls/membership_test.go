package calls

import (
	"testing"

	"github.com/madang-chat/madang/hooks/problem"
)

func TestBannedUserCannotJoinTheirDirectRoom(t *testing.T) {
	r := newRig(t, nil)
	r.post("ann", "dm~ann~bob", "hello")
	r.must("admin", "mod.ban", `{"room":"dm~ann~bob","user":"bob"}`)
	_, refusal := r.call("bob", "room.join", `{"room":"dm~ann~bob"}`)
	if refusal == nil {
		t.Fatal("the banned user has joined")
	}
	if refusal.Code != problem.Banned {
		t.Errorf("the code is %s, want banned", refusal.Code)
	}
	r.must("ann", "room.join", `{"room":"dm~ann~bob"}`)
	r.must("admin", "mod.unban", `{"room":"dm~ann~bob","user":"bob"}`)
	r.must("bob", "room.join", `{"room":"dm~ann~bob"}`)
}
