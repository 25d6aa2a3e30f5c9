package mqtt

import (
	"encoding/binary"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// library describes the packets of a client library that the tests do not run, with its default settings. They were
// read from its source. internal/test/stock and internal/test/interop run other libraries themselves.
type library struct {
	name        string
	protocol    string // name and level in CONNECT
	keepAlive   string
	perPacket   int  // filters in one SUBSCRIBE; the next one does not wait for the SUBACK
	inFlight    int  // PUBLISHes that wait for their PUBACK
	unsubscribe byte // first byte of UNSUBSCRIBE
	disconnect  string
}

var unrunLibraries = []library{
	{"MQTTnet, MQTT 5", "\x00\x04MQTT\x05", "\x00\x0f", 300, 1, 0xa2, "\xe0\x02\x00\x00"},
	{"mqtt_client of Dart", "\x00\x06MQIsdp\x03", "\x00\x3c", 1, 2000, 0xa0, "\xe0\x00"},
}

// version returns the protocol level.
func (l *library) version() byte { return l.protocol[len(l.protocol)-1] }

// properties returns an empty list of properties, which only MQTT 5 has.
func (l *library) properties() string {
	if l.version() == mqtttest.V5 {
		return "\x00"
	}
	return ""
}

// TestPacketsOfLibraries sends the packets of a chat app: 300 subscriptions, 2,000 messages that waited for the
// network, an UNSUBSCRIBE, an end with DISCONNECT and one without.
func TestPacketsOfLibraries(t *testing.T) {
	t.Parallel()
	const rooms, queued = 300, 2000
	for i, lib := range unrunLibraries {
		for _, web := range []bool{false, true} {
			sim.Run(t, fmt.Sprintf("%s, WebSocket %v", lib.name, web), func(t *testing.T) {
				n := testcluster.Start(t, testcluster.Options{})
				name := fmt.Sprintf("lib%d%v", i, web)
				writer := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: name})
				a := openApp(t, n, lib, web, name)
				for at := 0; at < rooms; at += lib.perPacket {
					a.subscribe(1+at/lib.perPacket, at, lib.perPacket)
				}
				for range rooms / lib.perPacket {
					for _, code := range a.expect(packets.Suback).ReasonCodes {
						if code != 1 {
							t.Fatalf("SUBACK with %#x", code)
						}
					}
				}
				last := a.room(rooms - 1)
				writer.Say(last, "hello")
				if pk := a.expect(packets.Publish); !strings.Contains(string(pk.Payload), "hello") {
					t.Fatalf("got %s", pk.Payload)
				}

				for sent, answered := 0, 0; answered < queued; answered++ {
					for ; sent < queued && sent-answered < lib.inFlight; sent++ {
						a.publish(1+sent, fmt.Sprint("m", sent))
					}
					if pk := a.expect(packets.Puback); int(pk.PacketID) != 1+answered || pk.ReasonCode >= 0x80 {
						t.Fatalf("PUBACK %d with %#x, want that of %d", pk.PacketID, pk.ReasonCode, 1+answered)
					}
				}
				if got := chat.HeadSeq(t, n, name+"-out"); got != queued {
					t.Errorf("%d of %d messages are stored", got, queued)
				}

				a.send(lib.unsubscribe, "\x00\x07"+lib.properties()+text(chat.MsgFilter(last)))
				a.expect(packets.Unsuback)
				a.write("\xc0\x00")
				a.expect(packets.Pingresp)
				a.write(lib.disconnect)
				chat.AwaitClosed(t, a.conn)

				a = openApp(t, n, lib, web, name)
				_ = a.conn.Close()
				sim.Eventually(t, "the will is published", func() bool { return chat.HeadSeq(t, n, name+"-wills") > 0 })
				if got := chat.HeadSeq(t, n, name+"-wills"); got != 1 {
					t.Errorf("%d wills, of one connection that was cut", got)
				}
			})
		}
	}
}

// appOfUser is a connection that sends the packets of a library.
type appOfUser struct {
	library

	t    testing.TB
	conn net.Conn
	name string
}

// openApp connects with user name, password and a will.
func openApp(t testing.TB, n *testcluster.Node, lib library, web bool, name string) *appOfUser {
	t.Helper()
	a := &appOfUser{
		t: t, library: lib, name: name,
		conn: chat.OpenConn(t, n, mqtttest.Flavour{Version: lib.version(), Web: web}),
	}
	a.send(0x10, lib.protocol+"\xce"+lib.keepAlive+lib.properties()+text("app-"+name)+
		lib.properties()+text(chat.SendTopic(name+"-wills"))+text("gone")+text("bob")+text("x"))
	if pk := a.expect(packets.Connack); pk.ReasonCode != 0 {
		t.Fatalf("CONNACK with %#x", pk.ReasonCode)
	}
	return a
}

func (a *appOfUser) room(i int) string { return fmt.Sprintf("%s-%d", a.name, i) }

// subscribe sends a SUBSCRIBE for count rooms.
func (a *appOfUser) subscribe(id, from, count int) {
	a.t.Helper()
	b := string(binary.BigEndian.AppendUint16(nil, uint16(id))) + a.properties()
	for i := range count {
		b += text(chat.MsgFilter(a.room(from+i))) + "\x01"
	}
	a.send(0x82, b)
}

func (a *appOfUser) publish(id int, payload string) {
	a.t.Helper()
	a.send(0x32, text(chat.SendTopic(a.name+"-out"))+string(binary.BigEndian.AppendUint16(nil, uint16(id)))+a.properties()+payload)
}

// send sends a packet with that first byte.
func (a *appOfUser) send(first byte, body string) {
	a.t.Helper()
	a.write(string(binary.AppendUvarint([]byte{first}, uint64(len(body)))) + body)
}

func (a *appOfUser) write(packet string) {
	a.t.Helper()
	if _, err := a.conn.Write([]byte(packet)); err != nil {
		a.t.Fatal(err)
	}
}

// expect reads the next packet, which must be of that type.
func (a *appOfUser) expect(kind byte) packets.Packet {
	a.t.Helper()
	pk, err := mqtttest.ReadPacket(a.conn, a.version())
	if err != nil || pk.FixedHeader.Type != kind {
		a.t.Fatalf("got packet type %d, %v, want %d", pk.FixedHeader.Type, err, kind)
	}
	return pk
}

// text returns a string with its length in front.
func text(s string) string { return string(binary.BigEndian.AppendUint16(nil, uint16(len(s)))) + s }
