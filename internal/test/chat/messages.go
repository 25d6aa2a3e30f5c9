package chat

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// Entry is a delivered message.
type Entry struct {
	Room string `json:"room"`
	Seq  uint64 `json:"seq"`
	N    uint64 `json:"n"`
	TS   int64  `json:"ts"`
	Type string `json:"type"`
	From struct {
		User   string `json:"user"`
		Role   string `json:"role"`
		Device string `json:"device"`
	} `json:"from"`
	CID  string          `json:"cid"`
	Data json.RawMessage `json:"data"`
}

// Text returns the text of a message of type text.
func (e *Entry) Text() string {
	var d struct {
		Text string `json:"text"`
	}
	if json.Unmarshal(e.Data, &d) != nil {
		return ""
	}
	return d.Text
}

// Parse decodes a delivered message, and checks its topic.
func Parse(t testing.TB, pk packets.Packet) Entry {
	t.Helper()
	var e Entry
	if err := json.Unmarshal(pk.Payload, &e); err != nil {
		t.Fatalf("%s carries %q: %v", pk.TopicName, pk.Payload, err)
	}
	if want := "chat/rooms/" + e.Room + "/msg/" + e.Type; pk.TopicName != want {
		t.Fatalf("topic %s of %s", pk.TopicName, pk.Payload)
	}
	return e
}

// UserProperty returns the value of a user property, or "".
func UserProperty(pk packets.Packet, name string) string {
	for _, p := range pk.Properties.User {
		if p.Key == name {
			return p.Val
		}
	}
	return ""
}

// Fill publishes n messages m<from>, m<from+1>, ... to a room, without waiting in between.
func Fill(t testing.TB, c *mqtttest.Client, room string, from, n int) {
	t.Helper()
	ids := make([]uint16, n)
	for i := range ids {
		id, err := c.Send(mqtttest.Message(SendTopic(room), fmt.Sprint("m", from+i), 1))
		if err != nil {
			t.Fatal(err)
		}
		ids[i] = id
	}
	for _, id := range ids {
		ack, err := c.Outcome(id, 1)
		if err != nil || ack.ReasonCode >= 0x80 {
			t.Fatalf("publish: %v %#x %s", err, ack.ReasonCode, ack.Properties.ReasonString)
		}
	}
	sim.AfterWrite()
}

// Collect reads n messages and checks that they are the entries from to from+n-1 of the room, in order.
func Collect(t testing.TB, c *mqtttest.Client, room string, from uint64, n int) []Entry {
	t.Helper()
	var out []Entry
	for i := range n {
		e := Parse(t, c.Next())
		if e.Room != room || e.Seq != from+uint64(i) {
			t.Fatalf("message %d is %s/%d, want %s/%d", i, e.Room, e.Seq, room, from+uint64(i))
		}
		out = append(out, e)
	}
	return out
}

// ExpectNext checks that the next message has this topic, payload and retain flag.
func ExpectNext(t testing.TB, c *mqtttest.Client, topic, payload string, retain bool) {
	t.Helper()
	if pk := c.Next(); pk.TopicName != topic || string(pk.Payload) != payload || pk.FixedHeader.Retain != retain {
		t.Fatalf("got %s %s (retain %v), want %s %s", pk.TopicName, pk.Payload, pk.FixedHeader.Retain, topic, payload)
	}
}

// ExpectNothing checks that no message is left after sim.Settle, and after a PINGREQ was answered.
func ExpectNothing(t testing.TB, c *mqtttest.Client) {
	t.Helper()
	sim.Settle()
	if err := c.Ping(); err != nil {
		t.Fatal(err)
	}
	if n := c.Waiting(); n > 0 {
		t.Fatalf("%d messages too many, the first is %s", n, c.Next().Payload)
	}
}
