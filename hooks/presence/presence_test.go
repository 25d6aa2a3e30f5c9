package presence_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// circle is a set of contacts and blocks between users.
type circle struct {
	contacts [][2]string
	blocks   [][2]string
}

func (c *circle) MutualContacts(_, a, b string) (bool, error) {
	return slices.Contains(c.contacts, [2]string{a, b}) || slices.Contains(c.contacts, [2]string{b, a}), nil
}

func (c *circle) Blocked(_, owner, other string) (bool, error) {
	return slices.Contains(c.blocks, [2]string{owner, other}), nil
}

func (c *circle) EachContact(_, user string, f func(string) bool) error {
	for _, p := range c.contacts {
		if p[0] == user && !f(p[1]) || p[1] == user && !f(p[0]) {
			return nil
		}
	}
	return nil
}

// A user's presence is visible to contacts and in the rooms that the user has accepted and that are not public. A block
// hides it in both directions.
func TestWhoSeesWhom(t *testing.T) {
	log := callstest.NewLog(t, storage.Options{Dir: "data", FS: vfs.NewMem()})
	people := &circle{
		contacts: [][2]string{{"ann", "bob"}, {"ann", "eve"}, {"fay", "ann"}},
		blocks:   [][2]string{{"ann", "eve"}, {"gus", "ann"}},
	}
	c := presence.Visibility{Rooms: log.Store, Relations: people}
	room := func(name string, kind command.RoomKind, members ...string) {
		k := storage.RoomKey{NS: "chat", Room: name}
		log.Apply(&command.RoomCreate{Room: k, By: command.Actor{User: members[0]}, Kind: kind})
		for _, m := range members[1:] {
			log.Apply(&command.Join{Room: k, By: command.Actor{User: m, Admin: true}})
		}
	}
	for i := range 3 * presence.SharedPage { // rooms with only one of the two users
		room(fmt.Sprintf("m%d", i), command.Private, []string{"ann", "cat"}[i%2])
	}
	room("pub", command.Public, "ann", "dan", "cat")
	room("p", command.Private, "ann", "cat", "gus")
	room("q", command.Private, "cat", "dan")
	log.Apply(&command.Append{
		Room: storage.RoomKey{NS: "chat", Room: "dm~ann~hal"}, From: command.Actor{User: "hal"}, Type: "text", Tail: []byte(`,"data":{}`),
		AutoCreate: command.Direct,
	})
	if got, err := c.SeesUser(auth.Identity{Namespace: "chat", User: "hal"}, "ann"); err != nil || got {
		t.Errorf("hal sees ann before she answers: %v, %v", got, err)
	}
	log.Apply(&command.RaiseLevel{Level: since.Newest})
	for name, user := range map[string]string{"dm~ann~hal": "ann", "p": "cat"} {
		log.Apply(&command.Join{Room: storage.RoomKey{NS: "chat", Room: name}, By: command.Actor{User: user}})
	}
	for who, want := range map[string]bool{
		"ann": true, "bob": true, "fay": true, "cat": true, "hal": true, // the user, contacts, private room, direct room
		"dan": false, "eve": false, "gus": false, "ida": false, // a public room; blocked; has blocked; no relation
	} {
		if got, err := c.SeesUser(auth.Identity{Namespace: "chat", User: who}, "ann"); err != nil || got != want {
			t.Errorf("%s sees ann: %v, %v", who, got, err)
		}
		if got, err := c.SeesUser(auth.Identity{Namespace: "chat", User: "ann"}, who); err != nil || got != want {
			t.Errorf("ann sees %s: %v, %v", who, got, err)
		}
	}
	for _, id := range []auth.Identity{{Namespace: "chat", User: "ida", Admin: true}, {Namespace: "chat", User: "ida", Auditor: true}} {
		if got, err := c.SeesUser(id, "ann"); err != nil || !got {
			t.Errorf("%+v: %v, %v", id, got, err)
		}
	}
	for _, id := range []auth.Identity{{Namespace: "chat", User: "guest~1", Guest: true}, {Namespace: "other", User: "cat"}} {
		if got, err := c.SeesUser(id, "ann"); err != nil || got {
			t.Errorf("%+v: %v, %v", id, got, err)
		}
	}
	known := map[string][]string{"ann": {"ann", "bob", "fay", "hal"}, "eve": {"eve"}, "bob": {"bob", "ann"}}
	for user, want := range known {
		if got, err := c.Knows("chat", user); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s knows %v, %v", user, got, err)
		}
	}
	connected := func(other string) bool { return other != "bob" }
	if got, err := c.KnownBy("chat", "ann", connected); err != nil || !slices.Equal(got, []string{"ann", "fay", "hal"}) {
		t.Errorf("while bob is away, ann's presence goes to %v, %v", got, err)
	}
	log.Apply(&command.Leave{Room: storage.RoomKey{NS: "chat", Room: "p"}, By: command.Actor{User: "cat"}})
	if got, err := c.SeesUser(auth.Identity{Namespace: "chat", User: "cat"}, "ann"); err != nil || got {
		t.Errorf("one who left sees ann: %v, %v", got, err)
	}
}
