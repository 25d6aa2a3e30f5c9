package cluster

import (
	"fmt"
	"sync"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// TestACleanSessionIsUnique checks that a device has one connection in the cluster. This includes sessions that end
// with their connection, which the log does not know.
func TestACleanSessionIsUnique(t *testing.T) {
	t.Parallel()
	for i, as := range mqtttest.Flavours {
		for _, keep := range scale.InTurn([][2]bool{{false, false}, {false, true}, {true, false}}, i) {
			sim.Run(t, fmt.Sprintf("%v-%v-%v", as, keep[0], keep[1]), func(t *testing.T) {
				c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
				takesOver(t, c, as, keep[0], keep[1])
			})
		}
	}
}

// TestConnectingEverywhereAtOnce checks that at most one connection is left when a device connects to all nodes at
// once.
func TestConnectingEverywhereAtOnce(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		for _, keep := range []bool{false, true} {
			for round := range 10 {
				var all [3]*mqtttest.Client
				var wg sync.WaitGroup
				for i, n := range c.Nodes {
					wg.Go(func() {
						all[i], _ = mqtttest.TryDial(t, n.At(), mqtttest.Options{User: "crowd", ClientID: fmt.Sprint(keep, round), Keep: keep})
					})
				}
				wg.Wait()
				sim.Eventually(t, "at most one is left", func() bool {
					left := 0
					for _, n := range c.Nodes {
						left += n.Broker().Connections()
					}
					return left <= 1
				})
				for _, one := range all {
					if one != nil {
						one.Cut()
					}
				}
			}
		}
	})
}

// TestTwoConnectionsMeet connects a device to two nodes without a link between them. When the link is back, only the
// newer connection stays.
func TestTwoConnectionsMeet(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		o := mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "twice", ClientID: "phone"}
		a, b := c.Followers()[0], c.Followers()[1]
		c.Cut(a, b)
		old := mqtttest.Dial(t, a.At(), o)
		now := mqtttest.Dial(t, b.At(), o)
		old.Say("meeting", "still here")
		c.Heal()
		if got := old.Ended(); got != 0x8e {
			t.Errorf("the older connection ended with %#x", got)
		}
		now.Say("meeting", "I am")
		c.SameDigest(storage.RoomKey{NS: "chat", Room: "meeting"}, 2)
	})
}
