package mqtt

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// These tests check the statements in internal/test/DESIGN.md that no test of a feature checks.

// rawPacket returns a packet whose body is shorter than 128 bytes.
func rawPacket(first byte, body string) string { return string([]byte{first, byte(len(body))}) + body }

// rawString returns a string of MQTT that is shorter than 256 bytes.
func rawString(s string) string { return string([]byte{0, byte(len(s))}) + s }

// onlyV5 returns s for MQTT 5, and nothing for 3.1.1.
func onlyV5(as mqtttest.Flavour, s string) string {
	if as.Version == mqtttest.V5 {
		return s
	}
	return ""
}

func rawConnect(as mqtttest.Flavour, flags byte, payload string) string {
	return rawPacket(0x10, rawString("MQTT")+string([]byte{as.Version, flags, 0, 0})+onlyV5(as, "\x00")+payload)
}

// A forbidden packet ends its connection and publishes the will. Other clients get nothing else.
func TestStandardViolations(t *testing.T) {
	eachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		type violation struct {
			name, packet string
			reason       byte
		}
		none := onlyV5(as, "\x00")
		cases := []violation{
			{"second CONNECT", rawConnect(as, 2, rawString("c")), 0x82},
			{"topic with a surrogate", rawPacket(0x30, rawString("\xed\xa0\x80")+none), 0x81},
			{"topic with NUL", rawPacket(0x30, rawString("a\x00")+none), 0x81},
			{"topic with a wildcard", rawPacket(0x30, rawString("a/+")+none), 0x82},
			{"empty topic", rawPacket(0x30, rawString("")+none), 0x82},
			{"QoS 3", rawPacket(0x36, rawString("t")+"\x00\x01"+none), 0x81},
			{"DUP at QoS 0", rawPacket(0x38, rawString("t")+none), 0x81},
			{"packet id 0", rawPacket(0x32, rawString("t")+"\x00\x00"+none), 0x82},
			{"flags of PUBACK", rawPacket(0x42, "\x00\x01"), 0x81},
			{"flags of SUBSCRIBE", rawPacket(0x80, "\x00\x01"+none+rawString("t")+"\x00"), 0x81},
			{"flags of AUTH", rawPacket(0xf1, ""), 0x81},
			{"reserved option", rawPacket(0x82, "\x00\x01"+none+rawString("t")+"\x40"), 0x81},
			{"SUBSCRIBE without UTF-8", rawPacket(0x82, "\x00\x01"+none+rawString("\xff")+"\x00"), 0x81},
			{"UNSUBSCRIBE without UTF-8", rawPacket(0xa2, "\x00\x01"+none+rawString("\xff")), 0x81},
		}
		if as.Version == mqtttest.V5 {
			publish := func(topic, properties string) string {
				return rawPacket(0x30, rawString(topic)+string([]byte{byte(len(properties))})+properties)
			}
			cases = append(cases, []violation{
				{"alias 0", publish("t", "\x23\x00\x00"), 0x94},
				{"alias above the maximum", publish("t", "\x23\x00\x11"), 0x94},
				{"subscription identifier", publish("t", "\x0b\x01"), 0x82},
				{"response topic with a wildcard", publish("t", "\x08"+rawString("#")), 0x82},
				{"response topic without UTF-8", publish("t", "\x08"+rawString("\xff")), 0x81},
				{"content type without UTF-8", publish("t", "\x03"+rawString("\xff")), 0x81},
				{"user property without UTF-8", publish("t", "\x26"+rawString("k")+rawString("\xff")), 0x81},
				{"AUTH with another method", rawPacket(0xf0, "\x19\x04\x15"+rawString("x")), 0x83},
				{"AUTH without a token", rawPacket(0xf0, "\x19\x06\x15"+rawString("JWT")), 0x87},
				{"expiry only in DISCONNECT", rawPacket(0xe0, "\x00\x05\x11\x00\x00\x00\x01"), 0x82},
			}...)
		}
		reader := dial(t, n, options{}).on("#", 1)
		for _, tc := range cases {
			will := message("will", tc.name, 1)
			c := dial(t, n, options{Flavour: as, Will: &will})
			c.must(c.Raw([]byte(tc.packet)))
			if got, want := c.Ended(), chat.V5Reason(as, tc.reason); got != want {
				t.Errorf("%s: ended with %#x, want %#x", tc.name, got, want)
			}
			if pk, err := c.NextAnswer(); err == nil {
				t.Errorf("%s: answered with packet type %d", tc.name, pk.FixedHeader.Type)
			}
			reader.expect(will)
		}
		reader.on("will", 1).expectNoMore() // no will is retained
	})
}

