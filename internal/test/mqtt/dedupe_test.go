package mqtt

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// TestSameCIDIsOneMessage checks that messages with the same cid are stored once: over MQTT and HTTP, after a
// reconnect and after a restart. Every answer has the seq of the first message.
func TestSameCIDIsOneMessage(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		o := mqtttest.Options{Flavour: as, User: "alice", ClientID: as.String()}
		alice := mqtttest.Dial(t, n.At(), o)
		alice.Subscribe("chat/me/ack")
		const body = `{"cid":"c-1","data":{"text":"once"}}`
		var seq uint64
		check := func(when string, duplicate bool) {
			t.Helper()
			ack := alice.Publish(mqtttest.Message(chat.SendTopic(room), body, 1))
			var told struct {
				Seq       uint64
				CID       string
				MID       uint16
				Duplicate bool
			}
			if err := json.Unmarshal(alice.Next().Payload, &told); err != nil {
				t.Fatal(err)
			}
			if seq == 0 {
				seq = told.Seq
			}
			if told.Seq != seq || told.CID != "c-1" || told.Duplicate != duplicate || told.MID != ack.PacketID {
				t.Errorf("%s: me/ack %+v, want seq %d", when, told, seq)
			}
			if as.Version == mqtttest.V5 && chat.UserProperty(ack, "seq") != fmt.Sprint(seq) {
				t.Errorf("%s: PUBACK with seq %s", when, chat.UserProperty(ack, "seq"))
			}
		}
		alice.Say(room, "something before")
		alice.Next()
		check("first", false)
		check("again", true)
		alice.Cut()
		alice = mqtttest.Dial(t, n.At(), o)
		alice.Subscribe("chat/me/ack")
		check("after a reconnect", true)
		var posted struct {
			Seq       uint64
			Duplicate bool
		}
		if status := chat.Post(t, n, "/rooms/"+room+"/messages", chat.Login(t, n, "alice"), body, &posted); status != http.StatusCreated || posted.Seq != seq || !posted.Duplicate {
			t.Errorf("HTTP: %d %+v", status, posted)
		}
		n.Restart()
		alice = mqtttest.Dial(t, n.At(), o)
		alice.Subscribe("chat/me/ack")
		check("after a restart", true)
		if got := chat.HeadSeq(t, n, room); got != 2 {
			t.Errorf("%d entries in the log", got)
		}
		// The same cid of another user is another message. Different content with a used cid is refused.
		bob := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: "b-" + as.String()})
		bob.Publish(mqtttest.Message(chat.SendTopic(room), body, 1))
		if got := chat.HeadSeq(t, n, room); got != 3 {
			t.Errorf("%d entries after another user's message", got)
		}
		bob.Subscribe("chat/me/error")
		ack := bob.Publish(mqtttest.Message(chat.SendTopic(room), `{"cid":"c-1","data":{"text":"other"}}`, 1))
		var bad struct {
			Op, Code, CID string
			Status        int
			MID           uint16
		}
		if err := json.Unmarshal(bob.Next().Payload, &bad); err != nil {
			t.Fatal(err)
		}
		if bad.Code != "cid_conflict" || bad.Status != 409 || bad.Op != "publish" || bad.MID != ack.PacketID || bad.CID != "c-1" {
			t.Errorf("me/error %+v", bad)
		}
		if got := chat.HeadSeq(t, n, room); got != 3 {
			t.Errorf("%d entries after a conflict", got)
		}
	})
}

