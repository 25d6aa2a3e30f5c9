package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// roamer is a device with a stored session, which reads one room on any node.
type roamer struct {
	*mqtttest.Client
	options mqtttest.Options
	node    int
	seq     uint64
}

// read takes the messages that have arrived. QoS 1 allows repeats, but no gap.
func (r *roamer) read(t *testing.T) {
	for r.Waiting() > 0 {
		seq := chat.Parse(t, r.Next()).Seq
		if seq > r.seq+1 {
			t.Fatalf("%s gets %d after %d", r.options.User, seq, r.seq)
		}
		r.seq = max(r.seq, seq)
	}
}

// reconnect follows the server reference. Without one, as with MQTT 3.1.1, it takes the next node.
func (r *roamer) reconnect(t *testing.T, nodes []mqtttest.Addresses) {
	r.node = (r.node + 1) % len(nodes)
	if first, _, _ := strings.Cut(r.Reference(), " "); first != "" {
		r.node = slices.IndexFunc(nodes, func(at mqtttest.Addresses) bool { return at.MQTT == first })
	}
	r.Client = mqtttest.Dial(t, nodes[r.node], r.options)
}

func TestRebalanceAfterRollingRestart(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		roamers := make([]*roamer, scale.Of(60, 600))
		for i := range roamers {
			r := &roamer{node: i % 3, options: mqtttest.Options{
				Flavour: mqtttest.Flavours[i%2], User: fmt.Sprint("u", i), ClientID: "phone", Keep: true,
			}}
			r.Client = mqtttest.Dial(t, c.At()[r.node], r.options)
			r.Subscribe(chat.MsgFilter("r"))
			roamers[i] = r
		}
		token, sent := chat.Login(t, c.Nodes[0], "admin"), uint64(0)
		talk := func() (moved int) {
			chat.MustRequest(t, c.Nodes[0], token, "POST /rooms/r/messages", `{"data":1}`)
			sent++
			sim.Sleep(t, time.Second)
			for _, r := range roamers {
				isAlive := r.Alive()
				r.read(t)
				if !isAlive {
					r.reconnect(t, c.At())
					moved++
				}
			}
			return moved
		}
		for _, n := range c.Nodes {
			n.Restart()
			c.Meet()
			talk()
		}
		talk()
		if n := c.Nodes[2].Broker().Connections(); n != 0 {
			t.Fatalf("the last node has %d connections before the rebalance", n)
		}
		chat.MustRequest(t, c.Nodes[1], token, "POST /cluster/rebalance", "")
		for range scale.Of(50, 95) {
			if moved := talk(); moved > len(roamers)/10 {
				t.Errorf("%d clients move within a second", moved)
			}
		}
		share := len(roamers) / 3
		for _, n := range c.Nodes {
			got := n.Broker().Connections()
			t.Logf("%s has %d connections", n.Name(), got)
			if max(got-share, share-got) > share*15/100 {
				t.Errorf("%s is not within 15 %% of %d", n.Name(), share)
			}
		}
		for _, r := range roamers {
			r.read(t)
			if r.seq != sent {
				t.Errorf("%s has %d of %d messages", r.options.User, r.seq, sent)
			}
		}
	})
}
