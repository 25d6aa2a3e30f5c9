//go:build real && linux

package cli

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// Times of a rolling reboot.
const (
	rebootTime      = 15 * time.Second // time that a machine needs to reboot
	rebootTimeShort = 2 * time.Second
	rebootPause     = 3 * time.Second // longest allowed time without an acknowledgement
)

// TestChaosRollingReboot checks that clients can publish while three nodes reboot one after the other, the leader last.
// The next node stops as soon as systemd has got READY from the previous one. make chaos runs the long form.
func TestChaosRollingReboot(t *testing.T) {
	away := rebootTimeShort
	if os.Getenv("MADANG_CHAOS_ROUNDS") != "" {
		away = rebootTime
	}
	c := newCrowd(t)
	var heard [3]*systemd
	var at []mqtttest.Addresses
	for i := range c.nodes {
		heard[i] = newSystemd(t)
		c.nodes[i] = surroundings{env: heard[i].env()}.start(t, c.args[i]...).node()
	}
	for i, n := range c.nodes {
		heard[i].until("READY=1")
		at = append(at, n.at())
		// From now on the node keeps these ports, so that clients can reconnect to them.
		c.args[i] = append(c.args[i], "--set", "listeners.mqtt.bind="+at[i].MQTT, "--set", "listeners.web.bind="+at[i].Web)
	}
	l := mqtttest.StartLoad(t, mqtttest.LoadOptions{
		Room: "reboot", Nodes: func() []mqtttest.Addresses { return at }, Senders: 3, Readers: 1, Every: 20 * time.Millisecond,
	})
	l.Await(t, 50)
	leader := c.leader()
	for _, i := range []int{(leader + 1) % 3, (leader + 2) % 3, leader} {
		l.Pause()
		c.nodes[i].stop()
		stopped := l.Pause()
		<-time.After(away)
		gone := l.Pause()
		began := time.Now()
		c.nodes[i] = surroundings{env: heard[i].env()}.start(t, c.args[i]...).node()
		heard[i].until("READY=1")
		ready := time.Since(began)
		back := l.Pause()
		t.Logf("node %d: ready after %v; without an acknowledgement: %v while it stopped, %v while it was away, %v while it started",
			i, ready.Round(time.Millisecond), stopped.Round(time.Millisecond), gone.Round(time.Millisecond), back.Round(time.Millisecond))
		if p := max(stopped, gone, back); p > rebootPause {
			t.Errorf("nothing was acknowledged for %v, more than %v", p, rebootPause)
		}
	}
	l.Await(t, 50)
	l.Finish(t)
	for _, n := range c.nodes {
		n.stop()
		for line := range strings.Lines(n.err.String()) {
			if strings.Contains(line, "level=ERROR") {
				t.Errorf("a node logged an error: %s", line)
			}
		}
	}
}
