package mqtt

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestPlainQoSIsTheLower(t *testing.T) {
	eachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		for granted := range byte(3) {
			c := dial(t, n, options{Flavour: as}).on("/방 1/+", granted)
			order := []byte{2, 0, 1, 0, 2, 1}
			var all []packets.Packet
			for i, qos := range order {
				all = append(all, message("/방 1/", fmt.Sprint("\x00\xff", i), qos))
			}
			c.send(all...)
			for _, pk := range all {
				pk.FixedHeader.Qos = min(pk.FixedHeader.Qos, granted)
				if c.expect(pk).FixedHeader.Dup {
					t.Error("a first delivery has DUP")
				}
			}
			c.expectNoMore()
			c.Disconnect()
		}
	})
}

func TestPlainPropertiesAreUnchanged(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		c, old := dial(t, n, options{Flavour: v5}).on("t", 2), dial(t, n, options{}).on("t", 2)
		pk := message("t", "x", 1)
		pk.Mods.AllowResponseInfo = true
		pk.Properties = packets.Properties{
			PayloadFormatFlag: true, PayloadFormat: 1, ContentType: "text/x", ResponseTopic: "r", CorrelationData: []byte{0, 1},
			User: []packets.UserProperty{{Key: "b", Val: "1"}, {Key: "a", Val: "2"}, {Key: "b", Val: "3"}},
		}
		for _, pk := range []packets.Packet{pk, message("t", "", 2)} {
			c.send(pk)
			if diff := cmp.Diff(pk.Properties, c.expect(pk).Properties); diff != "" {
				t.Error(diff)
			}
			old.expect(pk)
		}
	})
}

// A publisher cannot make the broker send a packet that subscribers may treat as malformed.
func TestPlainInvalidMessagesAreRefused(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		will := message("t", "", 1)
		will.Properties = packets.Properties{PayloadFormatFlag: true, PayloadFormat: 2}
		c := dial(t, start(t), options{Flavour: v5, Will: &will})
		if !strings.Contains(c.Why(), "Payload Format Indicator") {
			t.Errorf("the will is answered with %q", c.Why())
		}
		c.refused(will, "Payload Format Indicator")
		for _, topic := range []string{"a\n", "\u009f", "\uffff"} {
			c.refused(message(topic, "", 1), "control characters")
		}
	})
}

func TestPlainOverlappingFilters(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := dial(t, start(t), options{Flavour: v5})
		for i, name := range []string{"a/#", "#", "+"} {
			c.SubscribeAs(func(p *packets.Properties) { p.SubscriptionIdentifier = []int{i + 1} }, filter{Filter: name, Qos: byte(i)})
		}
		c.send(message("$a", "hidden", 1), message("a", "x", 2))
		if ids := c.expect(message("a", "x", 2)).Properties.SubscriptionIdentifier; !slices.Equal(ids, []int{1, 2, 3}) {
			t.Errorf("identifiers %v", ids)
		}
		if codes := c.Unsubscribe("+", "#", "b").ReasonCodes; !slices.Equal(codes, []byte{0, 0, 0x11}) {
			t.Errorf("UNSUBACK has %x", codes)
		}
		c.on("a/#", 1) // replaces QoS and identifier
		c.send(message("b", "unheard", 1), message("a", "y", 2))
		if ids := c.expect(message("a", "y", 1)).Properties.SubscriptionIdentifier; len(ids) > 0 {
			t.Errorf("identifiers %v", ids)
		}
		c.expectNoMore()
	})
}

func TestPlainNoLocal(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		c := dial(t, n, options{Flavour: v5, User: "ann", ClientID: "one"}).subscribe(filter{Filter: "t", NoLocal: true})
		c.send(message("t", "own", 1))
		for _, o := range []options{{User: "ann", ClientID: "two"}, {User: "bob", ClientID: "one"}, {ClientID: "one"}} {
			dial(t, n, o).send(message("t", o.User, 1))
			c.expect(message("t", o.User, 0))
		}
	})
}

func TestPlainTopicAliases(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		o := options{Flavour: v5, ClientID: "c", Keep: true, Properties: func(p *packets.Properties) { p.TopicAliasMaximum = 1 }}
		for range 2 { // aliases end with the connection
			c := dial(t, n, o).on("+", 0)
			set, use := message("a", "1", 1), message("", "3", 1)
			set.Properties = packets.Properties{TopicAliasFlag: true, TopicAlias: 7}
			use.Properties = set.Properties
			c.send(set, message("b", "2", 1), use)
			for i, topic := range []string{"a", "b", ""} {
				if got := c.expect(message(topic, fmt.Sprint(i+1), 0)).Properties.TopicAlias; got != uint16(1-i%2) {
					t.Errorf("message %d has alias %d", i+1, got)
				}
			}
			c.Disconnect()
		}
	})
}

