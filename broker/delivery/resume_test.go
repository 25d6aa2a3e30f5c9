package delivery

import (
	"encoding/json"
	"fmt"
	"runtime"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestSubscribeDuringResume resumes a session and subscribes again at once, as most client libraries do. Messages are
// published before the worker has found the session's position. The missed messages must still arrive first.
func TestSubscribeDuringResume(t *testing.T) {
	r := newRig(t)
	sess := &storage.Session{Pos: r.store.Pos()}
	sess.Filters = append(sess.Filters, command.Subscription{Filter: "chat/rooms/r/msg/#", QoS: 1})
	const missed, total = 5, 10
	for i := range missed {
		r.say(t, fmt.Sprint(i))
	}
	gate := make(chan struct{})
	for range catchUpReaders { // nothing is read from the store until the gate opens
		r.pool.read(func() { <-gate })
	}
	reader, conn := r.connect(t, mqtttest.V311, "bob", sess)
	r.begin(t, reader, "chat/rooms/r/msg/#", 1)
	r.begin(t, reader, "chat/rooms/r/msg/text", 1)
	for i := missed; i < total; i++ {
		r.say(t, fmt.Sprint(i))
	}
	reader.AwaitWorker()
	close(gate)
	for i := range total {
		if seq, _ := next(t, conn, mqtttest.V311); seq != uint64(i)+1 {
			t.Fatalf("message %d has seq %d", i+1, seq)
		}
	}
}

// TestAllRoomsDuringResume publishes to a room while a session with a $all/ filter resumes. The client must get that
// message, and none from before its return.
func TestAllRoomsDuringResume(t *testing.T) {
	r := newRig(t)
	r.say(t, "old")
	gate := make(chan struct{})
	defer close(gate)
	for range catchUpReaders {
		r.pool.read(func() { <-gate })
	}
	sess := &storage.Session{Pos: r.store.Pos(), Filters: []command.Subscription{{Filter: "$all/chat/rooms/+/msg/#"}}}
	reader, conn := r.connect(t, mqtttest.V311, "auditor", sess)
	reader.AwaitWorker()
	r.say(t, "new")
	reader.AwaitWorker()
	gate <- struct{}{} // one goroutine does the reads, in their order
	if seq, text := next(t, conn, mqtttest.V311); text != "new" {
		t.Errorf("the first message is %d, %q", seq, text)
	}
}

// TestJoinBetweenTwoSubscriptions ends a subscription to the joined rooms before its SUBACK. While their list is read, the
// user joins a room and subscribes again. The second subscription must not share that read, which lacks the room.
func TestJoinBetweenTwoSubscriptions(t *testing.T) {
	const filter = "chat/rooms/+/msg/#"
	r := newRig(t)
	c, _ := r.connect(t, mqtttest.V311, "ann", &storage.Session{})
	f, _ := topic.ParseFilter(filter)
	subscribe := func() *Request {
		req := new(Request)
		c.Grant(req, &Subscription{Filter: f, QoS: 1}, 0, 0)
		r.w.startSubscriptions(c, req)
		return req
	}
	r.w.call(func() { // the result of the read waits until this ends
		first := subscribe()
		r.w.unsubscribe(c, []string{filter})
		r.w.finishSubscribe(c, first, 0)
		for read := false; !read; runtime.Gosched() {
			r.w.mu.Lock()
			read = len(r.w.chores) > 0
			r.w.mu.Unlock()
		}
		r.commit(t, &command.Join{Room: room0, By: command.Actor{User: "ann"}})
		for id := range r.store.LastOutbox() {
			r.commit(t, &command.FollowUp{ID: id + 1})
		}
		r.watch.Take() // the client has no filter, so the join changes nothing for it
		r.w.finishSubscribe(c, subscribe(), 0)
	})
	sim.Eventually(t, "the lists were read", func() (done bool) {
		r.w.call(func() { done = c.joining == 0 })
		return done
	})
	r.w.call(func() {
		if c.cursor(room0) == nil {
			t.Error("the client has no cursor on the room")
		}
	})
}

// TestResumeDuringABan resumes a session while its user is banned. When the ban is lifted, the gap must begin at the
// session's position, and not at the time of the resume.
func TestResumeDuringABan(t *testing.T) {
	r := newRig(t)
	r.say(t, "received")
	sess := &storage.Session{Pos: r.store.Pos(), Filters: []command.Subscription{
		{Filter: "chat/rooms/r/msg/#", QoS: 1}, {Filter: "chat/me/sync", QoS: 1},
	}}
	r.say(t, "missed")
	moderate := func(act command.Act) {
		r.apply(t, &command.Moderate{Room: room0, By: command.Actor{User: "olga"}, Act: act, User: "bob"})
	}
	moderate(command.ActBan)
	reader, conn := r.connect(t, mqtttest.V311, "bob", sess)
	sim.Eventually(t, "the session is resumed", func() (isResumed bool) {
		r.w.call(func() { isResumed = reader.cursor(room0) != nil && reader.resuming == nil })
		return isResumed
	})
	moderate(command.ActUnban)

	pk, err := mqtttest.ReadPacket(conn, mqtttest.V311)
	if err != nil {
		t.Fatal(err)
	}
	type report struct {
		From, To uint64
		Gap      bool
	}
	var got report
	err = json.Unmarshal(pk.Payload, &got)
	if want := (report{From: 2, To: 3, Gap: true}); err != nil || got != want {
		t.Errorf("the first packet is %s %s, want %+v on me/sync", pk.TopicName, pk.Payload, want)
	}
}
