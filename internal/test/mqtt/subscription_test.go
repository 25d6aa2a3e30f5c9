package mqtt

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestOverlappingFilters checks that overlapping filters deliver an entry once, with the highest QoS and, for v5, all
// subscription identifiers.
func TestOverlappingFilters(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String()})
		for id, f := range []mqtttest.Filter{{Filter: chat.MsgFilter(room)}, {Filter: "chat/rooms/" + room + "/msg/text", Qos: 2}} {
			props := func(p *packets.Properties) { p.SubscriptionIdentifier = []int{id + 1} }
			if as.Version != mqtttest.V5 {
				props = nil
			}
			if ack := c.SubscribeAs(props, f); ack.ReasonCodes[0] != min(f.Qos, 1) {
				t.Fatalf("%s granted %#x", f.Filter, ack.ReasonCodes[0])
			}
		}
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: as.String()})
		for _, tc := range []struct {
			to  string
			qos byte
			ids []int
		}{{chat.SendTopic(room), 1, []int{1, 2}}, {chat.SendTopic(room) + "/photo", 0, []int{1}}} {
			alice.Publish(mqtttest.Message(tc.to, "x", 1))
			pk := c.Next()
			ids := slices.Sorted(slices.Values(pk.Properties.SubscriptionIdentifier))
			if as.Version != mqtttest.V5 {
				tc.ids = nil
			}
			if pk.FixedHeader.Qos != tc.qos || !slices.Equal(ids, tc.ids) {
				t.Errorf("%s: QoS %d, identifiers %v", pk.TopicName, pk.FixedHeader.Qos, ids)
			}
		}
		chat.ExpectNothing(t, c)
		c.Unsubscribe(chat.MsgFilter(room))
		alice.Publish(mqtttest.Message(chat.SendTopic(room)+"/photo", "x", 1))
		chat.ExpectNothing(t, c)
		alice.Say(room, "still text")
		if e := chat.Parse(t, c.Next()); e.Text() != "still text" {
			t.Errorf("got %+v", e)
		}
	})
}

// TestNoLocal checks that No Local (MQTT 5, 3.8.3.1) keeps a device's own messages from it, but not those of the user's
// other devices.
func TestNoLocal(t *testing.T) {
	t.Parallel()
	for _, web := range []bool{false, true} {
		as := mqtttest.Flavour{Version: mqtttest.V5, Web: web}
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{})
			room := chat.Room(t)
			phone := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: "phone"})
			phone.SubscribeAs(nil, mqtttest.Filter{Filter: chat.MsgFilter(room), Qos: 1, NoLocal: true})
			tablet := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: "tablet"})
			phone.Say(room, "my own")
			chat.ExpectNothing(t, phone)
			tablet.Say(room, "from the other device")
			chat.Collect(t, phone, room, 2, 1)

			key := "chat/rooms/" + room + "/state/k"
			next := func(want string) {
				if pk := phone.Next(); !strings.HasSuffix(string(pk.Payload), `"data":"`+want+`"}`) {
					t.Errorf("got %s, want %s", pk.Payload, want)
				}
			}
			for round := range 2 {
				phone.SubscribeAs(nil, mqtttest.Filter{Filter: key, NoLocal: true})
				if round > 0 {
					next("3") // a new subscription gets the value, whoever has set it
				}
				phone.Publish(mqtttest.Message(key, "1", 1))
				tablet.Publish(mqtttest.Message(key, "2", 1))
				next("2")
				phone.Publish(mqtttest.Message(key, "3", 1))
				chat.ExpectNothing(t, phone)
				phone.Unsubscribe(key)
			}
		})
	}
}

// TestFiltersPerSession checks that limits.filters_per_session counts different filters. Repeated SUBSCRIBEs of a
// filter, in one packet, in several, or after a reconnect, count once.
func TestFiltersPerSession(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.filters_per_session=3"}})
			refused := byte(0x80)
			if as.Version == mqtttest.V5 {
				refused = 0x97
			}
			o := mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: true}
			c := mqtttest.Dial(t, n.At(), o)
			check := func(want []byte, filters ...string) {
				t.Helper()
				var all []mqtttest.Filter
				for _, f := range filters {
					all = append(all, mqtttest.Filter{Filter: f, Qos: 1})
				}
				if got := c.SubscribeAs(nil, all...).ReasonCodes; !slices.Equal(got, want) {
					t.Errorf("%v: %#x, want %#x", filters, got, want)
				}
			}
			check([]byte{1, 1, 1, refused}, chat.MsgFilter("a"), chat.MsgFilter("b"), chat.MsgFilter("c"), chat.MsgFilter("d"))
			check([]byte{1, 1, refused}, chat.MsgFilter("a"), "$last/1/"+chat.MsgFilter("b"), chat.MsgFilter("d"))
			c.Cut()
			c = mqtttest.Dial(t, n.At(), o)
			check([]byte{1, refused}, chat.MsgFilter("a"), chat.MsgFilter("d"))
			c.Unsubscribe("$last/5/" + chat.MsgFilter("a"))
			check([]byte{1, refused}, chat.MsgFilter("d"), chat.MsgFilter("a"))
		})
	}
}

// TestSilentSubscriptionIsExplained checks that a subscription to a room that its user may not read is granted, and that
// its client gets the reason. The reason is the same for a private room and for one that does not exist.
func TestSilentSubscriptionIsExplained(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		owner := chat.Caller(t, n, mqtttest.Flavours[0], "owner")
		chat.Call(t, owner, "room.create", `{"room":"hidden","kind":"private"}`)
		for _, as := range mqtttest.Flavours {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String()})
			c.Subscribe("chat/me/error", "chat/rooms/+/msg/#", chat.MsgFilter("dm~bob~cat"))
			chat.ExpectNothing(t, c)
			var reasons []string
			for _, room := range []string{"hidden", "absent"} {
				ack := c.SubscribeAs(nil, mqtttest.Filter{Filter: chat.MsgFilter(room), Qos: 1})
				if ack.ReasonCodes[0] != 1 || (as.Version == mqtttest.V5) != strings.Contains(ack.Properties.ReasonString, "may read") {
					t.Errorf("SUBACK %#x %q", ack.ReasonCodes, ack.Properties.ReasonString)
				}
				pk := c.Next()
				if pk.TopicName != "chat/me/error" {
					t.Errorf("got %s", pk.TopicName)
				}
				reason := strings.ReplaceAll(string(pk.Payload), room, "")
				reasons = append(reasons, regexp.MustCompile(`"mid":\d+`).ReplaceAllString(reason, ""))
			}
			if reasons[0] != reasons[1] || !strings.Contains(reasons[0], `"op":"subscribe"`) {
				t.Errorf("reasons %q", reasons)
			}
		}
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "cat", ClientID: "c"})
		c.Subscribe(chat.MsgFilter("hidden"))
		chat.Call(t, owner, "room.invite", `{"room":"hidden","user":"cat"}`)
		owner.Say("hidden", "welcome")
		for chat.Parse(t, c.Next()).Type != "text" {
		}
	})
}
