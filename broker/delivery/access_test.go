package delivery

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestFailedLookupOfAccessSkipsNothing lets the store fail for a moment. The reader must still get all messages, later
// and in order.
func TestFailedLookupOfAccessSkipsNothing(t *testing.T) {
	r := newRig(t)
	r.say(t, "0")
	reader, conn := r.connect(t, mqtttest.V311, "bob", new(storage.Session))
	r.subscribe(t, reader, conn, "chat/rooms/r/msg/#", 1)
	r.rooms.failing.Store(true)
	guests := command.GuestNone
	r.apply(t, &command.RoomSet{Room: room0, By: command.Actor{User: "olga"}, Guest: &guests})
	r.w.call(func() {
		if !reader.cursor(room0).accessUnknown {
			t.Error("the worker has not looked again at who may read")
		}
	})
	r.say(t, "1")
	r.say(t, "2")
	r.w.call(func() {
		if lag := r.w.lag(reader.cursor(room0)); lag != 2 {
			t.Errorf("the stored position would be at entry %d, want 2", lag)
		}
	})
	r.rooms.failing.Store(false)
	r.say(t, "3")
	for _, want := range []string{"1", "2", "3"} {
		if _, text := next(t, conn, mqtttest.V311); text != want {
			t.Errorf("got %q, want %q", text, want)
		}
	}
}

// TestNothingAfterABanThatTheWorkerLacks bans a reader and stores a message. The worker knows of neither. No
// sweep may send the message, and no cursor that catches up.
func TestNothingAfterABanThatTheWorkerLacks(t *testing.T) {
	for name, deliver := range map[string]func(*worker, *cursor){
		"sweep":    func(w *worker, cur *cursor) { w.beginSweep(cur.room); w.sweep() },
		"catch-up": func(w *worker, cur *cursor) { w.fallBehind(cur); w.serve(cur.client) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			bob, _ := r.reader(t, mqtttest.V311, "bob", 1)
			r.commit(t, &command.Moderate{Room: room0, By: command.Actor{User: "olga"}, Act: command.ActBan, User: "bob"})
			r.commit(t, message("secret"))
			r.w.call(func() {
				if deliver(r.w, bob.cursor(room0)); !bob.window.empty() {
					t.Error("the banned user gets entries")
				}
			})
		})
	}
}

// TestJoinOfPublicRoomReadsNoMembers checks that a join reads no members for the readers, also after a member has cleared the
// history. A reader's own clearing still limits that reader.
func TestJoinOfPublicRoomReadsNoMembers(t *testing.T) {
	r := newRig(t)
	r.apply(t, &command.RaiseLevel{Level: 2})
	r.apply(t, &command.RaiseLevel{Level: 3})
	r.apply(t, &command.Join{Room: room0, By: command.Actor{User: "ann"}})
	ann, _ := r.reader(t, mqtttest.V311, "ann", 0)
	r.apply(t, &command.Clear{Room: room0, By: command.Actor{User: "olga"}, Seq: 1})
	r.w.call(func() {})

	before := r.rooms.members.Load()
	r.apply(t, &command.Join{Room: room0, By: command.Actor{User: "bob"}})
	r.w.call(func() {})
	if n := r.rooms.members.Load() - before; n != 0 {
		t.Errorf("the join has read %d members", n)
	}

	r.apply(t, &command.Clear{Room: room0, By: command.Actor{User: "ann"}, Seq: 2})
	r.w.call(func() {
		if from := ann.cursor(room0).visibleFrom; from != 3 {
			t.Errorf("ann reads from %d, want 3", from)
		}
	})
}
