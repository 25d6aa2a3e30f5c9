package cluster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// laggard is a device that reads all its rooms and acknowledges only some messages.
type laggard struct {
	*mqtttest.Client
	node    int
	unacked map[string]bool // by text; sent to its rooms and not acknowledged
}

func (l *laggard) connect(t *testing.T, c *testcluster.Cluster, node int) {
	t.Helper()
	l.node = node % len(c.Nodes)
	l.Client = mqtttest.DialSoon(t, c.Nodes[l.node].At(), mqtttest.Options{User: "bob", ClientID: "phone", Keep: true, Manual: true})
}

// receive reads until the wanted messages have come, and acknowledges those that ack chooses.
func (l *laggard) receive(t *testing.T, wanted map[string]bool, ack func() bool) {
	t.Helper()
	for len(wanted) > 0 {
		pk, err := l.TryNext()
		if err != nil {
			t.Fatalf("%v are lost: %v", wanted, err)
		}
		e := chat.Parse(t, pk)
		delete(wanted, e.Text())
		if !l.unacked[e.Text()] || ack() {
			delete(l.unacked, e.Text())
			if err := l.Ack(pk.PacketID); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestLagsSurviveKillsAndTakeOvers lets a session lag in some of its rooms and resume. At random times around the
// commits of positions its node is killed, or another connection takes over, also right after it has resumed. It must get
// every message again that it has not acknowledged.
func TestLagsSurviveKillsAndTakeOvers(t *testing.T) {
	t.Parallel()
	for seed := range uint64(scale.Of(1, 6)) {
		sim.Run(t, fmt.Sprint("seed ", seed), func(t *testing.T) {
			sim.Only(t)
			c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true})
			random, rooms := rand.New(rand.NewPCG(seed, 1)), []string{"one", "two", "three"}
			member := chat.Caller(t, c.Nodes[0], mqtttest.Flavours[1], "bob")
			for _, room := range rooms {
				chat.Call(t, member, "room.create", `{"room":"`+room+`","kind":"public"}`)
			}
			bob := &laggard{unacked: map[string]bool{}}
			bob.connect(t, c, 0)
			bob.Subscribe(chat.MsgFilter("+"))
			pause := func() {
				sim.Sleep(t, []time.Duration{0, 100, 4900, 5100, 10100}[random.IntN(5)]*time.Millisecond)
			}
			for round := range 8 {
				ann := mqtttest.DialSoon(t, c.Nodes[random.IntN(3)].At(), mqtttest.Options{User: "ann"})
				fresh := map[string]bool{}
				for i := range 1 + random.IntN(4) {
					text := fmt.Sprint(round, "-", i)
					ann.Say(rooms[random.IntN(len(rooms))], text)
					fresh[text], bob.unacked[text] = true, true
				}
				bob.receive(t, fresh, func() bool { return random.IntN(3) == 0 })
				for range 2 { // the second fault hits a session that has resumed with its lags
					pause()
					if was := c.Nodes[bob.node]; random.IntN(2) == 0 {
						c.Kill(was)
						was.Begin()
					}
					bob.connect(t, c, bob.node+random.IntN(3))
				}
				bob.receive(t, maps.Clone(bob.unacked), func() bool { return random.IntN(2) == 0 })
			}
		})
	}
}
