package cluster

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// Times that follow from the default of cluster.heartbeat.
const (
	heartbeat = 700 * time.Millisecond
	lease     = heartbeat / 2          // a leader without a majority steps down after this
	contact   = 100 * time.Millisecond // the longest time between two appends to a follower
	reconnect = 70 * time.Millisecond  // an append is repeated after 10, 20 and 40 ms, for three dead connections
	faultPoll = 5 * time.Millisecond   // sim.Eventually sees a change up to this much later

	// A follower checks after one to two heartbeats whether its leader has been silent for one.
	earliestElection = heartbeat - contact
	latestElection   = 3 * heartbeat
	// A follower that lacks the last entry loses the election. The other follower tries again within this time.
	secondElection = 2 * heartbeat
)

var (
	pace = scale.Of(100*time.Millisecond, 10*time.Millisecond) // between two messages of a sender
	some = scale.Of(20, 200)                                   // acknowledgements that a step waits for
)

// startLoad starts a steady load on all nodes.
func startLoad(t *testing.T, c *testcluster.Cluster, room string) *mqtttest.Load {
	t.Helper()
	return startLoadWaiting(t, c, room, 0)
}

// startLoadWaiting is startLoad with a time for acknowledgements. A sender that gives up during a slow election repeats its
// message by itself, so tests that count repeats must let it wait.
func startLoadWaiting(t *testing.T, c *testcluster.Cluster, room string, ackWait time.Duration) *mqtttest.Load {
	t.Helper()
	l := mqtttest.StartLoad(t, mqtttest.LoadOptions{Room: room, Nodes: c.At, Senders: 4, Readers: len(c.Nodes), Every: pace, AckWait: ackWait})
	l.Await(t, some)
	return l
}

// expectPause checks the longest time without an acknowledgement since the last call of Pause.
func expectPause(t *testing.T, l *mqtttest.Load, what string, shortest, longest time.Duration) {
	t.Helper()
	if p := l.Pause(); sim.IsActive() && (p < shortest || p > longest) {
		t.Errorf("%s: no acknowledgement for %v, want between %v and %v", what, p, shortest, longest)
	}
}

func roomKey(room string) storage.RoomKey { return storage.RoomKey{NS: "chat", Room: room} }

func random(t *testing.T) *rand.Rand {
	t.Helper()
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	return rand.New(rand.NewPCG(seed, 0))
}
