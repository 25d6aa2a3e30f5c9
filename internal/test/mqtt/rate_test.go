package mqtt

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/protocol/limit"
)

// sendNumbers sends the texts first to last to a room without waiting for answers. It returns the packet ids.
func sendNumbers(t *testing.T, c *mqtttest.Client, room string, qos byte, first, last int) (ids []uint16) {
	t.Helper()
	for i := first; i <= last; i++ {
		id, err := c.Send(mqtttest.Message(chat.SendTopic(room), fmt.Sprint(i), qos))
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, id)
	}
	return ids
}

// expectNumbers checks that a room has the texts 1 to n, in order and each once.
func expectNumbers(t *testing.T, n *testcluster.Node, as mqtttest.Flavour, room string, most int) {
	t.Helper()
	sim.Eventually(t, "all messages are stored", func() bool { return chat.HeadSeq(t, n, room) >= uint64(most) })
	reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "reader"})
	reader.Subscribe("$since/0/" + chat.MsgFilter(room))
	for i := 1; i <= most; i++ {
		if e := chat.Parse(t, reader.Next()); e.Text() != fmt.Sprint(i) {
			t.Fatalf("message %d is %q", i, e.Text())
		}
	}
	if got := chat.HeadSeq(t, n, room); got != uint64(most) {
		t.Errorf("%d messages are stored, want %d", got, most)
	}
}

// TestRateLimitDelays sends far more at once than the limits permit. The broker stores every message, in order and at
// the permitted rate. Meanwhile it answers pings, and neither limits.ack_wait nor the keep-alive ends the connection.
func TestRateLimitDelays(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.Flavours {
		for qos := range byte(3) {
			sim.Run(t, fmt.Sprint(as, "/qos", qos), func(t *testing.T) {
				sim.Only(t)
				n := testcluster.Start(t, testcluster.Options{Set: []string{
					"limits.messages_per_second=20", "limits.ack_wait=1s", "limits.keepalive_min=0",
				}})
				room := chat.Room(t)
				c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: fmt.Sprintf("%v-%d", as, qos), ClientID: "a", KeepAlive: 1})
				began := clock.Now()
				const total = 130 // 80 at once, and then 20 a second
				ids := sendNumbers(t, c, room, qos, 1, total)
				if err := c.Ping(); err != nil {
					t.Fatal(err)
				}
				sim.ExpectTime(t, "the ping is answered", began, 0, 0)
				for _, id := range ids {
					if answer, err := c.Outcome(id, qos); err != nil || answer.ReasonCode != 0 {
						t.Fatalf("publish %d: %#x, %v", id, answer.ReasonCode, err)
					}
				}
				expectNumbers(t, n, as, room, total)
				sim.ExpectTime(t, "all messages are stored", began, 2500*time.Millisecond, 2550*time.Millisecond)
			})
		}
	}
}

// TestUnreadClientStays checks that the keep-alive does not end a connection from which the broker does not read,
// because limits.in_flight publishes of the client are delayed.
func TestUnreadClientStays(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		n := testcluster.Start(t, testcluster.Options{Set: []string{
			"limits.messages_per_second=5", "limits.in_flight=10", "limits.keepalive_min=0",
		}})
		as := mqtttest.Flavours[0]
		room := chat.Room(t)
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", KeepAlive: 1})
		for _, id := range sendNumbers(t, c, room, 1, 1, 45) {
			if _, err := c.Outcome(id, 1); err != nil {
				t.Fatal(err)
			}
		}
		expectNumbers(t, n, as, room, 45)
	})
}

// TestDelayedPublishesOutliveTheConnection sends messages at QoS 0 above the limit and disconnects. All are stored,
// before those that the device sends on its next connection.
func TestDelayedPublishesOutliveTheConnection(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.messages_per_second=20"}})
			room := chat.Room(t)
			o := mqtttest.Options{Flavour: as, User: as.String(), ClientID: "a"}
			for _, part := range [][2]int{{1, 100}, {101, 110}, {111, 120}} {
				c := mqtttest.Dial(t, n.At(), o)
				sendNumbers(t, c, room, 0, part[0], part[1])
				c.Disconnect()
			}
			expectNumbers(t, n, as, room, 120)
		})
	}
}