// A refused CONNECT gets at most a CONNACK without Session Present. The PUBLISH behind it has no effect.
func TestStandardRefusedConnects(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t, "limits.client_id=23")
		reader := dial(t, n, options{}).on("#", 0)
		v3, id := mqtttest.Flavour{Version: mqtttest.V311}, rawString("c")
		for _, as := range []mqtttest.Flavour{v3, v5} {
			none := onlyV5(as, "\x00")
			cases := map[string]struct {
				packet string
				v3, v5 byte // codes of the CONNACK, 0 = none is sent
			}{
				"flags in the first byte":  {packet: "\x11" + rawConnect(as, 2, id)[1:]},
				"no client id":             {packet: rawConnect(as, 2, "")},
				"client id without UTF-8":  {packet: rawConnect(as, 2, rawString("\xff"))},
				"will topic without UTF-8": {packet: rawConnect(as, 6, id+none+rawString("\xff")+id)},
				"flag without will":        {packet: rawConnect(as, 6, id)},
				"flag without user name":   {packet: rawConnect(as, 0x82, id)},
				"flag without password":    {packet: rawConnect(as, 0xc2, id+id)},
				"user name without UTF-8":  {rawConnect(as, 0xc2, id+rawString("\xff")+id), 4, 0x86},
				"reserved flag":            {rawConnect(as, 3, id), 0, 0x82},
				"long client id":           {rawConnect(as, 0, rawString(strings.Repeat("c", 24))), 2, 0x85},
				"3.1.1 session without id": {rawConnect(v3, 0, rawString("")), 2, 2},
			}
			for name, tc := range cases {
				conn := chat.OpenConn(t, n, as)
				_, err := io.WriteString(conn, tc.packet+rawPacket(0x30, rawString("t")+none+name))
				reader.must(errors.Join(err, conn.SetReadDeadline(time.Now().Add(sim.Patience))))
				got, err := io.ReadAll(conn)
				if errors.Is(err, os.ErrDeadlineExceeded) {
					t.Fatalf("%s, %s: the connection stays open", as, name)
				}
				want, rest := tc.v3, bytes.NewReader(got)
				if as == v5 {
					want = tc.v5
				}
				pk, err := mqtttest.ReadPacket(rest, tc.packet[8])
				if (err == nil) != (want != 0) || pk.ReasonCode != want || pk.SessionPresent || rest.Len() > 0 {
					t.Errorf("%s, %s: answered with %q, want code %#x", as, name, got, want)
				}
			}
		}
		reader.expectNoMore()
	})
}

