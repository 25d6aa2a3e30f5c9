//go:build trace

package load

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/trace"
)

const (
	messages = 100
	interval = 50 * time.Millisecond
)

// node is a process that records its steps.
type node struct {
	*process.Node
	times *trace.Times
}

// point is a step of one node.
type point struct {
	role string
	node node
	step trace.Step
}

// points returns the steps from first to last.
func (n node) points(role string, first, last trace.Step) (all []point) {
	for s := first; s <= last; s++ {
		all = append(all, point{role, n, s})
	}
	return all
}

func TestTrace(t *testing.T) {
	binary := process.Build(t, "-tags", "trace")
	t.Run("one node", func(t *testing.T) {
		n := start(t, binary)
		n.AwaitReady()
		follow(t, n, n, n.points("node", trace.Decode, trace.Send))
	})
	t.Run("three nodes", func(t *testing.T) {
		addresses := []string{porttest.Free(t), porttest.Free(t), porttest.Free(t)}
		var nodes []node
		for i, address := range addresses {
			nodes = append(nodes, start(t, binary, fmt.Sprint("--set=node.name=n", i), "--set=cluster.bind="+address,
				"--set=cluster.bootstrap_expect=3", "--set=cluster.join="+strings.Join(addresses, ",")))
		}
		for _, n := range nodes {
			n.AwaitReady()
		}
		var at int
		sim.Eventually(t, "a leader", func() bool {
			at = slices.IndexFunc(nodes, func(n node) bool { return process.Ops(n.Ops).Status().Role == "leader" })
			return at >= 0
		})
		leader, follower := nodes[at], nodes[(at+1)%len(nodes)]
		follow(t, leader, follower,
			append(leader.points("leader", trace.Decode, trace.Commit), follower.points("follower", trace.Append, trace.Send)...))
	})
}

func start(t *testing.T, binary string, args ...string) node {
	t.Helper()
	file := filepath.Join(t.TempDir(), "times")
	times, err := trace.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(trace.FileVariable, file)
	return node{process.Launch(t, binary, t.TempDir(), args...), times}
}

// follow publishes at one node and reads at another. It prints how long after the publish each point is passed.
func follow(t *testing.T, from, to node, points []point) {
	t.Helper()
	publisher := mqtttest.Dial(t, from.Addresses, mqtttest.Options{User: "ana", Password: "x"})
	reader := mqtttest.Dial(t, to.Addresses, mqtttest.Options{User: "bo", Password: "x"})
	reader.Subscribe("chat/rooms/trace/msg/text")
	message := mqtttest.Message("chat/rooms/trace/send", strings.Repeat("x", 128), 1)
	passed := make([][]int64, len(points))
	var received []int64
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for range messages {
		<-tick.C
		from.times.Reset()
		to.times.Reset()
		published := clock.Now().UnixNano()
		if _, err := publisher.Send(message); err != nil {
			t.Fatal(err)
		}
		reader.Next()
		received = append(received, clock.Now().UnixNano()-published)
		for i, p := range points {
			if at := p.node.times[p.step].Load(); at != 0 {
				passed[i] = append(passed[i], at-published)
			}
		}
	}
	fmt.Fprintln(t.Output(), "µs after the publish    p50    p90")
	for i, p := range points {
		report(t, p.role+" "+p.step.String(), passed[i])
	}
	report(t, "reader", received)
}

func report(t *testing.T, name string, nanos []int64) {
	t.Helper()
	if len(nanos) < messages/2 {
		t.Fatalf("only %d of %d messages passed %q", len(nanos), messages, name)
	}
	slices.Sort(nanos)
	fmt.Fprintf(t.Output(), "%-20s %6d %6d\n", name, nanos[len(nanos)/2]/1000, nanos[len(nanos)*9/10]/1000)
}
