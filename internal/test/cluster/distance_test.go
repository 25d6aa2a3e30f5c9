package cluster

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const roundTrip = 100 * time.Millisecond // between distant nodes

var withoutRates = testcluster.Options{Set: []string{
	"limits.messages_per_second=0", "limits.room_messages_per_second=0", "limits.address_messages_per_second=0",
}}

// waits collects how long one kind of request takes.
type waits struct {
	mu    sync.Mutex
	times []time.Duration
}

func (w *waits) measure(t *testing.T, request func() error) {
	began := time.Now()
	if err := request(); err != nil {
		t.Error(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.times = append(w.times, time.Since(began))
}

// expect logs the mean wait in round trips. No request may be faster than least, and the mean is at most most.
func (w *waits) expect(t *testing.T, what string, least, most float64) {
	t.Helper()
	var sum, shortest, longest float64
	for i, took := range w.times {
		trips := float64(took) / float64(roundTrip)
		if i == 0 || trips < shortest {
			shortest = trips
		}
		sum, longest = sum+trips, max(longest, trips)
	}
	mean := sum / float64(len(w.times))
	t.Logf("%s: %.2f round trips (%.2f to %.2f, %d requests)", what, mean, shortest, longest, len(w.times))
	if shortest < least || mean > most {
		t.Errorf("%s: want a mean of at most %v, and none below %v", what, most, least)
	}
}

// talk sends rate messages a second for 5 s, at random times and through the nodes in turn. Meanwhile five new users a
// second connect to the last node with a stored session. talk returns the waits of each node's messages and of the
// CONNECTs.
func talk(t *testing.T, rate int, nodes ...*testcluster.Node) (messages []waits, connects *waits) {
	const seconds, warmUp = 5, 20
	messages, connects = make([]waits, len(nodes)), new(waits)
	var writers []*mqtttest.Client
	for i, n := range nodes {
		writers = append(writers, mqtttest.Dial(t, n.At(), mqtttest.Options{User: fmt.Sprint("writer", i)}))
	}
	for _, w := range writers {
		for range warmUp { // the nodes measure their round trips
			w.Say("lobby", "hello")
		}
	}
	var running sync.WaitGroup
	rng := rand.New(rand.NewPCG(1, 2))
	someTime := func() time.Duration { return time.Duration(rng.Int64N(int64(seconds * time.Second))) }
	for i := range seconds * rate {
		after, node := someTime(), i%len(nodes)
		running.Go(func() {
			<-time.After(after)
			messages[node].measure(t, func() error {
				_, err := writers[node].TryPublish(mqtttest.Message(chat.SendTopic("lobby"), "hello", 1))
				return err
			})
		})
	}
	for i := range seconds * 5 {
		after, user := someTime(), mqtttest.Options{User: fmt.Sprint("user", i), ClientID: "phone", Keep: true}
		running.Go(func() {
			<-time.After(after)
			connects.measure(t, func() error {
				_, err := mqtttest.TryDial(t, nodes[len(nodes)-1].At(), user)
				return err
			})
		})
	}
	running.Wait()
	for _, n := range nodes {
		sim.Eventually(t, "the node has each message once", func() bool {
			return chat.HeadSeq(t, n, "lobby") == uint64(len(nodes)*warmUp+seconds*rate)
		})
	}
	return messages, connects
}

// TestDistanceBetweenVoters checks that three distant voters wait hardly longer than consensus needs.
func TestDistanceBetweenVoters(t *testing.T) {
	t.Parallel()
	for _, rate := range []int{10, 90, 600} {
		sim.Run(t, fmt.Sprint(rate, " a second"), func(t *testing.T) {
			sim.Only(t)
			c := testcluster.StartCluster(t, 3, 0, withoutRates)
			for _, n := range c.Nodes {
				c.MoveAway(n, roundTrip)
			}
			messages, connects := talk(t, rate, c.Leader(), c.Followers()[0])
			messages[0].expect(t, "a message at the leader", 1, 1.2)
			messages[1].expect(t, "a message at a follower", 2, 2.2)
			connects.expect(t, "a new user's CONNECT at a follower", 3, 3.2)
		})
	}
}

// TestDistanceOfReplica checks that a distant replica commits in one round trip, and delays no message of the voters.
func TestDistanceOfReplica(t *testing.T) {
	t.Parallel()
	for _, rate := range []int{10, 90} {
		sim.Run(t, fmt.Sprint(rate, " a second"), func(t *testing.T) {
			sim.Only(t)
			c := testcluster.StartCluster(t, 3, 1, withoutRates)
			replica := c.Nodes[3]
			c.MoveAway(replica, roundTrip)
			messages, connects := talk(t, rate, c.Leader(), replica)
			messages[0].expect(t, "a message at the leader", 0, 0.01)
			messages[1].expect(t, "a message at the replica", 1, 1.2)
			connects.expect(t, "a new user's CONNECT at the replica", 2, 2.2)
		})
	}
}

// TestDistantLeaderIsCutOff cuts off one leader after the other while many entries are in flight. No message may be
// lost, doubled or reordered.
func TestDistantLeaderIsCutOff(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, withoutRates)
		for _, n := range c.Nodes {
			c.MoveAway(n, roundTrip)
		}
		const each = 500
		var writing sync.WaitGroup
		for i, n := range c.Nodes {
			writer := mqtttest.Dial(t, n.At(), mqtttest.Options{User: fmt.Sprint("writer", i)})
			writing.Go(func() { sendNumbers(t, writer, i, each) })
		}
		for range 2 {
			sim.Sleep(t, 4*time.Second)
			old := c.Leader()
			c.Isolate(old)
			c.LeaderOf(old)
			c.Heal()
		}
		writing.Wait()
		total := each * len(c.Nodes)
		c.SameDigest(chat.RoomKey("lobby"), uint64(total))
		reader := mqtttest.Dial(t, c.Nodes[0].At(), mqtttest.Options{User: "reader"})
		reader.Subscribe("$since/0/" + chat.MsgFilter("lobby"))
		next := make([]int, len(c.Nodes))
		for range total {
			e := chat.Parse(t, reader.Next())
			var writer, number int
			if _, err := fmt.Sscanf(e.Text(), "writer %d says %d", &writer, &number); err != nil || number != next[writer] {
				t.Fatalf("%q follows %v: %v", e.Text(), next, err)
			}
			next[writer]++
		}
	})
}

// sendNumbers sends a numbered message every 25 ms, and then waits for all PUBACKs.
func sendNumbers(t *testing.T, c *mqtttest.Client, writer, count int) {
	var ids []uint16
	for number := range count {
		id, err := c.Send(mqtttest.Message(chat.SendTopic("lobby"), fmt.Sprintf("writer %d says %d", writer, number), 1))
		if err != nil {
			t.Error(err)
			return
		}
		ids = append(ids, id)
		<-time.After(25 * time.Millisecond)
	}
	for _, id := range ids {
		if _, err := c.Outcome(id, 1); err != nil {
			t.Error(err)
			return
		}
	}
}
