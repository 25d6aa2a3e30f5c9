package mqtt

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestGuestOnlyReads checks that a guest can read a public room and cannot write in any way. Every refusal is answered
// and explained, and the connection stays.
func TestGuestOnlyReads(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "a-" + as.String()})
		alice.Say(room, "hello")
		before := chat.HeadSeq(t, n, room)
		watcher := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "w-" + as.String()})
		watcher.Subscribe(chat.MsgFilter(room), "chat/rooms/"+room+"/live/#")

		will := mqtttest.Message(chat.SendTopic(room), "boo", 1)
		guest := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, ClientID: "phone", Will: &will})
		if id := guest.Connack.Properties.AssignedClientID; id != "" { // some clients disconnect if they get one without need
			t.Errorf("a guest with a client id was assigned %q", id)
		}
		// A second guest may use the same client id: no take-over.
		mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, ClientID: "phone"})
		guest.Subscribe("chat/me/error")
		refused := func(pk packets.Packet, code string) {
			t.Helper()
			ack := guest.Publish(pk)
			if qos := pk.FixedHeader.Qos; as.Version == mqtttest.V5 && qos > 0 && ack.ReasonCode < 0x80 {
				t.Errorf("publish to %q: reason %#x", pk.TopicName, ack.ReasonCode)
			}
			var e struct {
				Op, Topic, Code string
				Status          int
				MID             uint16
			}
			said := guest.Next()
			if err := json.Unmarshal(said.Payload, &e); err != nil || said.TopicName != "chat/me/error" {
				t.Fatalf("%s %s: %v", said.TopicName, said.Payload, err)
			}
			if e.Code != code || e.Op != "publish" && e.Op != "will" {
				t.Errorf("publish to %q: me/error %s, want %s", pk.TopicName, said.Payload, code)
			}
		}
		// The refusal of the will at CONNECT was kept for the subscription to me/error.
		var e struct{ Op, Code string }
		if err := json.Unmarshal(guest.Next().Payload, &e); err != nil || e.Op != "will" || e.Code != "guest_read_only" {
			t.Errorf("will: %+v %v", e, err)
		}
		for qos := range byte(3) {
			refused(mqtttest.Message(chat.SendTopic(room), "x", qos), "guest_read_only")
			retained := mqtttest.Message(chat.SendTopic(room)+"/text", "x", qos)
			retained.FixedHeader.Retain = true
			refused(retained, "guest_read_only")
			for _, topic := range []string{
				"chat/rooms/" + room + "/live/typing/" + "alice", "chat/rooms/" + room + "/state/k",
				"chat/rooms/" + room + "/read", "chat/rooms/" + room + "/msg/text", "chat/rooms/" + room + "/cheer/heart",
				"chat/users/alice/send", "chat/users/alice/inbox", "chat/broadcast/text", "other/rooms/" + room + "/send",
				"chat/rooms/nowhere/send", "chat/rooms/" + room + "/send/system", "some/plain/topic", "$SYS/broker/version",
			} {
				code := "guest_read_only"
				if topic == "other/rooms/"+room+"/send" {
					code = "forbidden"
				}
				refused(mqtttest.Message(topic, "x", qos), code)
			}
		}
		if as.Version == mqtttest.V5 {
			alias := mqtttest.Message(chat.SendTopic(room), "x", 1)
			alias.Properties.TopicAliasFlag, alias.Properties.TopicAlias = true, 3
			refused(alias, "guest_read_only")
			alias.TopicName, alias.PacketID = "", 0
			refused(alias, "guest_read_only")
		}
		var p struct{ Code string }
		if status := chat.Post(t, n, "/rooms/"+room+"/messages", "", `{"data":{"text":"x"}}`, &p); status != http.StatusForbidden || p.Code != "guest_read_only" {
			t.Errorf("HTTP: %d %s", status, p.Code)
		}
		guest.Subscribe("$last/10/" + chat.MsgFilter(room))
		chat.Collect(t, guest, room, 1, 1)
		for _, filter := range []string{"chat/rooms/+/msg/#", "chat/rooms/nowhere/msg/#", "chat/users/alice/inbox", "$SYS/#", "$share/g/" + chat.MsgFilter(room)} {
			if ack := guest.SubscribeAs(nil, mqtttest.Filter{Filter: filter, Qos: 1}); ack.ReasonCodes[0] < 0x80 {
				t.Errorf("a guest was granted %s", filter)
			}
			guest.Next() // me/error
		}
		if !guest.Alive() {
			t.Fatal("the connection ended")
		}
		guest.Cut() // its will is not published
		alice.Say(room, "last")
		if got := chat.HeadSeq(t, n, room); got != before+1 {
			t.Errorf("%d entries were added by a guest", got-before-1)
		}
		chat.Collect(t, watcher, room, before+1, 1)
		chat.ExpectNothing(t, watcher)
	}, testcluster.ChatOnly)
}

// TestGuestWithToken checks that a guest with a token keeps its identity, and may write where the room allows it.
func TestGuestWithToken(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		alice := chat.Login(t, n, "alice")
		var room map[string]any
		if status := chat.Post(t, n, "/rooms", alice, `{"room":"open","kind":"public","guest":"write"}`, &room); status != http.StatusCreated {
			t.Fatalf("%d %v", status, room)
		}
		var g struct{ Token, User string }
		if status := chat.Post(t, n, "/auth/guest", "", `{"name":"Visitor"}`, &g); status != http.StatusCreated {
			t.Fatalf("guest token: %d", status)
		}
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: g.Token, ClientID: "x"})
		c.Subscribe(chat.MsgFilter("open"))
		c.Say("open", "hi")
		if e := chat.Parse(t, c.Next()); e.From.User != g.User || e.From.Role != "guest" {
			t.Errorf("%+v, want from %s", e, g.User)
		}
		ack := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}}).
			Publish(mqtttest.Message(chat.SendTopic("open"), "x", 1))
		if ack.ReasonCode != 0x87 {
			t.Errorf("a guest without a token: reason %#x", ack.ReasonCode)
		}
	})
}
