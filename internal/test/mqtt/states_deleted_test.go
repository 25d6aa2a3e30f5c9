package mqtt

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// expectStates checks which keys a client gets within a second. A deleted key is written as "-key".
func expectStates(t *testing.T, who string, c *mqtttest.Client, want string) {
	t.Helper()
	sim.Sleep(t, time.Second)
	keys := map[string]bool{}
	for c.Waiting() > 0 {
		var v stateOf
		pk := c.Next()
		if err := json.Unmarshal(pk.Payload, &v); err != nil || v.Deleted && pk.FixedHeader.Retain {
			t.Fatalf("%s gets %s, retain %v: %v", who, pk.Payload, pk.FixedHeader.Retain, err)
		}
		if v.Deleted {
			v.Key = "-" + v.Key
		}
		keys[v.Key] = true
	}
	if got := strings.Join(slices.Sorted(maps.Keys(keys)), " "); got != want {
		t.Errorf("%s gets %q, want %q", who, got, want)
	}
}

// TestResumedSessionGetsDeletedState deletes keys while sessions are away, and resumes them on another node.
func TestResumedSessionGetsDeletedState(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		nodes := testcluster.StartCluster(t, 2, 0, testcluster.Options{}).Nodes
		owner := mqtttest.Dial(t, nodes[0].At(), mqtttest.Options{User: "ann", ClientID: "owner"})
		owner.Say("r", "hello")
		set := func(payload string, keys ...string) {
			for _, key := range keys {
				owner.Publish(mqtttest.Message("chat/rooms/r/state/"+key, payload, 1))
			}
		}
		set("1", "early", "poll", "quiz", "score")
		set("", "early")
		sim.Settle() // A subscriber that overtakes this deletion gets it as a live change.
		dial := func(node int, device string) *mqtttest.Client {
			return mqtttest.Dial(t, nodes[node].At(), mqtttest.Options{User: "ann", ClientID: device, Keep: device != "clean"})
		}
		const all, poll = "chat/rooms/r/state/#", "chat/rooms/r/state/poll"
		devices := []struct {
			name          string
			filters       []string
			before, after string
		}{
			{"named", []string{all}, "poll quiz score", "-poll -quiz score"},
			{"wildcard", []string{"chat/rooms/+/state/+"}, "poll quiz score", "-poll -quiz score"},
			{"one-key", []string{poll}, "poll", "-poll"},
			{"two-filters", []string{poll, all}, "poll quiz score", "-poll -quiz score"},
			{"again", []string{all}, "poll quiz score", "-poll -quiz score"},
			{"clean", []string{poll, all}, "poll quiz score", "score"},
		}
		for _, d := range devices {
			c := dial(0, d.name)
			c.Subscribe(d.filters...)
			expectStates(t, d.name, c, d.before)
			c.Disconnect()
		}
		tunnel := dial(0, "tunnel")
		tunnel.Subscribe(all)
		expectStates(t, "tunnel", tunnel, "poll quiz score")
		tunnel.Pause() // the broker sends the deletions, but they never arrive

		set("", "poll", "quiz")
		for _, d := range devices {
			c := dial(1, d.name)
			if d.name == "again" || d.name == "clean" {
				c.Subscribe(d.filters...)
			}
			expectStates(t, fmt.Sprint(d.name, ", after its return,"), c, d.after)
		}
		set("", "score") // the room has no value left
		sim.Settle()
		tunnel.Cut()
		expectStates(t, "tunnel, after its return,", dial(1, "tunnel"), "-poll -quiz -score")
	})
}
