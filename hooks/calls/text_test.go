package calls

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/envelope"
	"github.com/madang-chat/madang/hooks/problem"
)

// Rooms are found by their name without accents and in any case.
func TestRoomNamesAreFoundWithoutAccents(t *testing.T) {
	r := newRig(t, nil)
	if _, p := r.call("ann", "room.create", `{"room":"paris","kind":"public","name":"Café Ёлка"}`); p != nil {
		t.Fatal(p)
	}
	for _, q := range []string{"cafe", "CAFÉ", "елка", "pAr"} {
		if out, p := r.call("bob", "room.search", `{"q":"`+q+`"}`); p != nil || !strings.Contains(out, `"room":"paris"`) {
			t.Errorf("%s finds %s, %v", q, out, p)
		}
	}
}

// Nobody can register an id that people take for that of another user. Admins can, and existing users keep theirs.
func TestNewUsersCannotImitateOthers(t *testing.T) {
	r := newRig(t, openRegister)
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
		out, p := r.call(tc.as, "user.register", `{"user":"`+tc.user+`","password":"pw","name":"Alice"}`)
		if tc.says == "" && p != nil || tc.says != "" && (p == nil || p.Code != problem.Conflict || !strings.Contains(p.Detail, tc.says)) {
			t.Errorf("%q registers %s: %s, %v", tc.as, tc.user, out, p)
		}
	}
	if _, p := r.call("ALICE", "user.set", `{"user":"ALICE","name":"Alice B."}`); p != nil {
		t.Errorf("a user whose id looks like another cannot change: %v", p)
	}
}

// Users cannot take a name of the broker. Those who have one keep it.
func TestDisplayNamesCannotImitateTheBroker(t *testing.T) {
	r := newRig(t, openRegister)
	for _, name := range []string{"System", "Ｓystem", "sys\u200btem", "deleted~", "Deleted ~ 1", "guest~ann"} {
		if _, p := r.call("", "user.register", `{"user":"ann","password":"pw","name":"`+name+`"}`); p == nil || p.Code != problem.BadPayload {
			t.Errorf("%q: %v", name, p)
		}
	}
	if _, p := r.call("", "user.register", `{"user":"ann","password":"pw","name":"~봄날~"}`); p != nil {
		t.Error(p)
	}
	if _, p := r.call("admin", "user.set", `{"user":"ann","name":"System"}`); p != nil {
		t.Error(p)
	}
	if _, p := r.call("ann", "user.set", `{"user":"ann","name":"System","attributes":{"bio":"x"}}`); p != nil {
		t.Errorf("a user with such a name cannot save their profile: %v", p)
	}
	if _, p := r.call("ann", "user.set", `{"user":"ann","name":"system"}`); p == nil {
		t.Error("another name of the broker was accepted")
	}
}

// A mention reaches the member whose id has another case.
func TestMentionsFindMembersInAnyCase(t *testing.T) {
	r := newRig(t, openRegister)
	for _, user := range []string{"ann", "bob"} {
		if _, p := r.call("admin", "user.register", `{"user":"`+user+`"}`); p != nil {
			t.Fatal(p)
		}
	}
	for _, c := range [][3]string{{"ann", "room.create", `{"room":"r","kind":"public"}`}, {"bob", "room.join", `{"room":"r"}`}} {
		if _, p := r.call(c[0], c[1], c[2]); p != nil {
			t.Fatal(p)
		}
	}
	cmd, err := r.Draft(as("ann"), "r", "", []byte(`{"data":{"text":"hi"},"mentions":["Bob","bob","Eve"]}`), envelope.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(cmd.Mentions, []string{"bob", "Eve"}) || !bytes.Contains(cmd.Tail, []byte(`"mentions":["bob","Eve"]`)) {
		t.Errorf("%q, %s", cmd.Mentions, cmd.Tail)
	}
	r.log.Apply(cmd)
	if out, p := r.call("ann", "history", `{"room":"r","mention":"BOB"}`); p != nil || !strings.Contains(out, `"text":"hi"`) {
		t.Errorf("%s, %v", out, p)
	}
}

// JSON that strict parsers refuse is repaired wherever it arrives, or refused.
func TestHalvesOfPairsAreRepaired(t *testing.T) {
	r := newRig(t, openRegister)
	out, p := r.call("admin", "user.register", `{"user":"ann","attributes":{"bio":"cut \ud83d"}}`)
	if p != nil || !strings.Contains(out, `"bio":"cut \ufffd"`) {
		t.Errorf("%s, %v", out, p)
	}
	if out, p = r.call("admin", "user.set", `{"user":"ann","attributes":{"bio":1e999}}`); p == nil || p.Code != problem.BadPayload {
		t.Errorf("%s, %v", out, p)
	}
	answer := string(r.Serve(context.Background(), as("ann"), nil, nil, "whoami", []byte(`{"id":"\ud83d"}`)))
	if !strings.HasPrefix(answer, `{"id":"\ufffd","ok":true`) {
		t.Error(answer)
	}
}