// The answers are compared byte by byte, so that reserved bits, lengths and absent properties count too.
func TestStandardBytes(t *testing.T) {
	eachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		conn := chat.OpenConn(t, n, as)
		c := client{t: t}
		c.must(conn.SetReadDeadline(time.Now().Add(sim.Patience)))
		const ping, pong = "\xc0\x00", "\xd0\x00"
		_, err := io.WriteString(conn, rawConnect(as, 2, rawString("0123456789abcxyzABCWXYZ"))+ping+ping[:1])
		c.must(err)
		var connack bytes.Buffer
		pk, err := mqtttest.ReadPacket(io.TeeReader(conn, &connack), as.Version)
		c.must(err)
		if b, p := connack.Bytes(), pk.Properties; b[0] != 0x20 || b[2] != 0 || b[3] != 0 || p.ResponseInfo+p.AuthenticationMethod != "" {
			t.Fatalf("the first packet is %q", b)
		}
		none, topic := onlyV5(as, "\x00"), rawString("t")
		publish := rawPacket(0x30, topic+none+"x")
		for _, step := range []struct{ send, want string }{
			{ping[1:], pong + pong},
			{rawPacket(0x32, topic+"\x01\x02"+none), "\x40\x02\x01\x02"},
			{rawPacket(0x34, topic+"\x01\x03"+none), "\x50\x02\x01\x03"},
			{"\x62\x02\x01\x03", "\x70\x02\x01\x03"},
			{rawPacket(0x82, "\x01\x04"+none+rawString("u")+"\x02"+topic+"\x01"), rawPacket(0x90, "\x01\x04"+none+"\x02\x01")},
			{rawPacket(0xa2, "\x01\x05"+none+rawString("+")), rawPacket(0xb0, "\x01\x05"+onlyV5(as, "\x00\x11"))},
			{publish, publish},
			{"\xc1\x00" + ping, onlyV5(as, "\xe0\x02\x81\x00")},
		} {
			_, err := io.WriteString(conn, step.send)
			c.must(err)
			got := make([]byte, len(step.want))
			if _, err := io.ReadFull(conn, got); err != nil || string(got) != step.want {
				t.Fatalf("%q is answered with %q, want %q: %v", step.send, got, step.want, err)
			}
		}
		if rest, err := io.ReadAll(conn); len(rest) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("after the last answer: %q, %v", rest, err)
		}
	})
}

func TestStandardFlows(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		check  func(*testing.T, *testcluster.Node, options)
		isOfV5 bool
	}{
		"names":          {check: checkNames},
		"filters":        {check: checkFilters},
		"forbidden":      {check: checkForbidden},
		"repeats":        {check: checkRepeats},
		"unsubscribe":    {check: checkUnsubscribe},
		"assigned_ids":   {checkAssignedIDs, true},
		"aliases":        {checkAliases, true},
		"refusals":       {checkRefusals, true},
		"negative_acks":  {checkNegativeAcks, true},
		"full_window":    {checkFullWindow, true},
		"expiry":         {checkExpiryInFlight, true},
		"member_is_gone": {checkMemberIsGone, true},
	} {
		for _, as := range []mqtttest.Flavour{{Version: mqtttest.V311}, v5} {
			if as == v5 || !tc.isOfV5 {
				sim.Run(t, name+"/"+as.String(), func(t *testing.T) { tc.check(t, start(t), options{Flavour: as, ClientID: "c", Keep: true}) })
			}
		}
	}
}

// checkNames checks that topics are compared as bytes.
func checkNames(t *testing.T, n *testcluster.Node, o options) {
	c := dial(t, n, o)
	names := []string{"\u00e9", "e\u0301", "\u00c9", "\ufeff\u00e9", "\u00e9/", "\u00e9 "}
	for _, name := range names {
		c.on(name, 0)
		for _, topic := range names {
			c.send(message(topic, topic, 1))
		}
		c.expect(message(name, name, 0))
		c.expectNoMore()
		c.Unsubscribe(name)
	}
}

// checkFilters checks that a SUBACK refuses invalid filters in their places, and grants the others.
func checkFilters(t *testing.T, n *testcluster.Node, o options) {
	c, bad := dial(t, n, o), max(chat.V5Reason(o.Flavour, 0x8f), 0x80)
	filters := []filter{{Filter: "a/#/b"}, {Filter: "t", Qos: 2}, {Filter: "a+"}, {Filter: "a#"}, {Filter: ""}, {Filter: "t", Qos: 1}}
	if codes := c.SubscribeAs(nil, filters...).ReasonCodes; !slices.Equal(codes, []byte{bad, 2, bad, bad, bad, 1}) {
		t.Errorf("SUBACK has %x", codes)
	}
	c.send(message("t", "", 2))
	c.expect(message("t", "", 1))
}

