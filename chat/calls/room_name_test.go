package calls

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// People must see the name of a room as it is.
func TestRoomNamesCanBeSeen(t *testing.T) {
	r := newRig(t, nil)
	for name, valid := range map[string]bool{"": true, "잡담": true, "👩\u200d🚀": true, "می\u200cخواهم": true, "\u3164": false, "\u202egnp.tac": false, "a\u2028b": false} {
		_, bad := r.call("ann", "room.create", fmt.Sprintf(`{"room":"r%x","name":%q}`, name, name))
		if (bad == nil) != valid {
			t.Errorf("%+q: %+v", name, bad)
		}
	}
}

// A room id that is almost right is refused with the right one.
func TestRefusalNamesTheDirectRoom(t *testing.T) {
	r := newRig(t, nil)
	for method, code := range map[string]problem.Code{
		"room.get": problem.NotFound, "history": problem.NotFound, "members": problem.NotFound, "room.create": problem.BadPayload,
	} {
		_, bad := r.call("ann", method, `{"room":"dm~bob~ann"}`)
		if bad == nil || bad.Code != code || !strings.Contains(bad.Detail, "dm~ann~bob") {
			t.Errorf("%s: %+v", method, bad)
		}
	}
}

// No call creates a room whose name cannot stand in a URL path. An existing room with such a name stays usable.
func TestNoRoomIsAPlaceInAPath(t *testing.T) {
	r := newRig(t, func(c *Config) { c.AutoCreate = command.Public })
	for _, name := range []string{".", ".."} {
		_, err := r.Post(context.Background(), as("alice"), PostInput{Room: name, Body: []byte("x")})
		_, made := r.call("alice", "room.create", `{"room":"`+name+`"}`)
		imported := r.features.Import(as("admin"), name, strings.NewReader(`{"madang":"room","version":1}`+"\n"+`{"end":{}}`))
		for how, c := range map[string]struct {
			got  *problem.Problem
			code problem.Code
		}{
			"a message": {rpc.ProblemFrom(err), problem.NotFound}, "room.create": {made, problem.BadPayload}, "an import": {rpc.ProblemFrom(imported), problem.BadPayload},
		} {
			if c.got == nil || c.got.Code != c.code || !strings.Contains(c.got.Detail, "URL") {
				t.Errorf("%s makes %q: %+v", how, name, c.got)
			}
		}
		if room, err := r.log.Store.Room(key(name)); room != nil || err != nil {
			t.Errorf("%q is there: %v", name, err)
		}
		r.log.Apply(&command.RoomCreate{Room: key(name), By: command.Actor{User: "alice"}, Kind: command.Public})
		if _, err := r.Post(context.Background(), as("alice"), PostInput{Room: name, Body: []byte("x")}); err != nil {
			t.Errorf("one that is there: %v", err)
		}
	}
	r.must("alice", "room.create", `{"room":"..."}`)
}
