package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestClusterLeaderCutOff isolates a leader. It must acknowledge nothing, whatever its clients send, while the other
// nodes continue. When it has returned, all nodes must have the same data, and its clients must get the outcome of
// their messages.
func TestClusterLeaderCutOff(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		for round, as := range mqtttest.Flavours {
			room := fmt.Sprint("cut-", round)
			leader := c.Leader()
			inside := mqtttest.Dial(t, leader.At(), mqtttest.Options{Flavour: as, User: "inside", ClientID: as.String()})
			inside.Say(room, "before")
			sim.Settle() // both followers have the whole log
			others, began := c.Followers(), time.Now()
			c.Isolate(leader)
			id, err := inside.Send(mqtttest.Message("chat/rooms/"+room+"/send", "cut off", 1))
			if err != nil {
				t.Fatal(err)
			}
			sim.Eventually(t, "the leader steps down", func() bool { return !leader.Node().IsLeader() })
			// raft checks every 10 ms
			sim.ExpectTime(t, "the leader steps down", began, lease-contact, lease+10*time.Millisecond+faultPoll)
			c.LeaderOf(leader)
			sim.ExpectTime(t, "another node leads", began, earliestElection, latestElection+reconnect+faultPoll)
			outside := mqtttest.Dial(t, others[round%2].At(), mqtttest.Options{Flavour: as, User: "outside", ClientID: as.String()})
			for i := range 20 {
				outside.Say(room, fmt.Sprint(i))
			}
			if inside.Answered(id) {
				t.Fatalf("%v: the minority acknowledged a message", as)
			}
			c.Heal()
			if _, err := inside.Outcome(id, 1); err != nil {
				t.Fatalf("%v: after healing: %v", as, err)
			}
			c.SameDigest(roomKey(room), 22)
		}
	})
}

// TestClusterSilenceBeginsWithTheLastAnswer checks that the silence of an isolated node is counted from its last
// answer, not from the timeout of the next one.
func TestClusterSilenceBeginsWithTheLastAnswer(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		leader, gone := c.Leader(), c.Followers()[0]
		const silence = 3 * time.Second
		c.Isolate(gone)
		began := time.Now()
		sim.Eventually(t, "the leader misses it", func() bool { return slices.Contains(leader.Node().Silent(silence), gone.Name()) })
		const lastAnswer = heartbeat / 5 // only heartbeats count, and raft sends one after one to two tenths of the timeout
		sim.ExpectTime(t, "the leader misses it", began, silence-lastAnswer, silence+faultPoll)
		if err := leader.Node().Transfer(t.Context(), gone.Name()); err == nil || !strings.Contains(err.Error(), "does not answer") {
			t.Errorf("leadership goes to a silent node: %v", err)
		}
	})
}

// TestClusterTransferToAHangingNode transfers leadership to a node that has just stopped responding. Writes must
// continue soon.
func TestClusterTransferToAHangingNode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		leader, hangs := c.Leader(), c.Followers()[0]
		w := mqtttest.Dial(t, leader.At(), mqtttest.Options{User: "w", ClientID: "w"})
		w.Say("hangs", "before")
		sim.Sleep(t, sim.SettleTime) // the leader learns that the node has all entries, and so asks it to lead
		c.Isolate(hangs)
		began := time.Now()
		if err := leader.Node().Transfer(t.Context(), hangs.Name()); err == nil {
			t.Error("leadership went to a node that nobody reaches")
		}
		sim.ExpectTime(t, "the transfer fails", began, heartbeat, heartbeat)
		w.Say("hangs", "after")
		// Raft refuses entries until its call to the node has timed out. The proposer tries again within half a second.
		sim.ExpectTime(t, "writes go on", began, 2*heartbeat, 2*heartbeat+500*time.Millisecond)
	})
}

