package calls

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
)

func TestBansAndMutes(t *testing.T) {
	r := newRig(t, nil).rooms()
	r.playRules([]ruleStep{
		{"alice", "mod.bans", `{"room":"pub"}`, "", `{"users":[],"more":false}`},
		{"alice", "mod.ban", `{"room":"pub","user":"eve"}`, "", ""},
		{"alice", "mod.ban", `{"room":"pub","user":"dan","seconds":600}`, "", ""},
		{"alice", "mod.mute", `{"room":"pub","user":"carol"}`, "", ""},
		{"alice", "mod.bans", `{"room":"pub","limit":1}`, "", `{"users":[{"user":"dan","until":`},
		{"alice", "mod.bans", `{"room":"pub","limit":1}`, "", `}],"more":true,"next":"dan"}`},
		{"alice", "mod.bans", `{"room":"pub","after":"dan"}`, "", `{"users":[{"user":"eve"}],"more":false}`},
		{"admin", "mod.mutes", `{"room":"pub"}`, "", `{"users":[{"user":"carol"}],"more":false}`},
		{"bob", "mod.mutes", `{"room":"pub"}`, problem.Forbidden, "Only owners"},
		{"alice", "room.invite", `{"room":"pub","user":"eve"}`, problem.Conflict, "banned; lift the ban first"},
		{"carol", "room.get", `{"room":"pub"}`, "", `"muted":true`}, // she is no member
		{"alice", "mod.mute", `{"room":"priv","user":"bob","seconds":600}`, "", ""},
		{"bob", "rooms.list", `{}`, "", `"muted":true,"muted_until":`},
		{"alice", "mod.unmute", `{"room":"priv","user":"bob"}`, "", ""},
		{"alice", "mod.mutes", `{"room":"priv"}`, "", `{"users":[],"more":false}`},
		{"alice", "mod.mute", `{"room":"priv","user":"admin"}`, "", ""},
	})
	for _, user := range []string{"bob", "admin"} {
		if out := r.must(user, "room.get", `{"room":"priv"}`); strings.Contains(out, "muted") {
			t.Errorf("%s can write, and sees %s", user, out)
		}
	}
}
