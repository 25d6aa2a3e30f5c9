package mqtt

import (
	"fmt"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestReasonsOfClients checks that the will of an MQTT 5 client is published unless the reason of its DISCONNECT is 0.
// The reason may come without properties, as mosquitto sends it.
func TestReasonsOfClients(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		watcher := chat.OpenRoom(t, []*testcluster.Node{n}, "r")
		watcher.Subscribe(chat.MsgFilter("r"))
		for i, tc := range []struct {
			packet string
			will   bool
		}{
			{"\xe0\x00", false},
			{"\xe0\x01\x00", false},
			{"\xe0\x02\x00\x00", false},
			{"\xe0\x01\x04", true},
			{"\xe0\x02\x04\x00", true},
			{"\xe0\x01\x80", true},
			{"\xe0\x02\x98\x00", true},
		} {
			will := mqtttest.Message(chat.SendTopic("r"), fmt.Sprint("will ", i), 1)
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{
				Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "b", Will: &will,
			})
			if err := c.Raw([]byte(tc.packet)); err != nil {
				t.Fatal(err)
			}
			c.Ended()
			want := fmt.Sprint("will ", i)
			if !tc.will { // the next message is the watcher's own
				want = fmt.Sprint("no will ", i)
				sim.Eventually(t, "the connection is cleaned up", func() bool { return n.Metric("madang_connections_closed_total") > float64(i) })
				watcher.Say("r", want)
			}
			if got := chat.Parse(t, watcher.Next()); got.Text() != want {
				t.Errorf("after %q: %q, want %q", tc.packet, got.Text(), want)
			}
		}
	})
}

// TestPacketsOfBrokenClients checks that packets which MQTT forbids end the connection with the right reason.
func TestPacketsOfBrokenClients(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		for _, version := range []byte{mqtttest.V311, mqtttest.V5} {
			properties := ""
			if version == mqtttest.V5 {
				properties = "\x00"
			}
			packet := func(first byte, body string) string { return string([]byte{first, byte(len(body))}) + body }
			for name, tc := range map[string]struct {
				packet string
				reason byte
			}{
				"SUBSCRIBE without filters":     {packet(0x82, "\x00\x01"+properties), 0x82},
				"SUBSCRIBE with packet id 0":    {packet(0x82, "\x00\x00"+properties+"\x00\x01a\x00"), 0x82},
				"UNSUBSCRIBE without filters":   {packet(0xa2, "\x00\x01"+properties), 0x82},
				"UNSUBSCRIBE with packet id 0":  {packet(0xa2, "\x00\x00"+properties+"\x00\x01a"), 0x82},
				"UNSUBSCRIBE with other flags":  {packet(0xa0, "\x00\x01"+properties+"\x00\x01a"), 0x81},
				"PINGREQ with a flag":           {packet(0xc1, ""), 0x81},
				"DISCONNECT with a flag":        {packet(0xe8, ""), 0x81},
				"PUBREL with flags of a PUBACK": {packet(0x60, "\x00\x01"), 0x81},
			} {
				expectEnd(t, n, version, name, tc.packet, tc.reason)
			}
		}
		for name, tc := range map[string]struct {
			packet string
			reason byte
		}{
			"SUBSCRIBE with Retain Handling 3":            {"\x82\x07\x00\x01\x00\x00\x01a\x30", 0x82},
			"SUBSCRIBE with QoS 3":                        {"\x82\x07\x00\x01\x00\x00\x01a\x03", 0x82},
			"SUBSCRIBE with a reserved option":            {"\x82\x07\x00\x01\x00\x00\x01a\x40", 0x81},
			"SUBSCRIBE with Subscription Identifier 0":    {"\x82\x09\x00\x01\x02\x0b\x00\x00\x01a\x00", 0x82},
			"SUBSCRIBE with two Subscription Identifiers": {"\x82\x0b\x00\x01\x04\x0b\x01\x0b\x02\x00\x01a\x00", 0x82},
			"PUBLISH with two expiry intervals":           {"\x30\x0e\x00\x01a\x0a\x02\x00\x00\x00\x01\x02\x00\x00\x00\x01", 0x82},
			"PUBLISH with a property of a CONNECT":        {"\x30\x07\x00\x01a\x03\x21\x00\x01", 0x81},
			"DISCONNECT with two reason strings":          {"\xe0\x0a\x00\x08\x1f\x00\x01a\x1f\x00\x01a", 0x82},
			"AUTH with two methods":                       {"\xf0\x0e\x19\x0c\x15\x00\x03JWT\x15\x00\x03JWT", 0x82},
		} {
			expectEnd(t, n, mqtttest.V5, name, tc.packet, tc.reason)
		}
	})
}

// expectEnd checks that a packet ends the connection with a reason.
func expectEnd(t *testing.T, n *testcluster.Node, version byte, name, packet string, reason byte) {
	t.Helper()
	as := mqtttest.Flavour{Version: version}
	c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob"})
	if err := c.Raw([]byte(packet)); err != nil {
		t.Fatal(err)
	}
	if got, want := c.Ended(), chat.V5Reason(as, reason); got != want {
		t.Errorf("v%d, %s: ended with %#x, want %#x", version, name, got, want)
	}
}

