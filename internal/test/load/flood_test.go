//go:build real

package load

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// raw connects a client whose connection the test uses directly.
func raw(t testing.TB, n *testcluster.Node, o mqtttest.Options) (net.Conn, packets.Packet) {
	t.Helper()
	conn := chat.OpenConn(t, n, o.Flavour)
	_ = conn.SetDeadline(clock.Now().Add(sim.Patience)) // fails only on a closed connection
	b, err := mqtttest.Encode(mqtttest.ConnectPacket(o))
	if err == nil {
		_, err = conn.Write(b)
	}
	if err != nil {
		t.Fatal(err)
	}
	connack, err := mqtttest.ReadPacket(conn, o.Version)
	if err != nil {
		t.Fatal(err)
	}
	return conn, connack
}

// attack is a client that repeats one packet without end.
type attack struct {
	name   string
	packet packets.Packet
	answer byte // packet type of the answers
	stored int  // most messages stored; -1 = as many as the quota lets through
}

func floods(room string) []attack {
	id := func(pk packets.Packet, dup bool) packets.Packet {
		pk.PacketID, pk.FixedHeader.Dup = 7, dup
		return pk
	}
	twice := id(mqtttest.Message(chat.SendTopic(room), "again", 2), true)
	sub := packets.Packet{
		FixedHeader: packets.FixedHeader{Type: packets.Subscribe}, PacketID: 8,
		Filters: packets.Subscriptions{{Filter: chat.MsgFilter(room)}},
	}
	return []attack{
		{name: "same cid", packet: id(mqtttest.Message(chat.SendTopic(room), `{"cid":"c","data":{"text":"x"}}`, 1), false), answer: packets.Puback, stored: 1},
		{name: "must be refused", packet: id(mqtttest.Message("chat/broadcast/text", "buy", 1), false), answer: packets.Puback},
		{name: "DUP", packet: id(mqtttest.Message(chat.SendTopic(room), "again", 1), true), answer: packets.Puback, stored: -1},
		{name: "QoS 2 without PUBREL", packet: twice, answer: packets.Pubrec, stored: 1},
		{name: "too large", packet: id(mqtttest.Message(chat.SendTopic(room), strings.Repeat("x", 140<<10), 1), false), answer: packets.Puback},
		{name: "SUBSCRIBE", packet: sub, answer: packets.Suback},
	}
}

// logged counts the lines of a node's log: the events of clients, and all others.
type logged struct{ events, lines atomic.Int64 }

func (l *logged) Write(b []byte) (int, error) {
	if bytes.Contains(b, []byte(" event=client.")) || bytes.Contains(b, []byte(".refused ")) {
		l.events.Add(1)
	} else {
		l.lines.Add(int64(bytes.Count(b, []byte{'\n'})))
	}
	return len(b), nil
}

// TestFloodWithoutEnd repeats the same packet without waiting for answers. The client gets an answer each time, is
// read more and more slowly, and is disconnected with a reason. It is refused when it reconnects at once, but other
// devices of its user are accepted. A message that can be recognized as a repetition is stored once at most, and the
// node logs only a few lines.
func TestFloodWithoutEnd(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.Flavours {
		sim.Run(t, as.String(), func(t *testing.T) {
			sim.Only(t) // on the wall clock, a client of a busy machine stays below the rate
			var log logged
			n := testcluster.Start(t, testcluster.Options{Log: &log, Set: []string{
				"limits.messages_per_second=50", "limits.message=1KiB", fmt.Sprint("limits.flood_refusals=", floodRefusals), "limits.filters_per_session=20",
				"limits.in_flight=65535", // otherwise a client could pass its Receive Maximum first
			}})
			before, all := log.lines.Load(), floods("")
			for i, a := range all {
				sim.Step(t, a.name, func(t *testing.T) { floodUntilSentAway(t, n, as, i) })
			}
			if lines := log.lines.Load() - before; lines > 15 {
				t.Errorf("%d lines in the log", lines)
			}
			// Each flood has two connections with a begin and an end, one throttling with its end, and two kinds of refusal.
			if events := log.events.Load(); events > int64(8*len(all)) {
				t.Errorf("%d events in the log for %d floods", events, len(all))
			}
			if got := n.Metric("madang_flood_closed_total"); got != float64(len(all)) {
				t.Errorf("%v connections were sent away for flooding, not %d", got, len(all))
			}
		})
	}
}

const floodRefusals = 15

// flooded is the result of floodWith.
type flooded struct {
	sent, answers int
	bye           *packets.Packet
	err           error // error that ended the connection
}

// floodWith sends a packet up to a million times, and reads answers until the connection ends.
func floodWith(t testing.TB, conn net.Conn, version byte, a *attack) (f flooded) {
	t.Helper()
	a.packet.ProtocolVersion = version
	b, err := mqtttest.Encode(&a.packet)
	if err != nil {
		t.Fatal(err)
	}
	var sending sync.WaitGroup
	sending.Go(func() {
		for f.sent < 1_000_000 {
			f.sent++
			if _, err := conn.Write(b); err != nil {
				return
			}
		}
	})
	defer sending.Wait()
	defer func() { _ = conn.Close() }()
	for {
		pk, err := mqtttest.ReadPacket(conn, version)
		if err != nil {
			f.err = err
			return f
		}
		switch pk.FixedHeader.Type {
		case packets.Disconnect:
			f.bye = &pk
		case a.answer:
			f.answers++
		default:
			t.Errorf("an answer of type %d", pk.FixedHeader.Type)
		}
	}
}

func floodUntilSentAway(t *testing.T, n *testcluster.Node, as mqtttest.Flavour, i int) {
	room := fmt.Sprint("r", i)
	a := floods(room)[i]
	o := mqtttest.Options{Flavour: as, User: "flooder-" + as.String() + fmt.Sprint(i), ClientID: "a"}
	other := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob-" + o.User, ClientID: "b"})
	chat.Fill(t, other, room, 1, 1)

	conn, connack := raw(t, n, o)
	if connack.ReasonCode != 0 {
		t.Fatalf("CONNACK %#x", connack.ReasonCode)
	}
	f := floodWith(t, conn, as.Version, &a)
	if errors.Is(f.err, os.ErrDeadlineExceeded) {
		t.Fatalf("still connected after %d answers", f.answers)
	}
	if as.Version == mqtttest.V5 && (f.bye == nil || f.bye.ReasonCode != 0x96) {
		t.Errorf("DISCONNECT %+v, %v", f.bye, f.err)
	}
	got := int(chat.HeadSeq(t, n, room)) - 1
	if a.stored >= 0 && got > a.stored || a.stored < 0 && got > f.answers || f.answers < floodRefusals {
		t.Errorf("%d sent, %d answered, %d messages are there", f.sent, f.answers, got)
	}

	if _, connack = raw(t, n, o); connack.ReasonCode != 0x9f && (as.Version == mqtttest.V5 || connack.ReasonCode != 3) {
		t.Errorf("back at once: CONNACK %#x", connack.ReasonCode)
	}
	if why := connack.Properties.ReasonString; as.Version == mqtttest.V5 && !strings.Contains(why, "(limits.flood_refusals)") {
		t.Errorf("back at once: CONNACK says %q", why)
	}
	o.ClientID = "another"
	if _, connack = raw(t, n, o); connack.ReasonCode != 0 {
		t.Errorf("another device: CONNACK %#x", connack.ReasonCode)
	}
	if !other.Alive() {
		t.Error("another user is gone")
	}
}
