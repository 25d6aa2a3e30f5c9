package delivery

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/storage/command"
)

// TestReset replaces the store with a snapshot. No client may get an entry twice or miss one. A user whom the snapshot
// removed from a room, without an event, must lose the subscription to it.
func TestReset(t *testing.T) {
	r := newRig(t)
	users := []string{"ann", "bob", "cat"}
	for _, u := range users { // entries 1 to 3
		r.apply(t, &command.Join{Room: room0, By: command.Actor{User: u}})
	}
	for i := range len(users) + 1 { // for the room lists of the owner and of the other users
		r.apply(t, &command.FollowUp{ID: uint64(i) + 1})
	}
	for _, u := range users {
		c, conn := r.connect(t, mqtttest.V311, u, nil)
		r.subscribe(t, c, conn, "chat/rooms/+/msg/#", 1)
	}
	named, conn := r.reader(t, mqtttest.V311, "named", 1)
	r.say(t, "x") // 4
	var before int
	r.w.call(func() {
		before = len(r.w.rooms)
		for _, c := range r.w.clients { // as if the snapshot had removed the user
			if c.Session.User == "ann" {
				c.setSubs(nil)
			}
		}
		r.w.reset(0)
	})
	r.say(t, "x") // 5
	for want := uint64(4); want <= 5; want++ {
		if seq, _ := next(t, conn, mqtttest.V311); seq != want {
			t.Fatalf("entry %d, want %d", seq, want)
		}
	}
	r.w.call(func() {
		left := map[string]bool{}
		for _, cur := range r.w.rooms[room0].cursors {
			left[cur.client.Session.User] = true
		}
		if len(r.w.rooms) != before || left["ann"] || !left["named"] || named.detached {
			t.Errorf("%d rooms, cursors of %v", len(r.w.rooms), left)
		}
	})
}
