package mqtt

import (
	"strconv"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestTalk checks that all readers in a room get the same bytes of a message, with its seq and its sender.
func TestTalk(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "phone"})
		var readers []*mqtttest.Client
		for _, other := range mqtttest.Flavours {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: other, User: "bob", ClientID: "on-" + other.String()})
			c.Subscribe(chat.MsgFilter(room))
			readers = append(readers, c)
		}
		for qos := range byte(3) {
			ack := alice.Publish(mqtttest.Message(chat.SendTopic(room), "안녕 "+strconv.Itoa(int(qos)), qos))
			if as.Version == mqtttest.V5 && qos > 0 {
				if got := chat.UserProperty(ack, "seq"); got != strconv.Itoa(int(qos)+1) {
					t.Errorf("QoS %d: acknowledged with seq %q", qos, got)
				}
			}
			var first []byte
			for i, c := range readers {
				pk := c.Next()
				e := chat.Parse(t, pk)
				if e.Seq != uint64(qos)+1 || e.N != e.Seq || e.From.User != "alice" || e.From.Device != "phone" ||
					e.From.Role != "owner" || e.Text() != "안녕 "+strconv.Itoa(int(qos)) || e.TS == 0 {
					t.Errorf("got %s", pk.Payload)
				}
				if first == nil {
					first = pk.Payload
				}
				if string(pk.Payload) != string(first) {
					t.Errorf("two readers got different bytes:\n%s\n%s", first, pk.Payload)
				}
				if pk.FixedHeader.Qos != 1 || pk.FixedHeader.Dup || pk.FixedHeader.Retain {
					t.Errorf("delivered with QoS %d, DUP %v, RETAIN %v", pk.FixedHeader.Qos, pk.FixedHeader.Dup, pk.FixedHeader.Retain)
				}
				if mqtttest.Flavours[i].Version == mqtttest.V5 {
					if chat.UserProperty(pk, "seq") != strconv.Itoa(int(e.Seq)) || chat.UserProperty(pk, "from") != "alice" ||
						chat.UserProperty(pk, "ts") != strconv.FormatInt(e.TS, 10) {
						t.Errorf("user properties %v", pk.Properties.User)
					}
				}
			}
		}
	})
}

// TestConnackSaysTheLimits checks that the CONNACK contains every limit that the client must keep.
func TestConnackSaysTheLimits(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{testcluster.ChatOnly, "limits.in_flight=77", "limits.keepalive_max=5m", "limits.session_expiry=1h"}})
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{
			Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "alice", KeepAlive: 3600, Expiry: 1 << 30,
		})
		p := c.Connack.Properties
		if p.ReceiveMaximum != 77 || p.MaximumPacketSize != 16<<20 || p.TopicAliasMaximum != 16 || p.ServerKeepAlive != 300 ||
			p.AssignedClientID == "" || p.SharedSubAvailable != 0 || !p.SharedSubAvailableFlag || p.MaximumQosFlag ||
			p.RetainAvailable != 1 || p.WildcardSubAvailable != 1 || p.SubIDAvailable != 1 {
			t.Errorf("%+v", p)
		}
		// The session of a client id that the broker assigned ends with the connection.
		if !p.SessionExpiryIntervalFlag || p.SessionExpiryInterval != 0 {
			t.Errorf("session expiry %d for a client without an id", p.SessionExpiryInterval)
		}
		if chat.UserProperty(c.Connack, "message-limit") != strconv.Itoa(256<<10) {
			t.Errorf("user properties %v", p.User)
		}
		named := mqtttest.Dial(t, n.At(), mqtttest.Options{
			Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "alice", ClientID: "phone", Expiry: 1 << 30,
		})
		if got := named.Connack.Properties.SessionExpiryInterval; got != 3600 {
			t.Errorf("session expiry %d, want the longest granted, 3600", got)
		}
	})
}

// TestPipelinedAcknowledgementsInOrder keeps 200 publishes of one connection in flight. Their PUBACKs must come in the
// order of the publishes.
func TestPipelinedAcknowledgementsInOrder(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "phone"})
		const inFlight, rounds = 200, 5
		for range rounds {
			var want []uint16
			for i := range inFlight {
				topic := chat.SendTopic(room)
				if i%10 == 9 {
					topic = "chat/rooms/" + room + "/msg/text" // refused; its answer comes in order too
				}
				id, err := c.Send(mqtttest.Message(topic, "x", 1))
				if err != nil {
					t.Fatal(err)
				}
				want = append(want, id)
			}
			for i, id := range want {
				ack, err := c.NextAnswer()
				if err != nil {
					t.Fatal(err)
				}
				if ack.FixedHeader.Type != packets.Puback || ack.PacketID != id {
					t.Fatalf("answer %d is type %d id %d, want the PUBACK of %d", i, ack.FixedHeader.Type, ack.PacketID, id)
				}
				if refused := ack.ReasonCode >= 0x80; as.Version == mqtttest.V5 && refused != (i%10 == 9) {
					t.Fatalf("answer %d: reason %#x", i, ack.ReasonCode)
				}
			}
		}
	})
}
