package calls

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// TestRoomAttributes sets attributes of a room, as its owner. The room, its meta and the lists of its members show them.
func TestRoomAttributes(t *testing.T) {
	r := newRig(t, nil).rooms()
	shown := func(want string) {
		t.Helper()
		room, err := r.log.Store.Room(key("priv"))
		if err != nil {
			t.Fatal(err)
		}
		for what, got := range map[string]string{
			"room.get": r.must("alice", "room.get", `{"room":"priv"}`), "rooms.list": r.must("bob", "rooms.list", `{}`), "meta": string(r.Meta(room)),
		} {
			if has := strings.Contains(got, `"attributes":`); has != (want != "") || !strings.Contains(got, want) {
				t.Errorf("%s: %s, want %s", what, got, want)
			}
		}
	}
	shown("")
	r.must("alice", "room.set", `{"room":"priv","attributes":{"topic":"chess","picture":{"url": "/x.png"}}}`)
	shown(`"attributes":{"picture":{"url":"/x.png"},"topic":"chess"}`)
	r.must("alice", "room.set", `{"room":"priv","name":"Chess","attributes":{"picture":null}}`)
	shown(`"attributes":{"topic":"chess"}`)
	r.must("alice", "room.set", `{"room":"priv","attributes":{"topic":null}}`)
	shown("")
	r.must("alice", "room.set", `{"room":"priv","name":"PHP","attributes":[]}`)
	var many []string
	for i := range storage.MaxAttributes + 1 {
		many = append(many, fmt.Sprintf(`"a%d":1`, i))
	}
	for _, c := range []struct {
		by, attributes string
		code           problem.Code
	}{
		{"bob", `{"topic":"go"}`, problem.Forbidden},
		{"alice", `{"a b":1}`, problem.BadPayload},
		{"alice", `{"a":1,"a":2}`, problem.BadPayload},
		{"alice", `["a"]`, problem.BadPayload},
		{"alice", `{` + strings.Join(many, ",") + `}`, problem.Limit},
		{"alice", `{"long":"` + strings.Repeat("x", storage.MaxAttributeBytes) + `"}`, problem.Limit},
	} {
		if _, bad := r.call(c.by, "room.set", `{"room":"priv","attributes":`+c.attributes+`}`); bad == nil || bad.Code != c.code {
			t.Errorf("%s %.40s: %+v", c.by, c.attributes, bad)
		}
	}
	shown("")
}
