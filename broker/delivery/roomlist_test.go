package delivery

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// countingCalls counts how often a room is read for me/rooms.
type countingCalls struct {
	Calls
	rooms int
}

func (c *countingCalls) RoomChange(k storage.RoomKey) (*calls.RoomChange, error) {
	c.rooms++
	return c.Calls.RoomChange(k)
}

// TestRowsShareTheirRoom checks that a changed room is read once for all of its members, whatever their number.
func TestRowsShareTheirRoom(t *testing.T) {
	r := newRig(t)
	counted := &countingCalls{Calls: r.pool.cfg.Calls}
	r.pool.cfg.Calls = counted
	maker := rowMaker{cfg: &r.pool.cfg}
	for i := 0; i < rowsPerBatch; i += 2 {
		r.apply(t, &command.Join{Room: room0, By: command.Actor{User: fmt.Sprint("u", i)}})
	}
	for i := range rowsPerBatch {
		c := &Subscriber{Session: storage.SessionID{NS: "chat", User: fmt.Sprint("u", i)}}
		c.ID.Store(&auth.Identity{Namespace: "chat", User: c.Session.User})
		rows, err := maker.rows(&listSync{client: c}, []string{room0.Room})
		if err != nil {
			t.Fatal(err)
		}
		x, member := rows[0], i%2 == 0
		if x.Listed != member || strings.Contains(string(x.JSON), `"removed":true`) == member {
			t.Fatalf("client %d: %v %s", i, x.Listed, x.JSON)
		}
	}
	if counted.rooms != 1 {
		t.Errorf("the room was read %d times for %d clients", counted.rooms, rowsPerBatch)
	}
}

// TestChangeWhileTheListIsRead renames a room while the broker reads which rooms a new subscriber's list has. The
// subscriber gets the new name.
func TestChangeWhileTheListIsRead(t *testing.T) {
	r := newRig(t)
	r.apply(t, &command.FollowUp{ID: 1}) // the list of olga, the owner
	release := make(chan struct{})
	for range catchUpReaders {
		r.pool.read(func() { <-release })
	}
	c, conn := r.connect(t, mqtttest.V311, "olga", nil)
	r.subscribe(t, c, conn, "chat/me/rooms", 0)
	name := "new"
	r.apply(t, &command.RoomSet{Room: room0, By: command.Actor{User: "olga"}, Name: &name})
	r.w.call(func() {}) // the worker knows of the change
	close(release)
	if got := nextRow(t, conn); !strings.Contains(got, `"name":"new"`) {
		t.Error(got)
	}
}

// TestRowsAfterAReset checks that clients get their whole list after the store was replaced, with the rooms that are gone.
func TestRowsAfterAReset(t *testing.T) {
	r := newRig(t)
	r.apply(t, &command.FollowUp{ID: 1})
	c, conn := r.connect(t, mqtttest.V311, "olga", nil)
	r.subscribe(t, c, conn, "chat/me/rooms", 0)
	sim.Eventually(t, "the list was read", func() (listed bool) {
		r.w.call(func() { listed = len(c.rowSync.rooms) == 1 })
		return listed
	})
	r.w.call(func() {
		c.rowSync.setListed("gone", true) // as if the snapshot did not have the room
		r.w.reset(0)
	})
	got := []string{nextRow(t, conn), nextRow(t, conn)}
	slices.Sort(got)
	if got[0] != `{"room":"gone","removed":true}` || !strings.HasPrefix(got[1], `{"room":"r","kind":"public",`) {
		t.Error(got)
	}
	sim.Eventually(t, "the room is off the list", func() (off bool) {
		r.w.call(func() { off = len(c.rowSync.rooms) == 1 && len(r.w.lists.watches) == 1 })
		return off
	})
	c.Detach(0)
	r.w.call(func() {
		if l := &r.w.lists; len(l.watches)+len(l.users)+len(l.loads) > 0 {
			t.Errorf("left after the end of the client: %+v", l)
		}
	})
}

// nextRow returns the payload of the next message on me/rooms.
func nextRow(t testing.TB, conn interface{ Read([]byte) (int, error) }) string {
	t.Helper()
	for {
		pk, err := mqtttest.ReadPacket(conn, mqtttest.V311)
		if err != nil {
			t.Fatal(err)
		}
		if pk.FixedHeader.Type == packets.Publish && pk.TopicName == "chat/me/rooms" {
			return string(pk.Payload)
		}
	}
}