// TestLossesNeverLoseTheAcknowledged loses random packets and acknowledgements with their connections. No acknowledged
// message may be missing. The client repeats the other messages as libraries do: with the same packet id, DUP set, and
// in order. Each of them must be stored at least once.
//
// At QoS 2 it is stored exactly once if the broker saw every repetition, since the packet id is in use until PUBREL.
// At QoS 1 a PUBACK that was passed to the socket may have arrived. The packet id may then belong to a new message, so
// in doubt the message is stored twice.
func TestLossesNeverLoseTheAcknowledged(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		run := 0
		rapid.Check(noDeadline{t}, func(rt *rapid.T) {
			run++
			as := rapid.SampledFrom(mqtttest.Flavours).Draw(rt, "flavour")
			qos := rapid.ByteRange(1, 2).Draw(rt, "qos")
			room := fmt.Sprint("loss", run)
			o := mqtttest.Options{Flavour: as, User: "alice", ClientID: fmt.Sprint("c", run), Keep: true}
			type message struct {
				pk       packets.Packet
				sent     bool
				received bool // PUBREC came: PUBREL is next
			}
			var unacked []message
			acked := map[string]bool{}
			next, seen := 0, true
			for range rapid.IntRange(1, 4).Draw(rt, "connections") {
				c := mqtttest.Dial(t, n.At(), o)
				for range rapid.IntRange(0, 6).Draw(rt, "new messages") {
					next++
					pk := mqtttest.Message(chat.SendTopic(room), fmt.Sprint("m", next), qos)
					pk.PacketID = uint16(next)
					unacked = append(unacked, message{pk: pk})
				}
				lost := rapid.IntRange(0, len(unacked)).Draw(rt, "answers that arrive")
				for i := range unacked {
					m := &unacked[i]
					if m.received {
						continue
					}
					m.pk.FixedHeader.Dup = m.sent
					m.sent = true
					if _, err := c.Send(m.pk); err != nil {
						rt.Fatal(err)
					}
				}
				for range lost {
					m := unacked[0]
					if qos == 1 || !m.received {
						typ := byte(packets.Puback)
						if qos == 2 {
							typ = packets.Pubrec
						}
						if _, err := c.Answer(typ, m.pk.PacketID); err != nil {
							rt.Fatal(err)
						}
						acked[string(m.pk.Payload)] = true
					}
					if qos == 2 {
						if rapid.Bool().Draw(rt, "cut before PUBREL") {
							unacked[0].received = true
							break
						}
						// 0x92 is no error after a lost connection (MQTT 5, 3.7.2.1).
						if ack := c.Release(m.pk.PacketID); ack.ReasonCode != 0 && ack.ReasonCode != 0x92 {
							rt.Fatalf("PUBCOMP %#x", ack.ReasonCode)
						}
					}
					unacked = unacked[1:]
				}
				if rapid.Bool().Draw(rt, "all of it arrived") {
					if err := c.Ping(); err != nil {
						rt.Fatal(err)
					}
				} else {
					seen = false
				}
				c.Cut()
			}
			// The last connection sends everything that is left.
			c := mqtttest.Dial(t, n.At(), o)
			for _, m := range unacked {
				if m.received {
					c.Release(m.pk.PacketID)
					continue
				}
				m.pk.FixedHeader.Dup = m.sent
				if _, err := c.TryPublish(m.pk); err != nil {
					rt.Fatal(err)
				}
			}
			c.Disconnect()
			times := map[string]int{}
			entries, err := n.Store().View(storage.RoomKey{NS: "chat", Room: room}).Page(1, 1<<50, 1000, 1<<20)
			if err != nil {
				rt.Fatal(err)
			}
			for _, e := range entries {
				var m chat.Entry
				if err := json.Unmarshal(e.JSON, &m); err != nil {
					rt.Fatal(err)
				}
				times[m.Text()]++
			}
			for i := 1; i <= next; i++ {
				text := fmt.Sprint("m", i)
				switch {
				case times[text] == 0 && acked[text]:
					rt.Fatalf("%s was acknowledged and is missing", text)
				case times[text] == 0:
					rt.Fatalf("%s was sent until it was acknowledged and is missing", text)
				case times[text] > 1 && qos == 2 && seen:
					rt.Fatalf("%s is there %d times, though the broker saw every repetition and no PUBREL", text, times[text])
				}
			}
		})
	})
}
