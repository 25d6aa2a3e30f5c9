//go:build real

package interop

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"

	mqtt "github.com/eclipse/paho.mqtt.golang"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
)

// archive has what a backend has stored. It notes a hole in a room.
type archive struct {
	mu     sync.Mutex
	newest map[string]uint64 // by room: n of the newest message
	count  int
	holes  []string
}

func (a *archive) store(_ mqtt.Client, m mqtt.Message) {
	var e chat.Entry
	err := json.Unmarshal(m.Payload(), &e)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil || e.N > a.newest[e.Room]+1 {
		a.holes = append(a.holes, fmt.Sprintf("%s after %d", m.Payload(), a.newest[e.Room]))
	}
	if e.N > a.newest[e.Room] {
		a.newest[e.Room] = e.N
		a.count++
	}
}

// await waits until the archive has that many messages. It fails only when none has come for a long time.
func (a *archive) await(t *testing.T, count int) {
	t.Helper()
	for has := 0; has < count; {
		before := has
		sim.Eventually(t, fmt.Sprint("the archive grows beyond ", before), func() bool {
			a.mu.Lock()
			defer a.mu.Unlock()
			if len(a.holes) > 0 {
				t.Fatal(a.holes[0])
			}
			has = a.count
			return has > before
		})
	}
}

// TestPahoArchivesAllRooms restarts a backend on each node while rooms are written, and kills the leader under it.
func TestPahoArchivesAllRooms(t *testing.T) {
	const rounds = 5
	rooms, perRound := scale.Of(100, 1000), scale.Of(5, 20)
	nodes := process.StartCluster(t, process.Build(t), 3, "--set", "limits.messages_per_second=0",
		"--set", "limits.rooms_per_day=0", "--set", "limits.rooms_per_user=0")
	for _, n := range nodes {
		sim.Eventually(t, "$all/ has QoS 1", func() bool {
			c := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "admin"})
			defer c.Disconnect()
			return c.SubscribeAs(nil, mqtttest.Filter{Filter: "$all/chat/rooms/+/msg/text", Qos: 1}).ReasonCodes[0] == 1
		})
	}
	a := &archive{newest: map[string]uint64{}}
	connect := func(n *process.Node) mqtt.Client {
		o := mqtt.NewClientOptions().AddBroker("tcp://" + n.MQTT).SetUsername("admin").SetPassword("x")
		o.SetClientID("archiver").SetCleanSession(false).SetAutoReconnect(false).SetDefaultPublishHandler(a.store)
		c := mqtt.NewClient(o)
		sim.Eventually(t, "the backend connects", func() bool {
			connected := c.Connect()
			return connected.Wait() && connected.Error() == nil
		})
		if done := c.Subscribe("$all/chat/rooms/+/msg/text", 1, nil); done.Wait() && done.Error() != nil {
			t.Fatal(done.Error())
		}
		t.Cleanup(func() { c.Disconnect(0) })
		return c
	}
	leader := slices.IndexFunc(nodes, func(n *process.Node) bool { return process.Ops(n.Ops).Status().Role == "leader" })
	writerNode := nodes[(leader+1)%3]
	connect(nodes[leader]).Disconnect(0)
	for round := range rounds {
		writer := mqtttest.DialSoon(t, writerNode.Addresses, mqtttest.Options{User: "ann"})
		write := func(from, to int) {
			for room := from; room < to; room++ {
				chat.Fill(t, writer, fmt.Sprint("r", room), round*perRound, perRound)
			}
		}
		write(0, rooms/2)
		backend := connect(nodes[(leader+[rounds]int{1, 2, 0, 1, 2}[round])%3])
		write(rooms/2, rooms)
		a.await(t, round*rooms*perRound+1)
		switch round {
		case 2:
			nodes[leader].Kill()
		case rounds - 1:
			a.await(t, rounds*rooms*perRound)
		}
		backend.Disconnect(0)
	}
}
