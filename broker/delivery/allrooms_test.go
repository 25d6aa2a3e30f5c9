package delivery

import (
	"bytes"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestAllRoomsBeyondTheQuietOnes writes to rooms that got no cursor at the SUBSCRIBE.
func TestAllRoomsBeyondTheQuietOnes(t *testing.T) {
	r := newRig(t)
	r.pool.quietRooms = 1
	messageTo := func(room string) *command.Append {
		m := message(room)
		m.Room.Room = room
		return m
	}
	for _, room := range []string{"s", "t"} {
		k := storage.RoomKey{NS: "chat", Room: room}
		r.apply(t, &command.RoomCreate{Room: k, By: command.Actor{User: "olga"}, Kind: command.Public})
	}
	c, conn := r.connect(t, mqtttest.V311, "auditor", nil)
	r.subscribe(t, c, conn, "chat/me/error", 0)
	r.subscribe(t, c, conn, "$all/chat/rooms/+/msg/#", 0)
	if pk, err := mqtttest.ReadPacket(conn, mqtttest.V311); err != nil || !bytes.Contains(pk.Payload, []byte("quiet")) {
		t.Fatalf("got %s, %v; want a notice of the limit", pk.Payload, err)
	}

	r.apply(t, messageTo("s"))
	if _, text := next(t, conn, mqtttest.V311); text != "s" {
		t.Errorf("got %q from a changed room", text)
	}
	r.commit(t, messageTo("t"))
	r.watch.Take() // a snapshot reports no single changes
	r.w.call(func() { r.w.reset(0) })
	if _, text := next(t, conn, mqtttest.V311); text != "t" {
		t.Errorf("got %q after a snapshot", text)
	}
}
