package accounts

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
)

// Nobody can register an id that people take for that of another user. Admins can, and existing users keep theirs.
func TestNewUsersCannotImitateOthers(t *testing.T) {
	r := newRig(t, Config{Register: RegisterOpen})
	for _, tc := range []struct{ as, user, says string }{
		{"", "alice", ""},
		{"", "Alice", "looks like alice"},
		{"", "aIice", "looks like alice"},
		{"", "a1ice", "looks like alice"},
		{"", "alicia", ""},
		{"", "arnold", ""},
		{"", "amold", "looks like arnold"},
		{"", "b0b", ""},
		{"", "bOb", "looks like b0b"},
		{"", "bob", ""},
		{"", "Admin", "taken"},
		{"", "adrnin", "taken"},
		{"admin", "ALICE", ""},
		{"", "alice", "already"},
		{"", "ian", ""},
		{"", "lan", ""},
	} {
		out, p := r.Call(tc.as, "user.register", `{"user":"`+tc.user+`","password":"pw","name":"Alice"}`)
		if tc.says == "" && p != nil || tc.says != "" && (p == nil || p.Code != problem.Conflict || !strings.Contains(p.Detail, tc.says)) {
			t.Errorf("%q registers %s: %s, %v", tc.as, tc.user, out, p)
		}
	}
	if _, p := r.Call("ALICE", "user.set", `{"user":"ALICE","name":"Alice B."}`); p != nil {
		t.Errorf("a user whose id looks like another cannot change: %v", p)
	}
}

// Users cannot take a name of the broker. Those who have one keep it.
func TestDisplayNamesCannotImitateTheBroker(t *testing.T) {
	r := newRig(t, Config{Register: RegisterOpen})
	for _, name := range []string{"System", "Ｓystem", "sys\u200btem", "deleted~", "Deleted ~ 1", "guest~ann"} {
		_, p := r.Call("", "user.register", `{"user":"ann","password":"pw","name":"`+name+`"}`)
		if p == nil || p.Code != problem.BadPayload {
			t.Errorf("%q: %v", name, p)
		}
	}
	if _, p := r.Call("", "user.register", `{"user":"ann","password":"pw","name":"~봄날~"}`); p != nil {
		t.Error(p)
	}
	if _, p := r.Call("admin", "user.set", `{"user":"ann","name":"System"}`); p != nil {
		t.Error(p)
	}
	if _, p := r.Call("ann", "user.set", `{"user":"ann","name":"System","attributes":{"bio":"x"}}`); p != nil {
		t.Errorf("a user with such a name cannot save their profile: %v", p)
	}
	if _, p := r.Call("ann", "user.set", `{"user":"ann","name":"system"}`); p == nil {
		t.Error("another name of the broker was accepted")
	}
}
