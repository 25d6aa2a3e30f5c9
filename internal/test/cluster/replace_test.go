package cluster

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// lostTime is longer than the silence after which the leader declares a node lost.
const lostTime = 12 * time.Second

// remove sends POST /cluster/remove to a node, as an admin.
func remove(t *testing.T, through, n *testcluster.Node) chat.Reply {
	t.Helper()
	return chat.Request(t, through, chat.Login(t, through, "admin"), "POST /cluster/remove", fmt.Sprintf(`{"node":%q}`, n.Name()))
}

func awaitVotes(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	sim.Eventually(t, "all nodes have a vote", func() bool {
		members := c.Leader().Node().Members()
		return len(members) == len(c.Nodes) && !slices.ContainsFunc(members, func(m cluster.Member) bool { return !m.Voter })
	})
}

// TestReplacedNodeKeepsItsClients repairs nodes as the manual says: kill, remove, empty the disk, start under the same
// name. Every second victim is the leader. Only the victim's clients move, and they say DISCONNECT first.
func TestReplacedNodeKeepsItsClients(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		chat.OpenRoom(t, c.Nodes, "wills")
		load := mqtttest.StartLoad(t, mqtttest.LoadOptions{Room: "load", Nodes: c.At, Senders: 3, Readers: 3, Every: 250 * time.Millisecond})
		clients := map[*testcluster.Node][]*mqtttest.Client{}
		connect := func(n *testcluster.Node) {
			clients[n] = nil
			for i, as := range mqtttest.Flavours {
				will := mqtttest.Message(chat.SendTopic("wills"), "gone", 1)
				if i >= 2 {
					will = mqtttest.Message("wills/"+n.Name(), "gone", 1)
				}
				client := mqtttest.Dial(t, n.At(), mqtttest.Options{
					Flavour: as, User: "user-" + n.Name(), ClientID: fmt.Sprint(n.Name(), i), Keep: i != 3, Will: &will,
				})
				client.Subscribe(chat.MsgFilter("wills"), "wills/#")
				clients[n] = append(clients[n], client)
			}
		}
		check := func(when string) {
			for n, all := range clients {
				for i, client := range all {
					if client.Waiting() > 0 {
						t.Fatalf("%s: a will was published to %s", when, client.Next().TopicName)
					}
					if err := client.Ping(); err != nil {
						t.Fatalf("%s: client %d of node %s: %v", when, i, n.Name(), err)
					}
				}
			}
		}
		for _, n := range c.Nodes {
			connect(n)
		}
		for round := range scale.Of(2, 20) {
			victim := c.Leader()
			if round%2 == 0 {
				victim = c.Followers()[round/2%2]
			}
			for _, client := range clients[victim] {
				client.Disconnect()
			}
			delete(clients, victim)
			sim.Settle()
			c.Kill(victim)
			sim.Sleep(t, lostTime)
			if got := remove(t, c.LeaderOf(victim), victim); got.Status != http.StatusOK {
				t.Fatalf("round %d: %v", round, got)
			}
			victim.Wipe()
			if round%4 < 2 { // otherwise the new node still gets the last heartbeats for the old one
				sim.Sleep(t, 2*time.Second)
			}
			victim.Begin()
			connect(victim)
			awaitVotes(t, c)
			check(fmt.Sprint("after replacement ", round))
			sim.Sleep(t, 15*time.Second)
			check(fmt.Sprint("15 s after replacement ", round))
			load.Await(t, 3)
		}
		c.SameDigest(chat.RoomKey("load"), uint64(len(load.Finish(t))))

		// The wills were in force all the time.
		own := clients[c.Nodes[0]]
		for _, i := range []int{0, 2} {
			own[i].Cut()
			if pk := own[1].Next(); !strings.Contains(string(pk.Payload), "gone") {
				t.Errorf("instead of will %d: %s", i, pk.Payload)
			}
		}
	})
}

// TestAdminLearnsTheOutcomeOfAChange checks the code and text of each kind of answer.
func TestAdminLearnsTheOutcomeOfAChange(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		leader, asked, dead := c.Leader(), c.Followers()[0], c.Followers()[1]
		token := chat.Login(t, asked, "admin")
		expect := func(call, node, code, text string) {
			t.Helper()
			got := chat.Request(t, asked, token, "POST /cluster/"+call, fmt.Sprintf(`{"node":%q}`, node))
			gotCode, detail := got.Code()
			if gotCode != code || !strings.Contains(detail, text) || strings.Contains(got.Body, "exists already") ||
				(strings.Count(detail, "was not changed") == 1) != (code == "conflict") {
				t.Errorf("%s %s: %v", call, node, got)
			}
		}
		c.Kill(dead)
		expect("remove", asked.Name(), "conflict", "silent nodes first: "+dead.Name())
		expect("promote", "nobody", "not_found", "nobody")
		sim.Sleep(t, 5*time.Second)
		expect("transfer", dead.Name(), "conflict", "does not answer")
		expect("drain", dead.Name(), "outcome_unknown", "does not answer")
		chat.OpenRoom(t, []*testcluster.Node{asked}, "the-cluster-still-commits")
		dead.Begin()
		c.Meet()
		sim.Sleep(t, time.Second)

		c.Isolate(dead)
		expect("transfer", dead.Name(), "outcome_unknown", "may have been made")
		c.Isolate(leader)
		expect("remove", dead.Name(), "no_quorum", "leader")
	})
}

// TestEmptyNodeWithAClockBehind replaces a node whose clock is behind its last start. The store would ignore all its
// commands, so it ends once, and its next start works.
func TestEmptyNodeWithAClockBehind(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var late atomic.Value
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Clock: func(node string) time.Time {
			if late.Load() == node {
				return time.Now().Add(-time.Hour)
			}
			return time.Now()
		}})
		n := c.Followers()[0]
		c.Kill(n)
		if got := remove(t, c.Leader(), n); got.Status != http.StatusOK {
			t.Fatal(got)
		}
		late.Store(n.Name())
		n.Wipe()
		if err := n.TryBegin(); err == nil || !strings.Contains(err.Error(), "start the node again") {
			t.Fatalf("the first start: %v", err)
		}
		c.Kill(n)
		n.Begin()
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "a", ClientID: "a"}).Say("room", "hello")
	})
}
