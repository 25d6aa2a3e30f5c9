package mqtt

import (
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestConnectsOfBrokenClients checks that a CONNECT which MQTT forbids is refused, whatever else it contains.
func TestConnectsOfBrokenClients(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		const emptyWill = "\x00\x01w\x00\x00"
		connect := func(name string, version, flags byte, rest string) string {
			body := string([]byte{0, byte(len(name))}) + name + string([]byte{version, flags, 0, 0}) + rest
			return string([]byte{0x10, byte(len(body))}) + body
		}
		v5 := func(properties string) string {
			return connect("MQTT", 5, 2, string([]byte{byte(len(properties))})+properties+"\x00\x01a")
		}
		for name, tc := range map[string]struct {
			packet string
			reason int // of the CONNACK, -1 = closed without one
		}{
			"a correct one":                        {v5("\x21\x00\x01"), 0},
			"a correct one with an empty will":     {connect("MQTT", 4, 6, "\x00\x01a\x00\x0bchat/rooms/\x00\x00"), 0},
			"Receive Maximum 0":                    {v5("\x21\x00\x00"), 0x82},
			"Maximum Packet Size 0":                {v5("\x27\x00\x00\x00\x00"), 0x82},
			"Request Problem Information 2":        {v5("\x17\x02"), 0x82},
			"Receive Maximum twice":                {v5("\x21\x00\x01\x21\x00\x01"), 0x82},
			"Authentication Data without a method": {v5("\x16\x00\x01x"), 0x82},
			"an unknown method":                    {v5("\x15\x00\x01x"), 0x8c},
			"a property of the will twice":         {connect("MQTT", 5, 6, "\x00\x00\x01a\x04\x01\x00\x01\x00"+emptyWill), 0x82},
			"an empty will, version 6":             {connect("MQTT", 6, 6, "\x00\x01a"+emptyWill), 1},
			"an empty will, another name":          {connect("MQTX", 4, 6, "\x00\x01a"+emptyWill), -1},
			"an empty will, the reserved flag":     {connect("MQTT", 4, 7, "\x00\x01a"+emptyWill), -1},
			"an empty will, QoS 3":                 {connect("MQTT", 4, 0x1e, "\x00\x01a"+emptyWill), -1},
			"an empty password, the reserved flag": {connect("MQTT", 4, 0xc3, "\x00\x01a\x00\x01u\x00\x00"), -1},
			"Will QoS without a will":              {connect("MQTT", 4, 0x0a, "\x00\x01a"), -1},
			"Will Retain without a will":           {connect("MQTT", 4, 0x22, "\x00\x01a"), -1},
			"MQTT 5, Will QoS without a will":      {connect("MQTT", 5, 0x0a, "\x00\x00\x01a"), 0x82},
			"MQTT 3.1, Will QoS 1 without a will":  {connect("MQIsdp", 3, 0x0a, "\x00\x01a"), 0},
			"MQTT 3.1, Will QoS 2 without a will":  {connect("MQIsdp", 3, 0x12, "\x00\x01a"), 0},
			"MQTT 3.1, Will QoS 3 without a will":  {connect("MQIsdp", 3, 0x1a, "\x00\x01a"), -1},
			"MQTT 3.1, Will Retain without a will": {connect("MQIsdp", 3, 0x22, "\x00\x01a"), 0},
		} {
			conn := chat.OpenConn(t, n, mqtttest.Flavour{})
			if _, err := conn.Write([]byte(tc.packet)); err != nil {
				t.Fatal(err)
			}
			_ = conn.SetReadDeadline(clock.Now().Add(sim.Patience)) // fails only on a closed connection
			got := -1
			version := tc.packet[4+tc.packet[3]] // behind the name of the protocol
			if pk, err := mqtttest.ReadPacket(conn, version); err == nil {
				got = int(pk.ReasonCode)
			}
			if got != tc.reason {
				t.Errorf("%s: answered with %#x, want %#x", name, got, tc.reason)
			}
		}
	})
}

// TestExpiryAtOnce checks that a message with Message Expiry Interval 0 reaches the clients that are connected, and
// expires at once.
func TestExpiryAtOnce(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "ann"})
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob"})
		room := chat.Room(t)
		reader.Subscribe(chat.MsgFilter(room))
		topic := chat.SendTopic(room)
		body := string([]byte{0, byte(len(topic))}) + topic + "\x00\x07" + "\x05\x02\x00\x00\x00\x00" + "now"
		if err := c.Raw([]byte(string([]byte{0x32, byte(len(body))}) + body)); err != nil {
			t.Fatal(err)
		}
		if answer, err := c.Answer(packets.Puback, 7); err != nil || answer.ReasonCode != 0 {
			t.Fatalf("%#x, %v", answer.ReasonCode, err)
		}
		if e := chat.Parse(t, reader.Next()); e.Text() != "now" {
			t.Errorf("got %q", e.Text())
		}
		token := chat.Login(t, n, "cat")
		sim.Eventually(t, "the message has expired", func() bool {
			return !strings.Contains(chat.MustRequest(t, n, token, "GET /rooms/"+room+"/messages", ""), "now")
		})
	})
}