// TestClusterFlappingFollower isolates a follower again and again. There must be no election and no lost message.
// On the wall clock a busy machine can cause an election, so TestChaosFlappingFollower runs alone for real sockets.
func TestClusterFlappingFollower(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		leader := c.Leader()
		flapping := c.Followers()[0]
		term := leader.Node().Term()
		l := startLoad(t, c, "flaps")
		for range scale.Of(3, 20) {
			began := time.Now()
			c.Isolate(flapping)
			sim.Eventually(t, "it knows that it hears nobody", func() bool { return flapping.Node().Leader() == "" })
			sim.ExpectTime(t, "it knows that it hears nobody", began, earliestElection, latestElection+faultPoll)
			l.Await(t, some)
			began = time.Now()
			applied, _ := flapping.Store().Applied()
			c.Heal()
			sim.Eventually(t, "it hears the leader", func() bool { return flapping.Node().Leader() == leader.Name() })
			sim.ExpectTime(t, "it hears the leader", began, 0, heartbeat)
			// A heartbeat bypasses raft's main loop. Only an append makes that loop drop the candidate's timer.
			sim.Eventually(t, "it follows again", func() bool {
				now, _ := flapping.Store().Applied()
				return now > applied
			})
		}
		expectPause(t, l, "the other nodes", 0, pace)
		entries := l.Finish(t)
		c.SameDigest(roomKey("flaps"), uint64(len(entries)))
		if got := leader.Node().Term(); got != term || !leader.Node().IsLeader() {
			t.Errorf("term %d became %d, leader %s", term, got, leader.Node().Leader())
		}
	})
}

// TestClusterPowerCutOfAll cuts the power of all nodes at once under load. A random part of the unsynced data is
// left. No acknowledged message may be missing.
func TestClusterPowerCutOfAll(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		rng := random(t)
		var d disks
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true, FaultsOf: d.wrap})
		l := mqtttest.StartLoad(t, mqtttest.LoadOptions{Room: "power", Nodes: c.At, Senders: 4, Readers: 3})
		for range scale.Of(3, 10) {
			l.Await(t, 1+rng.IntN(3*some))
			d.countWrites(t, c.Nodes[rng.IntN(3)], "", 1+rng.IntN(20))()
			l.Freeze(true)
			c.PowerCut(rng, func() { l.Freeze(false) }, c.Nodes...)
		}
		l.Await(t, some)
		entries := l.Finish(t)
		c.SameDigest(roomKey("power"), uint64(len(entries)))
		t.Logf("%d acknowledged, %d entries", l.Acks(), len(entries))
	})
}

// TestClusterRollingRestart restarts every node in turn, under load. No message may be lost.
func TestClusterRollingRestart(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 1, testcluster.Options{})
		l := startLoadWaiting(t, c, "rolling", sim.Patience)
		for _, n := range append([]*testcluster.Node{c.Leader()}, c.Followers()...) {
			n.Stop()
			l.Await(t, some)
			n.Begin()
			l.Await(t, some)
			expectPause(t, l, "restart of "+n.Name(), 0, lease) // far below the time for an election
		}
		entries := l.Finish(t)
		if n := l.Twice(); n > 0 {
			t.Errorf("%d messages without cid are there twice, and no node has died", n)
		}
		c.SameDigest(roomKey("rolling"), uint64(len(entries)))
	})
}

// TestClusterReplaceANode replaces a node, and then the leader, by a node with another name and an empty disk, under
// load.
func TestClusterReplaceANode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: []string{"cluster.snapshot_threshold=50", "cluster.trailing_logs=20"}})
		l := startLoad(t, c, "replace")
		for _, gone := range []*testcluster.Node{c.Followers()[0], c.Leader()} {
			l.Await(t, 3*some)
			gone.Stop()
			l.Await(t, some)
			leader := c.LeaderOf(gone)
			if err := leader.Node().Remove(t.Context(), gone.Name()); err != nil {
				t.Fatal(err)
			}
			c.Forget(gone)
			c.Add(false)
			sim.Eventually(t, "three have a vote", func() bool {
				voters := 0
				for _, m := range leader.Node().Members() {
					if m.Voter {
						voters++
					}
				}
				return voters == 3
			})
		}
		entries := l.Finish(t)
		c.SameDigest(roomKey("replace"), uint64(len(entries)))
	})
}

