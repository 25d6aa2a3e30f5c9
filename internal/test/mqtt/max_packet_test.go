package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// taking returns the options of an MQTT 5 client that takes packets of at most limit bytes.
func taking(user string, limit uint32) mqtttest.Options {
	return mqtttest.Options{
		Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: user, ClientID: "small",
		Properties: func(p *packets.Properties) { p.MaximumPacketSize = limit },
	}
}

// TestLargeMessagesAreADeclaredGap checks that a client with a small Maximum Packet Size gets a gap on me/sync for the
// messages that are too large for it. Several in a row are one gap. The first is explained on me/error.
func TestLargeMessagesAreADeclaredGap(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		const limit = 450
		large := strings.Repeat("x", limit)
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"})
		for qos := range byte(2) {
			room := fmt.Sprint("live", qos)
			alice.Say(room, "1")
			c := mqtttest.Dial(t, n.At(), taking(fmt.Sprint("bob", qos), limit))
			c.SubscribeAs(nil, mqtttest.Filter{Filter: chat.MsgFilter(room), Qos: qos}, mqtttest.Filter{Filter: "chat/me/sync"}, mqtttest.Filter{Filter: "chat/me/error"})
			alice.Say(room, large)
			if pk := c.Next(); pk.TopicName != "chat/me/error" || !strings.Contains(string(pk.Payload), "Maximum Packet Size") {
				t.Errorf("%s %s", pk.TopicName, pk.Payload)
			}
			alice.Say(room, "3")
			if gaps := reads(t, c, 2, 3); len(gaps) != 1 || gaps[0].To != 2 {
				t.Errorf("gaps %+v", gaps)
			}
			alice.Say(room, large)
			if p := positionOf(t, c.Next()); !p.Gap || p.From != 4 || p.To != 4 { // without a later message
				t.Errorf("me/sync %+v", p)
			}
			chat.ExpectNothing(t, c)
		}

		o := taking("cat", limit)
		o.Keep = true
		c := mqtttest.Dial(t, n.At(), o)
		c.Subscribe(chat.MsgFilter("away"), "chat/me/sync")
		c.Disconnect()
		for _, text := range []string{"1", large, large, large, "5", large} {
			alice.Say("away", text)
		}
		c = mqtttest.Dial(t, n.At(), o)
		if gaps := reads(t, c, 1, 6); len(gaps) != 2 || gaps[0].To != 4 || gaps[1].To != 6 {
			t.Errorf("gaps %+v", gaps)
		}
	})
}

// TestLargeAnswer checks that a call whose answer is above the Maximum Packet Size is answered with an error, and that a
// list of users online is replaced by the mode without a list.
func TestLargeAnswer(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: strings.Repeat("alice", 12), ClientID: "a"})
		alice.Subscribe(chat.MsgFilter("r"))
		chat.Fill(t, alice, "r", 0, 10)
		chat.Collect(t, alice, "r", 1, 10)         // the room is new, and she is present only when she reads it
		for _, limit := range []uint32{500, 250} { // the second takes only the title of the code
			c := mqtttest.Dial(t, n.At(), taking("bob", limit))
			c.Subscribe("chat/me/reply")
			c.Publish(mqtttest.Message("chat/me/rpc/history", `{"id":"h","params":{"room":"r"}}`, 1))
			var answer struct {
				ID    string
				OK    bool
				Error struct{ Code, Detail string }
			}
			pk := c.Next()
			if err := json.Unmarshal(pk.Payload, &answer); err != nil || answer.ID != "h" || answer.OK || answer.Error.Code != "too_large" {
				t.Errorf("answer %s, %v", pk.Payload, err)
			}
			if limit == 500 && !strings.Contains(answer.Error.Detail, "Maximum Packet Size") {
				t.Errorf("detail %q", answer.Error.Detail)
			}
		}
		c := mqtttest.Dial(t, n.At(), taking("cat", 130))
		c.Subscribe("chat/rooms/r/presence")
		chat.ExpectNext(t, c, "chat/rooms/r/presence", `{"mode":"count"}`, true)
		alice.Disconnect() // the list is now short enough
		if pk := c.Next(); !strings.HasPrefix(string(pk.Payload), `{"mode":"full"`) {
			t.Errorf("%s", pk.Payload)
		}
	})
}

// TestAllFiltersDecideOnOwnTopics checks that a message under me has the highest QoS of the filters that cover it, and
// the subscription identifiers of all of them.
func TestAllFiltersDecideOnOwnTopics(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "b"})
		for i, f := range []mqtttest.Filter{{Filter: "chat/me/#"}, {Filter: "chat/me/reply", Qos: 1}} {
			c.SubscribeAs(func(p *packets.Properties) { p.SubscriptionIdentifier = []int{i + 1} }, f)
		}
		for _, ids := range []int{2, 1} {
			c.Publish(mqtttest.Message("chat/me/rpc/whoami", `{}`, 1))
			pk := c.Next()
			for pk.TopicName != "chat/me/reply" {
				pk = c.Next()
			}
			if got := pk.Properties.SubscriptionIdentifier; len(got) != ids || pk.FixedHeader.Qos != byte(ids-1) {
				t.Errorf("QoS %d, subscription identifiers %v", pk.FixedHeader.Qos, got)
			}
			c.Unsubscribe("chat/me/reply")
		}
	})
}
