package app_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func cacheSizes(n *testcluster.Node) map[string]int64 {
	sizes := n.Store().CacheSizes()
	maps.Copy(sizes, map[string]int64{"log": n.Node().LogCacheSize(), "frames": n.Broker().FrameBytes()})
	return sizes
}

// cacheLoads has a load for each cache of DESIGN.md that empties. most has its limit in a budget of 400 MiB,
// or 0 if the load stays below the limit. TestRoomCacheIsBoundedInBytes in storage exceeds that of the rooms.
var cacheLoads = []struct {
	most map[string]int64
	fill func(t *testing.T, n *testcluster.Node, ann *mqtttest.Client)
}{
	{
		map[string]int64{"log": 400 << 20 / 32, "plain messages": 33 << 20, "topic blocks": 0},
		func(t *testing.T, n *testcluster.Node, ann *mqtttest.Client) {
			for i := range 600 {
				size := 10
				if i >= 560 {
					size = 900_000
				}
				ann.Publish(mqtttest.Message("camera", strings.Repeat("x", size), 1))
			}
			_, _, err := n.Store().PlainPage(256, []string{"other"})
			expectEqual(t, "error", err, nil)
		},
	},
	{
		map[string]int64{"recent entries": 1 << 20, "frames": 400<<20/64 + 31_000, "accounts": 0},
		func(_ *testing.T, _ *testcluster.Node, ann *mqtttest.Client) {
			ann.Subscribe(chat.MsgFilter("long"))
			for range 250 {
				ann.Say("long", strings.Repeat("x", 30_000))
				ann.Next()
			}
		},
	},
	{
		map[string]int64{"rooms": 0},
		func(t *testing.T, _ *testcluster.Node, ann *mqtttest.Client) {
			for i := range 5 {
				ann.Say(fmt.Sprint("room", i), "hello")
				chat.Call(t, ann, "room.set", fmt.Sprintf(`{"room":"room%d","attributes":{"a":"%04000d"}}`, i, 0))
			}
		},
	},
	{
		map[string]int64{"users": 0, "user names": 0, "push targets": 0, "session epochs": 0},
		func(t *testing.T, n *testcluster.Node, _ *mqtttest.Client) {
			_, _ = n.Store().User("chat", "ann")
			_, _ = n.Store().FindUsers("chat", "nn", "", 10)
			_, _ = n.Store().PushDevices("chat", "ann")
			mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtt5, User: "bob", ClientID: "phone", Keep: true})
		},
	},
}

func TestEachCacheIsBoundedAndEmpties(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget(), Set: []string{"limits.tail_bytes=1MiB"}})
		ann, tested := chat.Caller(t, n, mqtt5, "ann"), 0
		h.set(t, 60) // Caches fill again under pressure, and must empty again.
		for _, load := range cacheLoads {
			load.fill(t, n, ann)
			full := cacheSizes(n)
			sim.Sleep(t, 23*time.Second)
			left := cacheSizes(n)
			for name, most := range load.most {
				tested++
				if full[name] == 0 || (most > 0 && full[name] > most) {
					t.Errorf("%s: the load leaves a size of %d, with a limit of %d", name, full[name], most)
				}
				expectEqual(t, name+" under pressure", left[name], 0)
			}
		}
		expectEqual(t, "caches with a load", tested, len(cacheSizes(n)))
	})
}