// TestLoginByMethod logs in with the authentication method JWT of MQTT 5, which the CONNACK repeats. AUTH then renews the
// token.
func TestLoginByMethod(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Prod: true, Set: []string{issuerKey(t)}})
		text := issued(t, jwt.MapClaims{"sub": "bob", "exp": time.Now().Add(time.Hour).Unix()})
		for name, tc := range map[string]struct {
			user, password, data string
			accepted             bool
		}{
			"token as data":             {data: text, accepted: true},
			"token as password":         {password: text, user: "-", accepted: true},
			"no token":                  {},
			"something else than a JWT": {data: "x"},
		} {
			c, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{
				Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: tc.user, Password: tc.password, ClientID: "a",
				Properties: func(p *packets.Properties) { p.AuthenticationMethod, p.AuthenticationData = "JWT", []byte(tc.data) },
			})
			if (err == nil) != tc.accepted {
				t.Errorf("%s: %v", name, err)
			}
			if err != nil {
				continue
			}
			if got := c.Connack.Properties.AuthenticationMethod; got != "JWT" {
				t.Errorf("%s: the CONNACK has method %q", name, got)
			}
			pk := packets.Packet{ProtocolVersion: mqtttest.V5, FixedHeader: packets.FixedHeader{Type: packets.Auth}, ReasonCode: 0x19}
			pk.Properties.AuthenticationMethod, pk.Properties.AuthenticationData = "JWT", []byte(text)
			b, err := mqtttest.Encode(&pk)
			if err == nil {
				err = c.Raw(b)
			}
			if err != nil {
				t.Fatal(err)
			}
			if answer, err := c.NextAnswer(); err != nil || answer.FixedHeader.Type != packets.Auth || answer.ReasonCode != 0 {
				t.Errorf("%s: AUTH is answered by %+v, %v", name, answer, err)
			}
			c.Disconnect()
		}
	})
}

// TestWillDelayOfLiveValues checks that a will which is a live value waits for its delay, and is not sent when its device
// connects again before.
func TestWillDelayOfLiveValues(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		n := testcluster.Start(t, testcluster.Options{})
		watcher := chat.OpenRoom(t, []*testcluster.Node{n}, "r")
		watcher.Subscribe("chat/rooms/r/live/#")
		options := func(user string) mqtttest.Options {
			will := mqtttest.Message("chat/rooms/r/live/place/"+user, `"`+user+` is gone"`, 1)
			will.Properties.WillDelayInterval = 1
			return mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: user, ClientID: "c", Keep: true, Will: &will}
		}
		mqtttest.Dial(t, n.At(), options("back")).Cut()
		mqtttest.Dial(t, n.At(), options("back")) // within the delay
		began := clock.Now()
		mqtttest.Dial(t, n.At(), options("away")).Cut()
		if pk := watcher.Next(); string(pk.Payload) != `"away is gone"` {
			t.Errorf("the will is %s", pk.Payload)
		}
		sim.ExpectTime(t, "the will comes", began, time.Second, time.Second+clock.CoarseTick)
		chat.ExpectNothing(t, watcher)
	})
}

// TestSlowLink sends a message that takes longer than the keep-alive permits. The connection stays while bytes arrive,
// and ends when hardly any do.
func TestSlowLink(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			sim.Only(t)
			n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.keepalive_min=0"}})
			room := chat.Room(t)
			pk := mqtttest.Message(chat.SendTopic(room), strings.Repeat("x", 4000), 1)
			pk.ProtocolVersion, pk.PacketID = as.Version, 7
			packet, err := mqtttest.Encode(&pk)
			if err != nil {
				t.Fatal(err)
			}
			send := func(c *mqtttest.Client, step int) {
				tick := time.NewTicker(100 * time.Millisecond)
				defer tick.Stop()
				for rest := packet; len(rest) > 0 && c.Alive(); <-tick.C {
					k := min(step, len(rest))
					if c.Raw(rest[:k]) != nil {
						return
					}
					rest = rest[k:]
				}
			}
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", KeepAlive: 1})
			send(c, 125) // 3.2 s in all
			if answer, err := c.Answer(packets.Puback, 7); err != nil || answer.ReasonCode != 0 {
				t.Errorf("%#x, %v", answer.ReasonCode, err)
			}
			c = mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", KeepAlive: 1})
			send(c, 1)
			if got := c.Ended(); got != chat.V5Reason(as, 0x8d) {
				t.Errorf("a client that sends ten bytes a second: ended with %#x", got)
			}
		})
	}
}
