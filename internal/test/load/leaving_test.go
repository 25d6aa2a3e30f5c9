//go:build real

package load

import (
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestMassLeavingIsToldOncePerInterval lets all users leave a large room at once. Readers on every node get one
// occupancy message per interval, with the right numbers in the end.
func TestMassLeavingIsToldOncePerInterval(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		const topic = "chat/rooms/r/occupancy"
		many := size(10_000)
		interval := time.Duration(scale.Of(1, 4)) * time.Second // for 1,000 connections, and for 10,000
		chat.OpenRoom(t, nodes, "r")
		var watchers []*mqtttest.Client
		for i, n := range nodes {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[i], User: "watcher", ClientID: fmt.Sprint(i)})
			c.Subscribe(topic, "chat/rooms/r/presence")
			chat.ExpectNext(t, c, "chat/rooms/r/presence", `{"mode":"full","v":0,"online":[]}`, true)
			chat.ExpectNext(t, c, topic, `{"users":0,"connections":0}`, true)
			watchers = append(watchers, c)
		}
		clients := make([]*mqtttest.Client, many)
		for i := range clients {
			o := mqtttest.Options{Flavour: mqtttest.Flavours[i%2], User: fmt.Sprint("u", i/2), ClientID: fmt.Sprint("d", i%2)}
			if i%10 == 9 {
				o = mqtttest.Options{} // a guest
			}
			clients[i] = mqtttest.Dial(t, nodes[i/2%len(nodes)].At(), o) // both devices of a user on one node
			clients[i].Subscribe("chat/rooms/r/msg/#")
		}
		users := many/10 + many/2 // guests, and users with at least one device each
		until := func(users, connections int) (told int) {
			t.Helper()
			want := fmt.Sprintf(`{"users":%d,"connections":%d}`, users, connections)
			for _, c := range watchers {
				n, counts := 0, 0
				for {
					pk := c.Next()
					if pk.TopicName == topic {
						n++
					} else if string(pk.Payload) == `{"mode":"count"}` {
						counts++
					}
					if pk.TopicName == topic && string(pk.Payload) == want {
						break
					}
				}
				told = max(told, n)
				if counts > 1 {
					t.Errorf("%d times a count in place of a roster", counts)
				}
			}
			return told
		}
		until(users, many)
		began := clock.Now()
		for _, c := range clients {
			go c.Disconnect()
		}
		told := until(0, 0)
		sim.ExpectTime(t, "the room is empty", began, 0, interval+time.Second)
		if told > 2 && sim.IsActive() {
			t.Errorf("occupancy came %d times in %v", told, interval+time.Second)
		}
	})
}
