package mqtt

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestRepeatedReplayDeclaresItsGap checks that a client without a stored session that repeats its $last filter after a
// reconnect, also on another node, gets what it missed before the replay as a gap. A new device gets none.
func TestRepeatedReplayDeclaresItsGap(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		for _, filter := range []string{"$last/5/" + chat.MsgFilter("r"), "$last/5/chat/rooms/+/msg/#"} {
			for _, cut := range []bool{false, true} {
				missed(t, nodes, filter, cut)
			}
		}
	})
}

func missed(t *testing.T, nodes []*testcluster.Node, filter string, cut bool) {
	t.Helper()
	alice := mqtttest.Dial(t, nodes[0].At(), mqtttest.Options{User: "alice", ClientID: "a"})
	last := nodes[len(nodes)-1]
	alice.Say("r", "hello") // she owns the room
	chat.Fill(t, alice, "r", 0, 10)
	head := chat.HeadSeq(t, nodes[0], "r")
	begin := func(n *testcluster.Node, device string) (c *mqtttest.Client, gaps []position) {
		sim.Eventually(t, "the node has the messages", func() bool { return chat.HeadSeq(t, n, "r") == head })
		c = mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: device})
		c.Subscribe("chat/me/sync", filter)
		for {
			pk := c.Next()
			if pk.TopicName != "chat/me/sync" {
				continue
			}
			if p := positionOf(t, pk); !p.Gap {
				return c, gaps
			} else if p.Room == "r" {
				gaps = append(gaps, p)
			}
		}
	}
	device := "tab" + filter
	if cut {
		device += "cut"
	}
	c, gaps := begin(nodes[0], device)
	if len(gaps) > 0 {
		t.Errorf("%s: a new device missed %+v", device, gaps)
	}
	end := func() {
		if cut {
			c.Cut()
		} else {
			c.Disconnect()
		}
	}
	end()
	seen := head
	chat.Fill(t, alice, "r", 0, 10)
	head += 10
	c, gaps = begin(last, device)
	if len(gaps) != 1 || gaps[0].From > seen+1 || gaps[0].To != head-5 {
		t.Errorf("%s: %+v after %d, the replay begins at %d", device, gaps, seen, head-4)
	}
	end()
}
