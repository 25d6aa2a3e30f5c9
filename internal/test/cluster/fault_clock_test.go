package cluster

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const aYear = 365 * 24 * time.Hour

// wallClocks has the offset of each node's clock. The name "" stands for all other nodes.
type wallClocks struct{ sync.Map }

func (w *wallClocks) options() testcluster.Options {
	w.Store("", time.Duration(0))
	return testcluster.Options{Memory: true, Set: []string{"rooms.retention.age=2160h"}, Clock: w.now}
}

func (w *wallClocks) now(node string) time.Time {
	offset, ok := w.Load(node)
	if !ok {
		offset, _ = w.Load("")
	}
	return time.Now().Add(offset.(time.Duration))
}

// expectTimeAhead sends a message with a ttl of a month, and checks its ts.
func expectTimeAhead(t *testing.T, n *testcluster.Node, room string, want time.Duration) {
	t.Helper()
	message := map[string]any{"data": map[string]any{"text": "for a month"}, "ttl": 30 * 86400}
	sent := webtest.Login(t, n.At().Web, "ann", "x").Must(t, "POST /rooms/"+room+"/messages", message)
	if got := time.Until(time.UnixMilli(int64(sent["ts"].(float64)))); (got - want).Abs() > 30*time.Second {
		t.Fatalf("room %s: ts is %v ahead, want %v", room, got, want)
	}
}

func expectFirstMessage(t *testing.T, n *testcluster.Node) {
	t.Helper()
	_, page := webtest.Login(t, n.At().Web, "ann", "x").Send(t, "GET /rooms/first/messages", "")
	if !strings.Contains(string(page), "for a month") {
		t.Errorf("the message is gone: %s", page)
	}
}

func expectClockAlert(t *testing.T, n *testcluster.Node, words string, want bool) {
	t.Helper()
	sim.Sleep(t, 6*time.Second)
	if alerts := fmt.Sprint(n.Alerts()); strings.Contains(alerts, words) != want {
		t.Errorf("an alert with %q: want %v, got %s", words, want, alerts)
	}
}

// startAYearAhead stores a message, and restarts the node with a clock that is a year ahead.
func startAYearAhead(t *testing.T) (*testcluster.Node, *wallClocks) {
	t.Helper()
	clocks := &wallClocks{}
	n := testcluster.Start(t, clocks.options())
	expectTimeAhead(t, n, "first", 0)
	clocks.Store("", aYear)
	n.Restart()
	expectTimeAhead(t, n, "ahead", aYear)
	return n, clocks
}

func TestWrongClockIsCorrectedAtTheNextStart(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n, clocks := startAYearAhead(t)
		n.Stop()
		clocks.Store("", time.Duration(0))
		n.Begin()
		expectFirstMessage(t, n)
		expectTimeAhead(t, n, "first", 0)
		expectTimeAhead(t, n, "ahead", aYear)
		expectClockAlert(t, n, "clock_suspect", false)
		sim.Sleep(t, time.Hour)
		if n.Node().DestructionHeld() {
			t.Error("retention does not continue")
		}
	})
}

func TestGraceAfterAClockJumpSurvivesARestart(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n, _ := startAYearAhead(t)
		n.Restart()
		sim.Sleep(t, 56*time.Minute)
		for _, isKept := range []bool{true, false} {
			sim.Sleep(t, 3*time.Minute)
			expectClockAlert(t, n, "has jumped", isKept)
			r, err := n.Store().Room(roomKey("first"))
			if err != nil {
				t.Fatal(err)
			}
			if (r.Head.Kept() > 0) != isKept {
				t.Fatalf("the room has %d entries; want any: %v", r.Head.Kept(), isKept)
			}
		}
	})
}

func TestClockThatFallsBehindIsNotFollowed(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var clocks wallClocks
		n := testcluster.Start(t, clocks.options())
		clocks.Store("", -aYear)
		n.Restart()
		expectClockAlert(t, n, "behind the cluster's time", true)
		expectTimeAhead(t, n, "first", 0)
	})
}

func TestJumpAndCorrectionNeedMostClocks(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var clocks wallClocks
		c := testcluster.StartCluster(t, 3, 0, clocks.options())
		expectTimeAhead(t, c.Leader(), "first", 0)
		restartAll := func() { c.PowerCut(rand.New(rand.NewPCG(1, 1)), func() {}, c.Nodes...) }
		for i, n := range c.Nodes {
			clocks.Store(n.Name(), time.Duration(i+1)*aYear)
		}
		restartAll()
		expectClockAlert(t, c.Leader(), "ahead of the cluster's time", true)
		expectTimeAhead(t, c.Leader(), "first", 0)

		for _, n := range c.Nodes {
			clocks.Store(n.Name(), aYear)
		}
		restartAll()
		expectTimeAhead(t, c.Leader(), "ahead", aYear)
		c.Leader().Restart()
		sim.Sleep(t, 70*time.Second)
		expectClockAlert(t, c.Leader(), "has jumped", true)

		clocks.Store(c.Leader().Name(), time.Duration(0))
		sim.Sleep(t, 10*time.Second)
		expectTimeAhead(t, c.Leader(), "still-ahead", aYear)
		clocks.Store(c.Followers()[0].Name(), time.Duration(0))
		sim.Sleep(t, 10*time.Second)
		for _, n := range c.Nodes {
			expectFirstMessage(t, n)
			expectTimeAhead(t, n, "new", 0)
		}
		c.SameDigest(roomKey("new"), 3)
	})
}
