package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// The wildcard shows the peer of a direct room exactly while the user may see that peer.
func TestWildcardCoversPeersOfDirectRooms(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		sim.Only(t) // Only simulated time shows that nothing more arrives.
		here, there := nodes[0], nodes[len(nodes)-1]
		watch := func(n *testcluster.Node, user string) client {
			c := dial(t, n, options{User: user})
			c.Subscribe("chat/users/+/presence")
			return c
		}
		// expect waits for a status of a user, and skips all others.
		expect := func(c client, user, status string) {
			t.Helper()
			for {
				pk := c.Next()
				if pk.TopicName == "chat/users/"+user+"/presence" && strings.Contains(string(pk.Payload), `"`+status+`"`) {
					return
				}
			}
		}
		expectNothingOf := func(c client, user string) {
			t.Helper()
			sim.Settle()
			for c.Waiting() > 0 {
				if pk := c.Next(); strings.Contains(pk.TopicName, user) {
					t.Fatalf("%s: %s", pk.TopicName, pk.Payload)
				}
			}
		}
		ann, bob := watch(here, "ann"), watch(there, "bob")
		ann.Publish(mqtttest.Message("chat/users/bob/send", "hello", 1))
		expect(bob, "ann", "online")
		bob.Disconnect()
		bob = watch(there, "bob")
		expect(bob, "ann", "online")
		expectNothingOf(ann, "bob") // Bob has not accepted the room.

		bob.Publish(mqtttest.Message("chat/users/ann/send", "hi", 1))
		expect(ann, "bob", "online")
		bob.Disconnect()
		expect(ann, "bob", "offline")
		caller := chat.Caller(t, there, v5, "bob")
		expect(ann, "bob", "online")

		chat.Call(t, caller, "blocks.add", `{"user":"ann"}`)
		expect(ann, "bob", "offline")
		sim.Settle()
		for ann.Waiting() > 0 {
			ann.Next()
		}
		watch(there, "bob")
		expectNothingOf(ann, "bob")
		chat.Call(t, caller, "blocks.remove", `{"user":"ann"}`)
		expect(ann, "bob", "online")
	})
}
