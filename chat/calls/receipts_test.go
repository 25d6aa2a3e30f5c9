package calls

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/storage/command"
)

// Members of small rooms see how far the others have read, as with receipts. Nobody else does, and a block hides it.
func TestMembersShowMarks(t *testing.T) {
	r := newRig(t, func(c *Config) { c.Relations = c.Store }).rooms()
	r.must("bob", "room.join", `{"room":"pub"}`)
	r.post("alice", "pub", "one")
	r.post("bob", "dm~alice~bob", "hi")
	r.must("bob", "read", `{"room":"pub","seq":2}`)
	has := func(who, room string) bool {
		t.Helper()
		return strings.Contains(r.must(who, "members", `{"room":"`+room+`"}`), `"read":`)
	}
	if got := r.must("alice", "members", `{"room":"pub"}`); !strings.Contains(got, `{"user":"bob","role":"member","since":1,"joined_at":`) ||
		!strings.Contains(got, `"read":2,"delivered":2}`) {
		t.Errorf("alice gets %s", got)
	}
	if has("carol", "pub") || has("admin", "pub") {
		t.Error("a user who is not a member sees the marks")
	}
	if !has("alice", "dm~alice~bob") {
		t.Error("no marks in a direct room")
	}
	r.must("bob", "blocks.add", `{"user":"alice"}`)
	if has("alice", "dm~alice~bob") || has("bob", "dm~alice~bob") {
		t.Error("marks across a block")
	}
	for i := range presence.MaxReceiptsMembers - 2 {
		r.log.Apply(&command.Join{Room: key("pub"), By: command.Actor{User: fmt.Sprint("u", i)}})
	}
	if !has("alice", "pub") {
		t.Errorf("no marks in a room of %d", presence.MaxReceiptsMembers)
	}
	r.must("carol", "room.join", `{"room":"pub"}`)
	if has("alice", "pub") {
		t.Errorf("marks in a room of %d", presence.MaxReceiptsMembers+1)
	}
}