func TestPlainMaximumPacketSize(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := dial(t, start(t), options{Flavour: v5, ReceiveMaximum: 1, Properties: func(p *packets.Properties) {
			p.MaximumPacketSize, p.TopicAliasMaximum = 64, 1
		}}).on("t", 1)
		fits := message("t", strings.Repeat("x", 56), 1) // only without an alias
		c.send(message("t", strings.Repeat("x", 57), 1), fits)
		c.expect(fits)
	})
}

// Deliveries of chat and of plain topics count against one Receive Maximum.
func TestPlainReceiveMaximumOfClient(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		c := dial(t, n, options{Flavour: v5, ReceiveMaximum: 2, Manual: true}).on("t", 2).on(chat.MsgFilter("lobby"), 1)
		writer := dial(t, n, options{User: "ann"})
		writer.Say("lobby", "hi")
		entry := c.Next()
		writer.send(numbered("t", 2, 3)...)
		first := c.expect(message("t", "0", 2))
		c.must(c.AckAs(packets.Pubrec, first.PacketID))
		c.await(packets.Pubrel, first.PacketID)
		chat.ExpectNothing(t, c.Client)
		c.must(c.AckAs(packets.Pubcomp, first.PacketID))
		c.expect(message("t", "1", 2))
		chat.ExpectNothing(t, c.Client)
		c.must(c.Ack(entry.PacketID))
		c.expect(message("t", "2", 2))
	})
}

func TestPlainReceiveMaximumOfBroker(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := dial(t, start(t, "limits.in_flight=3"), options{Flavour: v5})
		for _, pk := range numbered("t", 2, 4) {
			_, err := c.Send(pk)
			c.must(err)
		}
		if reason := c.Ended(); reason != 0x93 {
			t.Errorf("DISCONNECT with %#x", reason)
		}
	})
}

// A reader that stops gets everything later, from the disk. One message that it does not acknowledge keeps its packet id.
func TestPlainSlowReader(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		c := dial(t, n, options{Manual: true}).on("t", 1)
		writer := dial(t, n, options{})
		all := numbered("t", 1, 1000)
		writer.send(all[0])
		first := c.expect(all[0])
		writer.send(numbered("other", 0, 16383)...) // the next message has the id of the first
		writer.send(all[1:]...)
		writer.send(append(numbered("other", 0, 40_000), message("other", "", 1))...)
		chat.ExpectNothing(t, c.Client)
		c.must(c.Ack(first.PacketID))
		for _, pk := range all[1:] {
			c.must(c.Ack(c.expect(pk).PacketID))
		}
		c.expectNoMore()
	})
}

func TestPlainAndChatOnOneFilter(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		ann := chat.Caller(t, n, v5, "ann")
		chat.MustRequest(t, n, chat.Login(t, n, "bob"), "POST /rooms/lobby/join", "{}")
		c := dial(t, n, options{User: "bob"}).on("+/rooms/+/msg/text", 1)
		client{ann, t}.send(message("home/rooms/kitchen/msg/text", "21", 1))
		c.expect(message("home/rooms/kitchen/msg/text", "21", 1))
		ann.Say("lobby", "hi")
		if got := c.Next(); got.TopicName != "chat/rooms/lobby/msg/text" {
			t.Errorf("got %s", got.TopicName)
		}
		for _, topic := range []string{"chat/rooms/lobby/msg/text", "chat/other", "$SYS/broker/version", "$share/g/t"} {
			if ack := ann.Publish(message(topic, "forged", 1)); ack.ReasonCode < 0x80 {
				t.Errorf("%s is accepted", topic)
			}
		}
	})
}

func TestReplyOnResponseTopic(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		c, other := dial(t, n, options{Flavour: v5, User: "ann"}).on("replies/+", 1), dial(t, n, options{}).on("replies/+", 1)
		pk := message("chat/me/rpc/whoami", `{"id":1}`, 1)
		pk.Mods.AllowResponseInfo = true
		pk.Properties = packets.Properties{ResponseTopic: "replies/7", CorrelationData: []byte("c")}
		c.send(pk)
		if got := c.Next(); got.TopicName != "replies/7" || string(got.Properties.CorrelationData) != "c" || !strings.Contains(string(got.Payload), `"ann"`) {
			t.Errorf("got %s %s", got.TopicName, got.Payload)
		}
		other.expectNoMore()
	})
}