// checkForbidden checks that a publish which the client may not send is acknowledged, and reaches no subscriber.
func checkForbidden(t *testing.T, n *testcluster.Node, o options) {
	c, admin := dial(t, n, o), dial(t, n, options{User: "admin"}).on("$SYS/t", 0)
	for qos := range byte(3) {
		c.Publish(message("$SYS/t", "", qos))
	}
	admin.expectNoMore()
}

// checkRepeats checks that a packet id stands for one message until its PUBACK or PUBCOMP, and that DUP is not passed on.
func checkRepeats(t *testing.T, n *testcluster.Node, o options) {
	c := dial(t, n, o).on("t", 2)
	for _, qos := range []byte{1, 1, 2, 2} {
		pk := message("t", "", qos)
		pk.PacketID, pk.FixedHeader.Dup = 99, true
		if qos == 2 {
			_, err := c.Send(pk)
			c.must(err)
			c.await(packets.Pubrec, pk.PacketID)
		}
		if c.send(pk); c.expect(pk).FixedHeader.Dup {
			t.Error("a first delivery has DUP")
		}
	}
	c.expectNoMore()
}

// checkUnsubscribe checks that a delivery is completed after its subscription has ended.
func checkUnsubscribe(t *testing.T, n *testcluster.Node, o options) {
	o.Manual = true
	c, pk := dial(t, n, o).on("t", 2), message("t", "", 2)
	c.send(pk)
	id := c.expect(pk).PacketID
	c.Unsubscribe("t")
	c = dial(t, n, o)
	c.expect(pk)
	c.must(c.AckAs(packets.Pubrec, id))
	c.await(packets.Pubrel, id)
}

func checkAssignedIDs(t *testing.T, n *testcluster.Node, o options) {
	o.ClientID = ""
	a, b := dial(t, n, o), dial(t, n, o)
	if x, y := a.Connack.Properties.AssignedClientID, b.Connack.Properties.AssignedClientID; x == "" || y == "" || x == y {
		t.Errorf("the assigned ids are %q and %q", x, y)
	}
	a.must(a.Ping())
}

// checkAliases checks that all aliases work, and only on their connection. A client can decline the offer.
func checkAliases(t *testing.T, n *testcluster.Node, o options) {
	const most = 16
	declines := func(p *packets.Properties) { p.User = []packets.UserProperty{{Key: "aliases", Val: "off"}} }
	for name, tc := range map[string]struct {
		options
		want uint16
	}{
		"clean":    {options{Flavour: v5, ClientID: "clean"}, most},
		"resumes":  {options{Flavour: v5, ClientID: "resumes", Keep: true}, most},
		"declines": {options{Flavour: v5, ClientID: "declines", Keep: true, Properties: declines}, 0},
	} {
		if got := dial(t, n, tc.options).Connack.Properties.TopicAliasMaximum; got != tc.want {
			t.Errorf("%s: Topic Alias Maximum %d, want %d", name, got, tc.want)
		}
	}
	c := dial(t, n, o).on("t", 0)
	set, use := message("t", "", 1), message("", "", 1)
	for alias := range uint16(most) {
		set.Properties = packets.Properties{TopicAliasFlag: true, TopicAlias: alias + 1}
		use.Properties = set.Properties
		for _, pk := range []packets.Packet{set, use} {
			if c.send(pk); c.expect(message("t", "", 0)).Properties.TopicAliasFlag {
				t.Error("a client without a Topic Alias Maximum gets an alias")
			}
		}
	}
	c = dial(t, n, o)
	_, err := c.Send(use)
	if c.must(err); c.Ended() != 0x94 {
		t.Errorf("an alias of the last connection ends this one with %#x", c.Ended())
	}
}

