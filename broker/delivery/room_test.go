package delivery

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// sleepNow acts as if the rooms had been quiet for some seconds. It returns how many have fallen asleep.
func (w *worker) sleepNow() (slept int) {
	for _, r := range take(&w.drowsy, len(w.drowsy)) {
		awake := r.awake
		r.used = false
		if w.sleepIfQuiet(r); awake && !r.awake {
			slept++
		}
	}
	return slept
}

// awakeRooms returns the names of the rooms that stay awake when nothing happens.
func (r *rig) awakeRooms() (names []string) {
	r.w.call(func() {
		for _, room := range r.w.heads {
			room.lastHead.used, room.lastHead.due = 0, false
		}
		r.w.flushHeads()
		r.w.sleepNow()
		for k, room := range r.w.rooms {
			if room.awake {
				names = append(names, k.Room)
			}
		}
	})
	return names
}

// TestQuietRoomsSleep checks that only a room that a client has open stays awake, and that no room is looked at then. A
// sleeping room delivers its next message, and is not woken by a change of filters or the end of a connection.
func TestQuietRoomsSleep(t *testing.T) {
	r := newRig(t)
	rooms := r.joinRooms(t, 20, "ann")
	c, conn := r.connect(t, mqtttest.V311, "ann", &storage.Session{})
	r.subscribe(t, c, conn, "chat/rooms/+/msg/#", 1)
	r.begin(t, c, "chat/rooms/+/head", 0)
	r.begin(t, c, "chat/rooms/room3/#", 1)
	awake := func(want int) {
		t.Helper()
		sim.Eventually(t, "the other rooms sleep", func() (ok bool) {
			names := r.awakeRooms()
			r.w.call(func() {
				ok = c.cursors.Len() == len(rooms) && c.joining == 0 && len(r.w.drowsy) == 0 && len(names) == want
			})
			return ok
		})
	}
	awake(1)
	c.Unsubscribe([]string{"chat/rooms/room3/#"})
	awake(0)
	r.sayIn(t, rooms[7])
	for text := ""; text != "x"; { // heads and other values come before it
		_, text = next(t, conn, mqtttest.V311)
	}
	awake(0)
	c.Unsubscribe([]string{"chat/rooms/+/head"})
	left := c.Detach(0)
	if want := (command.RoomSeq{Room: "room7", Seq: 2}); len(left.Lag) != 1 || left.Lag[0] != want {
		t.Errorf("the session lags by %v, want %v", left.Lag, want)
	}
	r.w.call(func() {
		if len(r.w.drowsy)+len(r.w.rooms) > 0 {
			t.Errorf("%d rooms were woken, and %d are left", len(r.w.drowsy), len(r.w.rooms))
		}
	})
}
