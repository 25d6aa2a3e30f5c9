package mqtt

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestLive checks that live values reach readers unchanged and are not in the log. A new subscriber gets the newest
// value, retained. The values are emptied when their writer disconnects.
func TestLive(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room, user := chat.Room(t), "alice."+as.String()
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: user, ClientID: "a"})
		alice.Say(room, "hello")
		topic := "chat/rooms/" + room + "/live/cursor/" + user
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String()})
		reader.Subscribe("chat/rooms/" + room + "/live/#")
		sim.Eventually(t, "what the new room means for its owner is in the log", func() bool {
			waiting, err := n.Store().Outbox(1)
			return err == nil && len(waiting) == 0
		})
		commands, sent := n.Node().Stats().Commands, uint64(0)
		for _, payload := range []string{"\x00\x01raw", "newest"} {
			for qos := range byte(3) {
				alice.Publish(mqtttest.Message(topic, payload, qos))
				sent++
				pk := reader.Next()
				if pk.TopicName != topic || string(pk.Payload) != payload || pk.FixedHeader.Qos != 0 || pk.FixedHeader.Retain {
					t.Errorf("got %s %q QoS %d retain %v", pk.TopicName, pk.Payload, pk.FixedHeader.Qos, pk.FixedHeader.Retain)
				}
			}
		}
		late := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "carol", ClientID: as.String()})
		late.Subscribe("chat/rooms/" + room + "/live/#")
		if pk := late.Next(); string(pk.Payload) != "newest" || !pk.FixedHeader.Retain {
			t.Errorf("a new subscriber got %q, retain %v", pk.Payload, pk.FixedHeader.Retain)
		}
		if v5 := as.Version == mqtttest.V5; v5 { // Retain Handling 2: send no retained messages
			late.SubscribeAs(nil, mqtttest.Filter{Filter: "chat/rooms/" + room + "/live/#", Qos: 1, RetainHandling: 2})
			chat.ExpectNothing(t, late)
		}
		for what, refused := range map[string]string{
			"another's":   "chat/rooms/" + room + "/live/cursor/bob",
			"nameless":    "chat/rooms/" + room + "/live/cursor",
			"no room's":   "chat/rooms/nowhere/live/cursor/" + user,
			"a namespace": "other/rooms/" + room + "/live/cursor/" + user,
		} {
			if ack := alice.Publish(mqtttest.Message(refused, "x", 1)); as.Version == mqtttest.V5 && ack.ReasonCode < 0x80 {
				t.Errorf("%s live value was taken", what)
			}
		}
		if ack := alice.Publish(mqtttest.Message(topic, strings.Repeat("x", 4097), 1)); as.Version == mqtttest.V5 && ack.ReasonCode != 0x97 {
			t.Errorf("a value of 4097 bytes: %#x", ack.ReasonCode)
		}
		chat.ExpectNothing(t, reader)
		alice.Disconnect()
		if pk := reader.Next(); pk.TopicName != topic || len(pk.Payload) != 0 {
			t.Errorf("after its writer left: %s %q", pk.TopicName, pk.Payload)
		}
		// The node commits the time of the last activity of its users every 5 s.
		if got := n.Node().Stats().Commands; got-commands >= sent {
			t.Errorf("%d commands in the log while %d live values were sent", got-commands, sent)
		}
	}, testcluster.ChatOnly)
}

// TestLiveValuesLastForTheGrace checks that an interrupted connection does not empty the user's live values until the
// user is offline.
func TestLiveValuesLastForTheGrace(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		chat.OpenRoom(t, nodes, "r")
		reader := mqtttest.Dial(t, nodes[len(nodes)-1].At(), mqtttest.Options{User: "reader", ClientID: "r"})
		reader.Subscribe("chat/rooms/r/live/#")
		sim.Sleep(t, time.Second) // the other nodes learn that the room has a reader
		for i, as := range mqtttest.Flavours {
			user := fmt.Sprint("rider", i)
			topic := "chat/rooms/r/live/pos/" + user
			rider := mqtttest.Dial(t, nodes[0].At(), mqtttest.Options{Flavour: as, User: user, ClientID: "phone"})
			rider.Publish(mqtttest.Message(topic, "here", 1))
			chat.ExpectNext(t, reader, topic, "here", false)
			rider.Cut()
		}
		began := clock.Now()
		for range mqtttest.Flavours {
			if pk := reader.Next(); len(pk.Payload) > 0 {
				t.Errorf("%s: %q, want an empty value", pk.TopicName, pk.Payload)
			}
			sim.ExpectTime(t, "a value ends", began, 32*time.Second, 33*time.Second) // the grace, and the slack of live.Values
		}
		chat.ExpectNothing(t, reader)
	})
}

// TestTypingEnds checks that readers on all nodes get the end of a typing value once, while its writer stays connected.
// Other values end with their writer only, also when new subscribers do not get them any more.
func TestTypingEnds(t *testing.T) {
	t.Parallel()
	o := testcluster.Options{Set: []string{"rooms.live_ttl=1s"}}
	chat.OneAndThree(t, o, func(t *testing.T, nodes []*testcluster.Node) {
		chat.OpenRoom(t, nodes, "r")
		reader := mqtttest.Dial(t, nodes[len(nodes)-1].At(), mqtttest.Options{User: "reader", ClientID: "r"})
		reader.Subscribe("chat/rooms/r/live/#")
		writer := mqtttest.Dial(t, nodes[0].At(), mqtttest.Options{User: "ann", ClientID: "a"})
		const typing, seat = "chat/rooms/r/live/typing/ann", "chat/rooms/r/live/seat/ann"
		sim.Eventually(t, "the reader's node wants it", func() bool {
			writer.Publish(mqtttest.Message(seat, "7", 1))
			return reader.Waiting() > 0
		})
		began := clock.Now()
		writer.Publish(mqtttest.Message(typing, "1", 1))
		pk := reader.Next()
		for pk.TopicName == seat {
			pk = reader.Next()
		}
		if pk.TopicName != typing || string(pk.Payload) != "1" {
			t.Fatalf("got %s %q", pk.TopicName, pk.Payload)
		}
		chat.ExpectNext(t, reader, typing, "", false)
		sim.ExpectTime(t, "typing ends", began, 6*time.Second, 7*time.Second)
		writer.Disconnect()
		chat.ExpectNext(t, reader, seat, "", false)
		chat.ExpectNothing(t, reader)
	})
}