// TestClusterReplicasComeAndGo adds and removes replicas under load, with readers connected to them. Replicas must
// serve all reads and never lead.
func TestClusterReplicasComeAndGo(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		l := startLoadWaiting(t, c, "replicas", sim.Patience)
		for range 2 {
			r := c.Add(true)
			reader := mqtttest.Dial(t, r.At(), mqtttest.Options{User: "near", ClientID: r.Name()})
			reader.Subscribe("$last/5/chat/rooms/replicas/msg/#")
			l.Await(t, some)
			for range 5 + some {
				reader.Next()
			}
			if role := r.Cluster().Role; role != "replica" {
				t.Errorf("it is a %s", role)
			}
			c.Forget(r)
			r.Stop()
			if err := c.Leader().Node().Remove(t.Context(), r.Name()); err != nil {
				t.Fatal(err)
			}
		}
		entries := l.Finish(t)
		if n := l.Twice(); n > 0 {
			t.Errorf("%d messages without cid are there twice, and no node has died", n)
		}
		c.SameDigest(roomKey("replicas"), uint64(len(entries)))
	})
}

// TestClusterLongWayHome resumes a session that missed 2,000 messages, a restart of all nodes, and 500 more messages.
// It resumes at a node that is isolated half-way, and then at a third one. It must get all messages in order.
func TestClusterLongWayHome(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		for _, as := range scale.InTurn(mqtttest.Flavours, 1) {
			room := "home-" + as.String()
			o := mqtttest.Options{Flavour: as, User: "walker", ClientID: as.String(), Keep: true, Manual: true}
			phone := mqtttest.Dial(t, c.Nodes[0].At(), o)
			phone.Subscribe("chat/rooms/" + room + "/msg/#")
			phone.Disconnect()
			say := func(n int) {
				w := mqtttest.Dial(t, c.Nodes[1].At(), mqtttest.Options{Flavour: as, User: "writer", ClientID: as.String()})
				for range n / 100 {
					var ids []uint16
					for range 100 {
						id, err := w.Send(mqtttest.Message("chat/rooms/"+room+"/send", "x", 1))
						if err != nil {
							t.Fatal(err)
						}
						ids = append(ids, id)
					}
					for _, id := range ids {
						if _, err := w.Outcome(id, 1); err != nil {
							t.Fatal(err)
						}
					}
				}
				w.Cut()
			}
			say(2000)
			for _, n := range c.Nodes {
				n.Restart()
			}
			say(500)
			seen := uint64(0)
			for i, upto := range []uint64{1250, 2500} {
				phone = mqtttest.Dial(t, c.Nodes[i+1].At(), o)
				if !phone.Connack.SessionPresent {
					t.Fatalf("%v: no session on node %d", as, i+1)
				}
				for seen < upto {
					pk := phone.Next()
					seq := seqOf(t, pk.Payload)
					if seq > seen+1 {
						t.Fatalf("%v: %d after %d", as, seq, seen)
					}
					seen = max(seen, seq)
					if err := phone.Ack(pk.PacketID); err != nil {
						t.Fatal(err)
					}
				}
				phone.Cut()
			}
		}
	})
}

