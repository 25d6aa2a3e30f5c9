package calls

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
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

// A mention reaches the member whose id has another case.
func TestMentionsFindMembersInAnyCase(t *testing.T) {
	r := newRig(t, showAttributes)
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
	r := newRig(t, showAttributes)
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

func TestDirectMessageToAnotherCaseIsRefused(t *testing.T) {
	r := newRig(t, nil)
	for _, user := range []string{"dana", "eve", "Eve"} {
		r.must("admin", "user.register", `{"user":"`+user+`"}`)
	}
	r.log.Apply(&command.SeeUsers{Users: []command.SeenUser{{Key: command.UserKey{NS: "chat", User: "auth0|fay"}}}})
	for to, isRefused := range map[string]bool{
		"Dana": true, "EVE": true, "Auth0|Fay": true, "Admin": true,
		"dana": false, "eve": false, "Eve": false, "auth0|fay": false, "admin": false, "Newcomer": false, "bob": false,
	} {
		room := topic.DirectRoom("bob", to)
		_, _, uploadErr := r.Writable(as("bob"), room)
		_, err := r.Post(context.Background(), as("bob"), PostInput{Room: room, Body: []byte("hi")})
		for _, err := range []error{uploadErr, err} {
			if (err != nil) != isRefused || (isRefused && !strings.Contains(err.Error(), "only in case")) {
				t.Errorf("to %s: %v", to, err)
			}
		}
	}
}

func TestDeletingAUserNeedsAMode(t *testing.T) {
	r := newRig(t, nil)
	r.playRules([]ruleStep{
		{"admin", "user.register", `{"user":"ann"}`, "", ""},
		{"ann", "user.delete", `{"user":"ann"}`, problem.BadPayload, "anonymise or erase"},
		{"ann", "user.delete", `{"user":"ann","mode":"erase"}`, "", `"mode":"erase"`},
	})
}