// TestHabitsOfLibraries checks packets that common libraries send, and that are no faults.
func TestHabitsOfLibraries(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.keepalive_max=5m"}})
		for _, as := range mqtttest.Flavours {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String()})
			if got := c.Release(77); got.ReasonCode != 0 {
				t.Errorf("%s: a PUBREL again, after a reconnect: %#x", as, got.ReasonCode)
			}
			if c.Connack.Properties.ServerKeepAliveFlag {
				t.Errorf("%s: a client without a keep-alive gets one of %d s", as, c.Connack.Properties.ServerKeepAlive)
			}
		}
		sim.Step(t, "MQTT 3.1", func(t *testing.T) { // the Dart library mqtt_client
			conn := chat.OpenConn(t, n, mqtttest.Flavour{})
			for _, step := range []struct {
				packet string
				answer byte
			}{
				{"\x10\x12\x00\x06MQIsdp\x03\x02\x00\x3c\x00\x04dart", packets.Connack},
				{"\x82\x08\x00\x01\x00\x03a/b\x01", packets.Suback},
				{"\xa0\x07\x00\x02\x00\x03a/b", packets.Unsuback},
			} {
				if _, err := conn.Write([]byte(step.packet)); err != nil {
					t.Fatal(err)
				}
				pk, err := mqtttest.ReadPacket(conn, 3)
				if err != nil || pk.FixedHeader.Type != step.answer || pk.ReasonCode != 0 {
					t.Fatalf("%q is answered by packet type %d with %#x, %v", step.packet, pk.FixedHeader.Type, pk.ReasonCode, err)
				}
			}
		})
	})
}

// TestSmallPackets checks that no packet is above a client's Maximum Packet Size. Optional properties are left out.
func TestSmallPackets(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const limit = 40
		n := testcluster.Start(t, testcluster.Options{})
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{
			Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "b",
			Properties: func(p *packets.Properties) { p.MaximumPacketSize = limit },
		})
		refused := c.SubscribeAs(nil, mqtttest.Filter{Filter: "$share/group/chat/rooms/r/msg/#"})
		for _, pk := range []packets.Packet{c.Connack, refused} {
			if size := 2 + pk.FixedHeader.Remaining; size > limit {
				t.Errorf("packet type %d has %d bytes, at most %d are allowed", pk.FixedHeader.Type, size, limit)
			}
		}
		if len(refused.ReasonCodes) != 1 || refused.ReasonCodes[0] != 0x9e {
			t.Errorf("SUBACK with %#x", refused.ReasonCodes)
		}
	})
}

// TestTokenWithoutUserName checks that the password of an MQTT 5 client without a user name is its token. MQTT 3.1.1
// forbids a password without a user name.
func TestTokenWithoutUserName(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		token := chat.Login(t, n, "alice")
		chat.OpenRoom(t, []*testcluster.Node{n}, "r")
		for _, version := range []byte{mqtttest.V311, mqtttest.V5} {
			conn := chat.OpenConn(t, n, mqtttest.Flavour{Version: version})
			connect := mqtttest.ConnectPacket(mqtttest.Options{Flavour: mqtttest.Flavour{Version: version}, ClientID: "a"})
			connect.Connect.PasswordFlag, connect.Connect.Password = true, []byte(token)
			message := mqtttest.Message(chat.SendTopic("r"), "hi", 1)
			message.ProtocolVersion, message.PacketID = version, 1
			for _, pk := range []*packets.Packet{connect, &message} {
				b, err := mqtttest.Encode(pk)
				if err != nil {
					t.Fatal(err)
				}
				if _, err := conn.Write(b); err != nil {
					t.Fatal(err)
				}
			}
			if version == mqtttest.V311 {
				chat.AwaitClosed(t, conn)
				continue
			}
			for _, want := range []byte{packets.Connack, packets.Puback} { // a guest may not write
				if pk, err := mqtttest.ReadPacket(conn, version); err != nil || pk.FixedHeader.Type != want || pk.ReasonCode != 0 {
					t.Fatalf("packet type %d with %#x, %v", pk.FixedHeader.Type, pk.ReasonCode, err)
				}
			}
		}
	})
}

// TestAllFiltersAtOnce subscribes to 1,000 rooms with one SUBSCRIBE, as libraries do after a reconnect.
func TestAllFiltersAtOnce(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		writer := chat.OpenRoom(t, []*testcluster.Node{n}, "r-999")
		for _, as := range mqtttest.Flavours {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: true})
			var filters []mqtttest.Filter
			for i := range 1000 {
				filters = append(filters, mqtttest.Filter{Filter: chat.MsgFilter(fmt.Sprint("r-", i)), Qos: 1})
			}
			for i, code := range c.SubscribeAs(nil, filters...).ReasonCodes {
				if code != 1 {
					t.Fatalf("%s: filter %d is answered with %#x", as, i, code)
				}
			}
			writer.Say("r-999", as.String())
			if got := chat.Parse(t, c.Next()); got.Text() != as.String() {
				t.Errorf("%s: got %q", as, got.Text())
			}
		}
	})
}