// TestClusterClockSteps steps the clocks by an hour and by a day, forward and back, on one node and then on all. The
// time of the log must never go back, nothing may expire early, and there must be no election.
func TestClusterClockSteps(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var steps [3]atomic.Int64 // clock offsets of nodes one, two and three
		number := map[string]int{"one": 0, "two": 1, "three": 2}
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Clock: func(node string) time.Time {
			return time.Now().Add(time.Duration(steps[number[node]].Load()))
		}})
		leader := c.Leader()
		term := leader.Node().Term()
		phone := mqtttest.Options{User: "phone", ClientID: "p", Keep: true, Expiry: 600, Flavour: mqtttest.Flavours[1]}
		kept := mqtttest.Dial(t, leader.At(), phone)
		kept.Subscribe("chat/rooms/clock/msg/#")
		kept.Disconnect()
		w := mqtttest.Dial(t, c.Followers()[0].At(), mqtttest.Options{User: "w", ClientID: "w"})
		said := 0
		say := func() {
			for range 5 {
				w.Say("clock", fmt.Sprint(said))
				said++
			}
			sim.Sleep(t, time.Second) // the leader also reads its clock once a second
		}
		began := time.Now()
		say()
		for _, step := range []time.Duration{time.Hour, -time.Hour, 24 * time.Hour, -24 * time.Hour} {
			for _, all := range []bool{false, true} {
				for i := range 3 {
					if all || i == number[leader.Name()] {
						steps[i].Add(int64(step))
					}
				}
				say()
				if !all { // restore the clock before the next step
					steps[number[leader.Name()]].Add(-int64(step))
					say()
				}
			}
		}
		sim.Eventually(t, "the leader has applied what a follower has", func() bool {
			r, err := leader.Store().Room(roomKey("clock"))
			return err == nil && r != nil && r.Head.Seq == uint64(said)
		})
		es, err := leader.Store().View(roomKey("clock")).Page(1, uint64(said), said, 1<<30)
		if err != nil || len(es) != said {
			t.Fatalf("%d entries, %v", len(es), err)
		}
		for i := 1; i < len(es); i++ {
			if es[i].TS < es[i-1].TS {
				t.Errorf("ts goes back from %d to %d", es[i-1].TS, es[i].TS)
			}
		}
		if d := time.Duration(es[len(es)-1].TS-es[0].TS) * time.Millisecond; (d + time.Second - time.Since(began)).Abs() > time.Millisecond {
			t.Errorf("the log's time went %v on in %v", d, time.Since(began)-time.Second)
		}
		if got := leader.Node().Term(); got != term {
			t.Errorf("term %d became %d", term, got)
		}
		if back := mqtttest.Dial(t, c.Nodes[0].At(), phone); !back.Connack.SessionPresent {
			t.Error("the session has expired")
		}
		c.SameDigest(roomKey("clock"), uint64(said))
	})
}

func seqOf(t testing.TB, payload []byte) (seq uint64) {
	t.Helper()
	_, rest, _ := strings.Cut(string(payload), `"seq":`)
	if _, err := fmt.Sscan(strings.ReplaceAll(rest, ",", " "), &seq); err != nil {
		t.Fatalf("%s: %v", payload, err)
	}
	return seq
}

// TestClusterWanderingDevice moves a device from node to node under load, at once or after 200 ms. Its messages on one
// node must be in the log before those on the next. The broker must accept nothing from an earlier connection, and no
// message may be lost.
func TestClusterWanderingDevice(t *testing.T) {
	t.Parallel()
	for _, keep := range []bool{false, true} {
		sim.Run(t, fmt.Sprint("keep ", keep), func(t *testing.T) {
			c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
			l := startLoad(t, c, "load")
			reader := mqtttest.Dial(t, c.Nodes[0].At(), mqtttest.Options{User: "reader", ClientID: "r"})
			reader.Subscribe(chat.MsgFilter("wander"))
			var before *mqtttest.Client
			said := 0
			for i := range scale.Of(30, 100) {
				began := time.Now()
				now := mqtttest.Dial(t, c.Nodes[i%3].At(), mqtttest.Options{
					Flavour: mqtttest.Flavours[i%4], User: "wanderer", ClientID: "phone", Keep: keep,
				})
				if before != nil {
					_, _ = before.TryPublish(mqtttest.Message(chat.SendTopic("wander"), "too late", 1))
					before.Ended()
					sim.ExpectTime(t, "the connection before ends", began, 0, 0)
				}
				for range 3 {
					now.Say("wander", fmt.Sprint(said))
					said++
				}
				if before = now; i%5 == 0 && sim.IsActive() {
					sim.Sleep(t, 200*time.Millisecond)
				}
			}
			for i := range said {
				if pk := reader.Next(); !strings.Contains(string(pk.Payload), fmt.Sprintf(`"text":"%d"`, i)) {
					t.Fatalf("message %d is %s", i, pk.Payload)
				}
			}
			chat.ExpectNothing(t, reader)
			c.SameDigest(roomKey("wander"), uint64(said))
			l.Finish(t)
		})
	}
}
