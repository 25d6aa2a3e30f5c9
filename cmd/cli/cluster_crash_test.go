//go:build real

package cli

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// crowd holds the processes of a cluster.
type crowd struct {
	t     testing.TB
	args  [][]string
	nodes []*node // nil = killed
}

// startCrowd starts three nodes, which found a cluster.
func startCrowd(t *testing.T) *crowd {
	t.Helper()
	c := newCrowd(t)
	for i := range c.nodes {
		c.nodes[i] = startNode(t, c.args[i]...)
	}
	return c
}

// newCrowd prepares the arguments of three nodes that found a cluster together.
func newCrowd(t *testing.T) *crowd {
	t.Helper()
	c := &crowd{t: t, nodes: make([]*node, 3)}
	var seeds []string
	for range c.nodes {
		seeds = append(seeds, porttest.Free(t))
	}
	for i := range c.nodes {
		c.args = append(c.args, append(nodeArgs(t.TempDir(), "--dev"), "--set", fmt.Sprint("node.name=n", i),
			"--set", "cluster.bind="+seeds[i], "--set", "cluster.bootstrap_expect=3", "--set", "cluster.join="+strings.Join(seeds, ",")))
	}
	return c
}

// status returns the state of the cluster as n reports it.
func (c *crowd) status(n *node) (s api.ClusterStatus) {
	c.t.Helper()
	n.ask("/cluster", &s)
	return s
}

// ask decodes a JSON answer of the ops listener.
func (n *node) ask(path string, answer any) {
	n.t.Helper()
	if err := json.Unmarshal([]byte(n.text(path)), answer); err != nil {
		n.t.Fatal(err)
	}
}

// text returns an answer of the ops listener.
func (n *node) text(path string) string {
	n.t.Helper()
	_, body := webtest.Get(n.t, strings.TrimSuffix(n.url("for operators"), "/readyz?verbose")+path)
	return body
}

// leader waits until a running node leads and returns its index.
func (c *crowd) leader() (leader int) {
	c.t.Helper()
	sim.Eventually(c.t, "a node leads", func() bool {
		leader = slices.IndexFunc(c.nodes, func(n *node) bool { return n != nil && c.status(n).Role == "leader" })
		return leader >= 0
	})
	return leader
}

// TestCrashNodeOfThreeKilled checks that a cluster survives when nodes are killed under load. The victim is often the
// leader, and all clients are connected to it. They reconnect to another node and continue there. No acknowledged
// message may be missing or appear twice, seq has no gaps, and each sender's order is kept. All nodes end with the same
// data.
func TestCrashNodeOfThreeKilled(t *testing.T) {
	t.Parallel()
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	c := startCrowd(t)
	crew := mqtttest.NewCrew("r")
	crew.Enter(t, c.nodes[0].at())
	rounds := mqtttest.Rounds(t)
	var pauses []time.Duration
	for range rounds {
		victim := rng.IntN(3)
		if rng.IntN(2) == 0 {
			victim = c.leader()
		}
		crew.Talk(t, c.nodes[victim].at(), 1+rng.IntN(1000), func() {
			c.nodes[victim].kill()
			c.nodes[victim] = nil
		})
		next := c.nodes[(victim+1)%3]
		cut := time.Now()
		p := mqtttest.Dial(t, next.at(), mqtttest.Options{User: "probe"})
		p.Say("probe", "does anybody lead?")
		pauses = append(pauses, time.Since(cut))
		p.Cut()
		crew.Talk(t, next.at(), 1+rng.IntN(300), func() {}) // with two of three nodes
		c.nodes[victim] = startNode(t, c.args[victim]...)
	}
	total := crew.Finish(t, c.nodes[rng.IntN(3)].at())
	var digests [3]string
	sim.Eventually(t, "all nodes hold the same", func() bool {
		for i, n := range c.nodes {
			digests[i] = c.digest(n)
		}
		return digests[0] == digests[1] && digests[1] == digests[2]
	})
	checkHistory(t, c.nodes[0], "r", crew, total)
	slices.Sort(pauses)
	t.Logf("%d acknowledgements, %d kills; from a kill to the next acknowledgement on another node: median %v, longest %v",
		crew.Acks(), rounds, pauses[len(pauses)/2].Round(time.Millisecond), pauses[len(pauses)-1].Round(time.Millisecond))
	for _, n := range c.nodes {
		n.stop()
	}
}

func (c *crowd) digest(n *node) string {
	c.t.Helper()
	var d struct{ SHA256 string }
	n.ask("/digest?room=r", &d)
	return d.SHA256
}

// TestCrashWillOfALostNode checks that the wills of a killed node's sessions are published after the node was declared
// lost.
func TestCrashWillOfALostNode(t *testing.T) {
	t.Parallel()
	c := startCrowd(t)
	victim := (c.leader() + 1) % 3
	reader := mqtttest.Dial(t, c.nodes[(victim+1)%3].at(), mqtttest.Options{User: "reader", ClientID: "r"})
	reader.Subscribe("chat/rooms/r/msg/#")
	will := mqtttest.Message("chat/rooms/r/send", "gone", 1)
	for _, f := range mqtttest.Flavours {
		mqtttest.Dial(t, c.nodes[victim].at(), mqtttest.Options{Flavour: f, User: "sender-" + f.String(), ClientID: "phone", Keep: true, Will: &will}).
			Say("r", "here")
		if got := string(reader.Next().Payload); !strings.Contains(got, "here") {
			t.Fatal(got)
		}
	}
	c.nodes[victim].kill()
	c.nodes[victim] = nil
	from := map[string]bool{}
	for range mqtttest.Flavours {
		var e struct {
			From struct{ User string }
			Data struct{ Text string }
		}
		if err := json.Unmarshal(reader.Next().Payload, &e); err != nil || e.Data.Text != "gone" || from[e.From.User] {
			t.Fatalf("%+v, %v", e, err)
		}
		from[e.From.User] = true
	}
	for i, n := range c.nodes {
		if n != nil {
			n.stop()
			c.nodes[i] = nil
		}
	}
}