// checkRefusals checks that a client which cannot take explanations gets none, and that a refusal frees its packet id.
func checkRefusals(t *testing.T, n *testcluster.Node, o options) {
	var c client
	for _, o.Properties = range []func(*packets.Properties){
		func(p *packets.Properties) { p.RequestProblemInfo = 0 },
		func(p *packets.Properties) { p.MaximumPacketSize = 32 },
	} {
		c = dial(t, n, o).on("t", 0)
		pk := message("$SYS/t", "", 2)
		pk.PacketID = 99
		for _, ack := range []packets.Packet{c.Publish(pk), c.Publish(message("$SYS/t", "", 1)), c.SubscribeAs(nil, filter{Filter: "a+"})} {
			if p := ack.Properties; slices.Max(append(ack.ReasonCodes, ack.ReasonCode)) < 0x80 || p.ReasonString != "" || len(p.User) > 0 {
				t.Errorf("the refusal is %+v", ack)
			}
		}
		pk.TopicName = "t"
		c.send(pk)
		c.expect(message("t", "", 0))
	}
	if dial(t, n, o); c.Ended() != 0x8e || c.Why() != "" {
		t.Errorf("DISCONNECT with %#x %q", c.Ended(), c.Why())
	}
}

// checkNegativeAcks checks that a message which its subscriber refuses does not come again.
func checkNegativeAcks(t *testing.T, n *testcluster.Node, o options) {
	o.Manual = true
	c := dial(t, n, o).on("t", 2).on(jobs, 2)
	for _, topic := range []string{"t", "jobs/a"} {
		for qos, first := range map[byte]byte{1: 0x40, 2: 0x50} {
			pk, next := message(topic, "refused", qos), message(topic, "next", 0)
			c.send(pk)
			id := c.expect(pk).PacketID
			c.must(c.Raw([]byte{first, 3, byte(id >> 8), byte(id), 0x80}))
			c.Disconnect()
			c = dial(t, n, o)
			c.send(next)
			if c.expect(next); c.Answered(id) {
				t.Error("a refused message gets a PUBREL")
			}
		}
	}
}

// checkFullWindow checks that a client with a full window gets answers, and loses nothing by replacing its subscription.
func checkFullWindow(t *testing.T, n *testcluster.Node, o options) {
	o.Manual, o.ReceiveMaximum = true, 1
	c, all := dial(t, n, o).on("t", 1), numbered("t", 1, 3)
	c.send(all...)
	for _, pk := range all {
		id := c.expect(pk).PacketID
		c.on("t", 1).send(message("other", "", 2))
		if c.must(c.Ping()); c.Waiting() > 0 {
			t.Fatal("two messages are in flight")
		}
		c.must(c.Ack(id))
	}
}

// checkExpiryInFlight checks that both exchanges of a QoS 2 message continue after it has expired.
func checkExpiryInFlight(t *testing.T, n *testcluster.Node, o options) {
	o.Manual = true
	c := dial(t, n, o).on("t", 2)
	published, got := c.expireInFlight(n)
	c = dial(t, n, o)
	c.expect(got)
	c.must(c.AckAs(packets.Pubrec, got.PacketID))
	c.await(packets.Pubrel, got.PacketID)
	c.Release(published)
}

// checkMemberIsGone checks that no other member gets a QoS 2 message that was sent to a session which has ended.
func checkMemberIsGone(t *testing.T, n *testcluster.Node, o options) {
	a := dial(t, n, options{Manual: true}).on(jobs, 2)
	sent, moves := message("jobs/a", "sent", 2), message("jobs/a", "moves", 1)
	a.send(sent, moves)
	a.expect(sent)
	b := dial(t, n, o).on(jobs, 2)
	a.Cut()
	b.expect(moves)
}
