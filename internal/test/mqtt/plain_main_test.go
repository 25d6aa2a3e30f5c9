package mqtt

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

type (
	options = mqtttest.Options
	filter  = mqtttest.Filter
)

var v5 = mqtttest.Flavour{Version: mqtttest.V5}

// start runs a node for one test, beside the other tests.
func start(t *testing.T, set ...string) *testcluster.Node {
	t.Helper()
	return testcluster.Start(t, testcluster.Options{Memory: true, Set: set})
}

// eachFlavour runs f with a new node for each version and transport.
func eachFlavour(t *testing.T, f func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour)) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) { f(t, start(t), as) })
	}
}

func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func aclFile(t *testing.T, text string) string {
	return writeFile(t, filepath.Join(t.TempDir(), "acl"), text)
}

// client is a connection that fails its test when the broker does not answer as expected.
type client struct {
	*mqtttest.Client
	t *testing.T
}

func dial(t *testing.T, n *testcluster.Node, o options) client {
	t.Helper()
	return client{mqtttest.DialSoon(t, n.At(), o), t}
}

func (c client) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// subscribe expects that each filter is granted with its QoS.
func (c client) subscribe(filters ...filter) client {
	c.t.Helper()
	for i, code := range c.SubscribeAs(nil, filters...).ReasonCodes {
		if code != filters[i].Qos {
			c.t.Fatalf("SUBACK has %#x for %+v", code, filters[i])
		}
	}
	return c
}

func (c client) on(name string, qos byte) client {
	c.t.Helper()
	return c.subscribe(filter{Filter: name, Qos: qos})
}

// send sends all messages, and then expects that they are accepted.
func (c client) send(all ...packets.Packet) {
	c.t.Helper()
	ids := make([]uint16, len(all))
	for i, pk := range all {
		var err error
		ids[i], err = c.Send(pk)
		c.must(err)
	}
	for i, pk := range all {
		if pk.FixedHeader.Qos == 0 {
			continue
		}
		ack, err := c.Outcome(ids[i], pk.FixedHeader.Qos)
		if c.must(err); ack.ReasonCode != 0 || len(ack.Properties.User) > 0 {
			c.t.Fatalf("%s is answered with %#x, %+v", pk.TopicName, ack.ReasonCode, ack.Properties)
		}
	}
}

// expect reads the next message, which must have the topic, payload, QoS and RETAIN of want.
func (c client) expect(want packets.Packet) packets.Packet {
	c.t.Helper()
	got := c.Next()
	if g, w := got.FixedHeader, want.FixedHeader; got.TopicName != want.TopicName || string(got.Payload) != string(want.Payload) ||
		g.Qos != w.Qos || g.Retain != w.Retain {
		c.t.Fatalf("got %q %.40q at QoS %d, retain %v; want %q %.40q at QoS %d, retain %v",
			got.TopicName, got.Payload, g.Qos, g.Retain, want.TopicName, want.Payload, w.Qos, w.Retain)
	}
	return got
}

// expectNoMore checks that the next message is one that is published now. The topic begins with $, so that only this
// filter matches it.
func (c client) expectNoMore() {
	c.t.Helper()
	topic := fmt.Sprint("$end/", rand.Uint64())
	c.on(topic, 0).send(message(topic, "", 1))
	c.expect(message(topic, "", 0))
}

func (c client) await(typ byte, id uint16) packets.Packet {
	c.t.Helper()
	pk, err := c.Answer(typ, id)
	c.must(err)
	return pk
}

var message = mqtttest.Message

func retained(topic, payload string, qos byte) packets.Packet {
	pk := message(topic, payload, qos)
	pk.FixedHeader.Retain = true
	return pk
}

// numbered returns n messages whose payloads count from 0.
func numbered(topic string, qos byte, n int) (out []packets.Packet) {
	for i := range n {
		out = append(out, message(topic, strconv.Itoa(i), qos))
	}
	return out
}