// TestStopWithDelayedPublishes checks that a node stops in time although a client sent more than its rate permits.
// Every acknowledged message is stored.
func TestStopWithDelayedPublishes(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.messages_per_second=1", "limits.in_flight=50"}})
			room := chat.Room(t)
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: "a"})
			count := 50
			if as.Version == mqtttest.V311 {
				count = 100 // more than the broker reads
			}
			ids := sendNumbers(t, c, room, 1, 1, count)
			if _, err := c.Answer(packets.Puback, ids[4]); err != nil { // the first that was delayed
				t.Fatal(err)
			}
			if err := n.TryStop(20 * time.Second); err != nil {
				t.Error(err)
			}
			if got := c.Ended(); got != chat.V5Reason(as, 0x8b) {
				t.Errorf("ended with %#x", got)
			}
			acked := uint64(0)
			for _, id := range ids {
				if c.Answered(id) {
					acked++
				}
			}
			n.Begin()
			if got := chat.HeadSeq(t, n, room); got != acked+1 {
				t.Errorf("%d messages are stored, %d were acknowledged", got, acked+1)
			}
		})
	}
}

// TestDelayedPublishesAreBounded checks that the clients above their rates are not read while their delayed publishes
// use their share of limits.pending_bytes. Others are served, and in the end everything is stored.
func TestDelayedPublishesAreBounded(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.messages_per_second=10", "limits.pending_bytes=64KiB"}})
		l := newLimited(t, n, limit.PendingBytes)
		text := strings.Repeat("x", 1<<10)
		type sender struct {
			c   *mqtttest.Client
			ids []uint16
		}
		var senders []sender
		for _, as := range mqtttest.Flavours {
			s := sender{c: mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: as.String(), ClientID: "a"})}
			for range 60 {
				id, err := s.c.Send(mqtttest.Message(chat.SendTopic(chat.Room(t)), text, 1))
				if err != nil {
					t.Fatal(err)
				}
				s.ids = append(s.ids, id)
			}
			senders = append(senders, s)
		}
		sim.Eventually(t, "a client is not read", func() bool { return l.refusals() > 0 })
		chat.ExpectService(t, n, mqtttest.Flavours[0])
		for _, s := range senders {
			for _, id := range s.ids {
				if answer, err := s.c.Outcome(id, 1); err != nil || answer.ReasonCode != 0 {
					t.Fatalf("%#x, %v", answer.ReasonCode, err)
				}
			}
		}
	})
}

// TestManyCallsAtOnce sends more calls at once than run at the same time. Each gets its reply.
func TestManyCallsAtOnce(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{})
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: as.String()})
			c.Subscribe("chat/me/reply", "chat/me/error")
			const total = 100
			for i := range total {
				if _, err := c.Send(mqtttest.Message("chat/me/rpc/rooms.list", fmt.Sprintf(`{"id":"%d","params":{}}`, i), 1)); err != nil {
					t.Fatal(err)
				}
			}
			for range total {
				if pk := c.Next(); pk.TopicName != "chat/me/reply" {
					t.Fatalf("%s: %s", pk.TopicName, pk.Payload)
				}
			}
		})
	}
}

// TestEveryRate checks that each rate limit delays a message instead of refusing it, that this is counted, and that a
// reload changes the limit.
func TestEveryRate(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		key       limit.Key
		low, high string
		size      int
	}{
		{limit.MessagesPerSecond, "1", "1000", 1},
		{limit.BytesPerSecond, "64KiB", "1GiB", 64 << 10},
		{limit.RoomMessagesPerSecond, "1", "1000", 1},
		{limit.RoomBytesPerSecond, "64KiB", "1GiB", 64 << 10},
		{limit.AddressMessagesPerSecond, "1", "1000", 1},
		{limit.AddressBytesPerSecond, "64KiB", "1GiB", 64 << 10},
	} {
		sim.Run(t, strings.TrimPrefix(tt.key.String(), "limits."), func(t *testing.T) {
			// An address can always send its largest message at once.
			n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.plain_message=256KiB"}})
			l := newLimited(t, n, tt.key)
			sim.Only(t)
			c := l.open(mqtttest.Options{})
			for _, value := range []string{tt.low, tt.high} {
				l.set(value)
				before := l.refusals()
				// The low limit permits four messages at once.
				for range 5 {
					if code, why := publish(t, c, chat.SendTopic(chat.Room(t)), strings.Repeat("x", tt.size)); code != 0 {
						t.Fatalf("%s: refused with %#x %q", value, code, why)
					}
				}
				if counted := l.refusals() > before; counted != (value == tt.low) {
					t.Errorf("%s: %v messages are counted", value, l.refusals()-before)
				}
			}
		})
	}
}
