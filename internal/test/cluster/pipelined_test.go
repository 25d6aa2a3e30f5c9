package cluster

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestSubscribeAndPublishInOneWrite sends SUBSCRIBE and PUBLISH in one write, on the leader and on a follower, with
// different filters. The client must get its own message. MADANG_PIPELINED_ROUNDS sets how often each case is tried.
func TestSubscribeAndPublishInOneWrite(t *testing.T) {
	t.Parallel()
	rounds, _ := strconv.Atoi(os.Getenv("MADANG_PIPELINED_ROUNDS"))
	for _, way := range []struct {
		name, filter, topic string
		old                 bool // the room exists before the PUBLISH
	}{
		{"room", "chat/rooms/%s/msg/#", "send", false},
		{"type", "chat/rooms/%s/msg/text", "send", false},
		{"joined rooms", "chat/rooms/+/msg/#", "send", false},
		{"since", "$since/0/chat/rooms/%s/msg/#", "send", false},
		{"last", "$last/5/chat/rooms/%s/msg/#", "send", false},
		{"state", "chat/rooms/%s/state/#", "state/k", true},
		{"live", "chat/rooms/%s/live/#", "live/k/bob", true},
	} {
		sim.Run(t, way.name, func(t *testing.T) {
			c := testcluster.StartCluster(t, 2, 0, testcluster.Options{})
			nodes := map[string]*testcluster.Node{"leader": c.Leader(), "follower": c.Followers()[0]}
			for where, node := range nodes {
				for i := range 8 * max(rounds, 1) {
					as, keep, exists := mqtttest.Flavours[i%2], i&2 == 0, i&4 == 0 || way.old
					room := strings.ReplaceAll(fmt.Sprint(way.name, where, i), " ", "")
					if exists {
						mqtttest.Dial(t, node.At(), mqtttest.Options{User: "bob", ClientID: "first"}).Say(room, "made")
					}
					filter, to := strings.ReplaceAll(way.filter, "%s", room), "chat/rooms/"+room+"/"+way.topic
					if err := hearsItself(t, node, mqtttest.Options{Flavour: as, User: "bob", ClientID: "second", Keep: keep}, filter, to); err != nil {
						t.Fatalf("%v, stored session %v, existing room %v, on the %s: %v", as, keep, exists, where, err)
					}
				}
			}
		})
	}
}

// hearsItself returns an error if a client that subscribes and publishes in one write does not get its own message.
func hearsItself(t *testing.T, node *testcluster.Node, o mqtttest.Options, filter, to string) error {
	t.Helper()
	c := mqtttest.Dial(t, node.At(), o)
	defer c.Disconnect()
	if err := c.Raw(inOneWrite(t, o.Version, filter, to, "my own")); err != nil {
		return err
	}
	for {
		pk, err := c.TryNext()
		if err != nil {
			return err
		}
		if strings.Contains(string(pk.Payload), "my own") {
			c.Unsubscribe(filter)
			return nil
		}
	}
}

// inOneWrite encodes a SUBSCRIBE and a PUBLISH.
func inOneWrite(t *testing.T, version byte, filter, topic, text string) (out []byte) {
	t.Helper()
	message := mqtttest.Message(topic, text, 1)
	message.PacketID = 1001
	for _, pk := range []packets.Packet{{
		FixedHeader: packets.FixedHeader{Type: packets.Subscribe}, PacketID: 1000, Filters: packets.Subscriptions{{Filter: filter, Qos: 1}},
	}, message} {
		pk.ProtocolVersion = version
		b, err := mqtttest.Encode(&pk)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, b...)
	}
	return out
}
