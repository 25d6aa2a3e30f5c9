package delivery

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
)

// expectTopics reads packets with these topics, in this order.
func expectTopics(t *testing.T, conn io.Reader, topics ...string) {
	t.Helper()
	for _, want := range topics {
		if pk, err := mqtttest.ReadPacket(conn, mqtttest.V311); err != nil || pk.TopicName != want {
			t.Fatalf("got %q, %v; want %q", pk.TopicName, err, want)
		}
	}
}

// TestHeadFollowsItsMessageInTheSweep checks that the sweep queues both for one send, without a read outside the worker.
func TestHeadFollowsItsMessageInTheSweep(t *testing.T) {
	r := newRig(t)
	c, conn := r.reader(t, mqtttest.V311, "ann", 0)
	r.subscribe(t, c, conn, "chat/rooms/r/head", 0)
	r.w.call(func() {
		r.commit(t, message("hello"))
		r.w.sent.moveTo(&r.pool.Stats)
		r.w.beginSweep(r.w.rooms[room0])
		r.w.sweep()
		if r.w.sent.publishes != 2 || c.Conn.Queued() != r.w.sent.bytes {
			t.Errorf("the sweep made %+v, of which %d bytes wait for one send", r.w.sent, c.Conn.Queued())
		}
	})
	expectTopics(t, conn, "chat/rooms/r/msg/text", "chat/rooms/r/head")
}

// TestMarksWaitForTheNextSend checks that me/read waits in the socket's queue, and that a message neither waits for it nor
// overtakes it. Without a message it leaves by itself.
func TestMarksWaitForTheNextSend(t *testing.T) {
	r := newRig(t)
	r.apply(t, &command.Join{Room: room0, By: command.Actor{User: "ann"}})
	c, conn := r.reader(t, mqtttest.V311, "ann", 0)
	r.subscribe(t, c, conn, "chat/me/read", 0)
	r.say(t, "one")
	expectTopics(t, conn, "chat/rooms/r/msg/text")
	r.w.call(func() {
		r.commit(t, &command.Marks{Marks: []command.MarkOf{{Room: room0, User: "ann", Delivered: 2}}})
		r.w.marked(r.watch.Take().Marks)
		if r.w.sendMarks(); c.touched || c.Conn.Queued() == 0 {
			t.Errorf("me/read does not wait: %d bytes are queued, to be sent now: %v", c.Conn.Queued(), c.touched)
		}
		r.commit(t, message("two"))
		r.w.beginSweep(r.w.rooms[room0])
		if r.w.sweep(); !c.touched {
			t.Error("the message waits too")
		}
	})
	expectTopics(t, conn, "chat/me/read", "chat/rooms/r/msg/text")
	r.apply(t, &command.Marks{Marks: []command.MarkOf{{Room: room0, User: "ann", Read: 3}}})
	expectTopics(t, conn, "chat/me/read")
}

// TestWritersPassReadersThatCatchUp checks that a PUBACK is queued in the next round, however many readers wait.
func TestWritersPassReadersThatCatchUp(t *testing.T) {
	r := newRig(t)
	var readers []*Subscriber
	for i := range 3 * sliceServed {
		c, _ := r.reader(t, mqtttest.V311, fmt.Sprint("reader", i), 0)
		readers = append(readers, c)
	}
	writer, _ := r.connect(t, mqtttest.V311, "writer", nil)
	r.w.call(func() {
		for _, c := range readers {
			r.w.fallBehind(c.cursor(room0))
		}
		writer.Answers.Push(&Answer{Kind: frame.TypePuback, PacketID: 1, Ready: true}, 1, 0)
		r.w.serveSome(append(slices.Clone(readers), writer))
		if writer.Conn.Queued() == 0 || len(r.w.waiting) != 2*sliceServed {
			t.Errorf("the writer has %d bytes, and %d readers wait", writer.Conn.Queued(), len(r.w.waiting))
		}
	})
	sim.Eventually(t, "all readers were served", func() (done bool) {
		r.w.call(func() { done = len(r.w.waiting) == 0 })
		return done
	})
}

// TestMessagesPassChores checks that a message is delivered after one slice of the chores that were there before it.
func TestMessagesPassChores(t *testing.T) {
	r := newRig(t)
	c, _ := r.reader(t, mqtttest.V311, "ann", 0)
	before, release := 0, make(chan struct{})
	r.w.post(func() { <-release })
	for range 100 * sliceChores {
		r.w.postChore(func() {
			if c.cursor(room0).next == 1 {
				before++
			}
		})
	}
	r.say(t, "hello")
	close(release)
	await(r.w.postChore, func() {})
	if before > 2*sliceChores { // the held round may have taken a slice too
		t.Errorf("the message waited for %d chores", before)
	}
}

// TestCloseSendsGatheredBytes checks that a client gets them, and then an orderly end instead of a reset.
func TestCloseSendsGatheredBytes(t *testing.T) {
	r := newRig(t)
	c, conn := r.connect(t, mqtttest.V311, "ann", nil)
	r.subscribe(t, c, conn, "chat/me/read", 0)
	r.w.call(func() {
		defer r.w.gather()()
		r.w.sendMe(c, topic.MeRead, []byte("{}"))
		c.Close()
	})
	expectTopics(t, conn, "chat/me/read")
	if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the connection ends with %v", err)
	}
}

// TestMarkOfAFormerMember checks that a mark is not sent if its user has left the room while it waited.
func TestMarkOfAFormerMember(t *testing.T) {
	r := newRig(t)
	ann := command.Actor{User: "ann"}
	r.apply(t, &command.Join{Room: room0, By: ann})
	r.say(t, "one")
	c, conn := r.connect(t, mqtttest.V311, "ann", nil)
	r.subscribe(t, c, conn, "chat/me/read", 0)
	r.commit(t, &command.Marks{Marks: []command.MarkOf{{Room: room0, User: "ann", Read: 2}}})
	marks := r.watch.Take().Marks
	r.commit(t, &command.Leave{Room: room0, By: ann})
	r.w.call(func() {
		r.w.marked(marks)
		if r.w.sendMarks(); len(marks) != 1 || c.Conn.Queued() > 0 {
			t.Errorf("%d marks cause %d bytes", len(marks), c.Conn.Queued())
		}
	})
}
