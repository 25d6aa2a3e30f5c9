package mqtt

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// linesWith counts the lines of a log that contain all parts.
func linesWith(log *process.Output, parts ...string) (n int) {
lines:
	for line := range strings.Lines(log.String()) {
		for _, part := range parts {
			if !strings.Contains(line, part) {
				continue lines
			}
		}
		n++
	}
	return n
}

// Zigbee2MQTT publishes its list of devices as one retained value.
func TestLargeRetainedValue(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cl := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		followers := cl.Followers()
		list := retained("zigbee2mqtt/bridge/devices", strings.Repeat("x", 2<<20), 1)
		live := dial(t, followers[1], options{}).on("zigbee2mqtt/#", 1)
		dial(t, followers[0], options{User: "gateway"}).send(list)
		live.expect(message(list.TopicName, string(list.Payload), 1))
		dial(t, followers[1], options{}).on("zigbee2mqtt/#", 1).expect(list)

		c := dial(t, followers[0], options{Flavour: v5, User: "gateway"})
		c.refused(message("t", strings.Repeat("x", 2<<20+1), 1), "limits.plain_message")
		c.refused(message("t", strings.Repeat("x", 3<<20), 1), "limits.plain_message")
		c.refused(message("chat/rooms/r/send", strings.Repeat("x", 1<<20), 1), "limits.message")
	})
}

// Home Assistant subscribes to each topic of each entity, Node-RED with one SUBSCRIBE for each filter.
func TestThousandsOfFilters(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t, "limits.messages_per_second=50") // without a quota the rate of SUBSCRIBEs has no limit
		c := dial(t, n, options{Flavour: v5, User: "home"})
		const single, all = 2000, 10_000
		var filters []filter
		for i := range all {
			filters = append(filters, filter{Filter: fmt.Sprintf("zwave/%d/state", i), Qos: 1})
		}
		for _, f := range filters[:single] {
			c.subscribe(f)
		}
		for some := range slices.Chunk(filters[single:], 500) {
			c.subscribe(some...)
		}
		last := message(filters[all-1].Filter, "on", 1)
		c.send(last)
		c.expect(last)
		if ack := c.SubscribeAs(nil, filter{Filter: "more"}); ack.ReasonCodes[0] != 0x97 || !strings.Contains(ack.Properties.ReasonString, "limits.plain_filters") {
			t.Errorf("above the limit: %x %s", ack.ReasonCodes, ack.Properties.ReasonString)
		}
	})
}

func TestLogNamesWhatClientsCannotSee(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var log process.Output
		n := testcluster.Start(t, testcluster.Options{Log: &log, Set: []string{
			"limits.plain_message=1KiB", "limits.sessions_per_user=1", "limits.session_expiry=10s",
			"auth.acl_file=" + aclFile(t, "user boiler\ntopic cellar/#\n"),
		}})
		will := message("attic/will", "gone", 1)
		c := dial(t, n, options{User: "boiler", ClientID: "b1", Keep: true, Will: &will}).on("cellar/set", 1)
		large, forbidden := message("cellar/list", strings.Repeat("x", 1025), 1), message("celar/heat", "61", 1)
		c.send(large, forbidden, forbidden)
		dial(t, n, options{Flavour: v5, User: "boiler", ClientID: "small", Properties: func(p *packets.Properties) { p.MaximumPacketSize = 200 }}).
			on("cellar/plan", 1).send(message("cellar/plan", strings.Repeat("x", 200), 1))
		five := dial(t, n, options{Flavour: v5, User: "boiler", ClientID: "b5"})
		five.send(message("attic/qos0", "", 0))
		five.refused(message("attic/qos1", "", 1), "auth.acl_file")
		c.Disconnect()
		for _, tab := range []string{"tab1", "tab2"} {
			dial(t, n, options{User: "ann", ClientID: tab, Keep: true}).Disconnect()
			sim.Sleep(t, time.Second)
		}
		sim.Sleep(t, 2*time.Minute)
		for _, parts := range [][]string{
			{"WARN", "user=chat/boiler", "device=b1", "cellar/list", "limits.plain_message"},
			{"WARN", "device=b1", "celar/heat", "auth.acl_file"},
			{"WARN", "device=b1", "attic/will"},
			{"WARN", "device=small", "cellar/plan", "Maximum Packet Size is 200"},
			{"WARN", "device=b5", "attic/qos0"},
			{"limits.sessions_per_user", "user=chat/ann", "replaced=tab1"},
			{"limits.session_expiry", "device=b1"},
		} {
			if got := linesWith(&log, parts...); got != 1 {
				t.Errorf("%d lines have %q", got, parts)
			}
		}
		if linesWith(&log, "attic/qos1") > 0 || t.Failed() {
			t.Errorf("the log is\n%s", &log)
		}
	})
}

// A guest whose session is present has all its subscriptions, and gets what it missed in rooms and on plain topics.
func TestGuestSessionKeepsRooms(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cl := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		const room = "chat/rooms/lobby/msg/#"
		ann := dial(t, cl.Nodes[0], options{User: "ann"})
		ann.Say("lobby", "before")
		sim.Sleep(t, time.Second)
		expectText := func(c client, text string) {
			t.Helper()
			if got := c.Next(); !strings.Contains(string(got.Payload), text) {
				t.Fatalf("got %s %s, want %q", got.TopicName, got.Payload, text)
			}
		}
		o := options{ClientID: "display", Keep: true}
		c := dial(t, cl.Nodes[1], o).on(room, 1).on("heat", 1)
		ann.Say("lobby", "seen")
		expectText(c, "seen")
		c.Disconnect()

		ann.Say("lobby", "missed")
		o.Manual = true
		if c = dial(t, cl.Nodes[2], o); !c.Connack.SessionPresent {
			t.Fatal("the session is gone")
		}
		expectText(c, "missed")
		sim.Sleep(t, 15*time.Second) // the node commits positions, but the message is not acknowledged
		cl.Isolate(cl.Nodes[2])
		cl.LeaderOf(cl.Nodes[2])

		o.Manual = false
		c = dial(t, cl.Nodes[1], o)
		expectText(c, "missed")
		ann.send(message("heat", "21", 1))
		c.expect(message("heat", "21", 1))
		c.Unsubscribe(room)
		c.Disconnect()
		ann.Say("lobby", "unsubscribed")
		dial(t, cl.Nodes[1], o).expectNoMore()
	})
}
