package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

var largeText = strings.Repeat("x", 30_000)

// watchNode connects a client that reads me/node.
func watchNode(t *testing.T, n *testcluster.Node) *mqtttest.Client {
	t.Helper()
	c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "ann"})
	c.Subscribe("chat/me/node")
	return c
}

func expectBehind(t *testing.T, c *mqtttest.Client, value string) {
	t.Helper()
	chat.ExpectNext(t, c, "chat/me/node", `{"behind":`+value+`}`, false)
}

func passesLeaderProbe(t *testing.T, n *testcluster.Node) bool {
	t.Helper()
	code, _ := webtest.Get(t, "http://"+n.Addr("ops")+"/readyz?leader")
	return code == 200
}

func sendLarge(t *testing.T, c *mqtttest.Client) {
	t.Helper()
	_, err := c.Send(mqtttest.Message(chat.SendTopic("r"), largeText, 1))
	if err != nil {
		t.Fatal(err)
	}
}

// A node without progress notifies its client, and sends it to a node that works. It serves again after the repair.
func TestNodeThatIsBehindSendsClientsAway(t *testing.T) {
	t.Parallel()
	refuse, narrow := (*testcluster.Cluster).RefuseDials, (*testcluster.Cluster).LoseLargeWrites
	for name, tc := range map[string]struct {
		fault                func(c *testcluster.Cluster, from, to *testcluster.Node)
		isLeader, isOutbound bool
	}{
		"follower takes no connections":  {fault: refuse},
		"follower gets no large writes":  {fault: narrow},
		"follower sends no large writes": {fault: narrow, isOutbound: true},
		"leader takes no connections":    {fault: refuse, isLeader: true},
		"leader sends no large writes":   {fault: narrow, isLeader: true, isOutbound: true},
	} {
		sim.Run(t, name, func(t *testing.T) {
			sim.Only(t)
			c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
			nodes := append(c.Followers(), c.Leader())
			if tc.isLeader {
				slices.Reverse(nodes)
			}
			victim, others := nodes[0], nodes[1:]
			client := watchNode(t, victim)
			for _, other := range others {
				if tc.isOutbound {
					tc.fault(c, victim, other)
				} else {
					tc.fault(c, other, victim)
				}
			}
			began, latest := time.Now(), 18*time.Second
			if tc.isLeader {
				latest += 4 * time.Second // It first gives up its leadership.
			}
			sendLarge(t, client)
			expectBehind(t, client, "true")
			if passesLeaderProbe(t, victim) {
				t.Error("the node passes its probe")
			}
			sim.Eventually(t, "the node drains", victim.Broker().Draining)
			sim.ExpectTime(t, "the node drains", began, 10*time.Second, latest)
			if reason := client.Ended(); reason != frame.ReasonUseAnother {
				t.Errorf("the connection ends with %#x", reason)
			}
			for _, other := range others {
				if !strings.Contains(client.Reference(), other.At().MQTT) {
					t.Errorf("the reference %q lacks %s", client.Reference(), other.Name())
				}
				watchNode(t, other).Say("r", largeText)
			}
			sim.Eventually(t, "an alert names the node", func() bool {
				return slices.ContainsFunc(victim.Alerts().Alerts, func(a api.Alert) bool {
					return a.Name == "node_lags" && a.Node == victim.Name()
				})
			})
			c.Heal()
			sim.Eventually(t, "the node passes its probe", func() bool { return passesLeaderProbe(t, victim) })
			watchNode(t, victim).Say("r", largeText)
		})
	}
}

// All links are cut, so each node may be the last. They keep their clients, also while they recover.
func TestLastNodeKeepsAndNotifiesClients(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		var clients []*mqtttest.Client
		for _, n := range c.Nodes {
			clients = append(clients, watchNode(t, n))
		}
		late := mqtttest.Dial(t, c.Nodes[0].At(), mqtttest.Options{})
		c.Isolate(c.Nodes[0])
		c.Isolate(c.Nodes[1])
		sim.Sleep(t, 30*time.Second)
		late.Subscribe("chat/me/#")
		expectBehind(t, late, "true")
		c.Heal()
		sim.Sleep(t, 15*time.Second)
		for _, client := range clients {
			expectBehind(t, client, "true")
			expectBehind(t, client, "false")
			client.Say("r", "still here")
		}
	})
}

func TestDrainForAFaultEndsWithoutABetterNode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		victim := c.Followers()[0]
		c.RefuseDials(c.Leader(), victim)
		sim.Eventually(t, "the node drains", victim.Broker().Draining)
		c.Isolate(victim)
		sim.Eventually(t, "the node accepts readers", func() bool { return !victim.Broker().Draining() })
	})
}

func TestAdminsDrainOutlastsAFault(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		victim := c.Followers()[0]
		c.RefuseDials(c.Leader(), victim)
		sim.Eventually(t, "the node drains", victim.Broker().Draining)
		if err := victim.Drain(t.Context(), victim.Name(), true); err != nil {
			t.Fatal(err)
		}
		c.Heal()
		sim.Sleep(t, 10*time.Second)
		if !victim.Broker().Draining() {
			t.Error("the end of the fault has ended the admin's drain")
		}
	})
}

func TestElectionAndSilenceAlarmNoClient(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		c := testcluster.StartCluster(t, 3, 1, testcluster.Options{})
		var clients []*mqtttest.Client
		for _, n := range c.Followers() {
			clients = append(clients, watchNode(t, n))
		}
		c.Kill(c.Leader())
		sendLarge(t, clients[0])
		sim.Sleep(t, 35*time.Second)
		for _, client := range clients {
			chat.ExpectNothing(t, client)
		}
	})
}
