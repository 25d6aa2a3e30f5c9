package mqtt

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const valueRoom = "values"

// valueWriter is a device that writes rising numbers to the retained value or the state key named like its client id.
type valueWriter struct {
	o    options
	kind string // retained, state or call
	qos  byte   // of messages that get no answer

	c            *mqtttest.Client
	acknowledged int
}

func (w *valueWriter) packet(value int, qos byte) packets.Packet {
	switch w.kind {
	case "state":
		return message("chat/rooms/"+valueRoom+"/state/"+w.o.ClientID, strconv.Itoa(value), qos)
	case "call":
		return message("chat/me/rpc/state.set", fmt.Sprintf(`{"params":{"room":%q,"key":%q,"data":%d}}`, valueRoom, w.o.ClientID, value), qos)
	}
	return retained(w.o.ClientID, strconv.Itoa(value), qos)
}

// write connects to a node until it has acknowledged the next values.
func (w *valueWriter) write(t *testing.T, n *testcluster.Node, values int) {
	t.Helper()
	want := w.acknowledged + values
	sim.Eventually(t, w.o.ClientID+" has its acknowledgements", func() bool {
		var err error
		if w.c, err = mqtttest.TryDial(t, n.At(), w.o); err != nil {
			return false
		}
		if w.kind == "call" {
			w.c.Subscribe("chat/me/reply")
		}
		for ; w.acknowledged < want; w.acknowledged++ {
			ack, err := w.c.TryPublish(w.packet(w.acknowledged+1, max(w.qos, 1)))
			if err != nil || ack.ReasonCode != 0 {
				return false
			}
			if w.kind == "call" {
				var answer chat.Answer
				if pk, err := w.c.TryNext(); err != nil || json.Unmarshal(pk.Payload, &answer) != nil || !answer.OK {
					return false
				}
			}
		}
		return true
	})
}

// stored returns the writer's value on a node.
func (w *valueWriter) stored(t *testing.T, n *testcluster.Node) string {
	t.Helper()
	if w.kind == "retained" {
		page, _, err := n.Store().Retained(w.o.ClientID, "")
		if err != nil || len(page) != 1 {
			t.Fatalf("%s has %d retained values: %v", w.o.ClientID, len(page), err)
		}
		return string(page[0].Payload)
	}
	var state struct{ Data json.RawMessage }
	v, err := n.Store().State(chat.RoomKey(valueRoom), w.o.ClientID)
	if err != nil || v == nil || json.Unmarshal(v.JSON, &state) != nil {
		t.Fatalf("%s has the state %v: %v", w.o.ClientID, v, err)
	}
	return strings.Trim(string(state.Data), `"`)
}

// In each round devices leave a message unanswered on a node, and write newer values on another. The first node is
// paused, is killed or stays healthy. A pause cuts its links, so that its commands wait.
func TestLastAcknowledgedValueStands(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		seed := rand.Uint64()
		t.Logf("seed %d", seed)
		rng := rand.New(rand.NewPCG(seed, 1))
		cl := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true})
		chat.OpenRoom(t, cl.Nodes, valueRoom).Disconnect()
		writers := []*valueWriter{
			{kind: "retained", qos: 1, o: options{ClientID: "guest"}},
			{kind: "retained", qos: 1, o: options{ClientID: "stored-guest", Keep: true}},
			{kind: "retained", qos: 0, o: options{ClientID: "clean", User: "ann", Flavour: v5}},
			{kind: "retained", qos: 2, o: options{ClientID: "clean-2", User: "ann"}},
			{kind: "retained", qos: 1, o: options{ClientID: "stored", User: "ann", Flavour: v5, Keep: true}},
			{kind: "state", qos: 1, o: options{ClientID: "state", User: "owner", Flavour: v5}},
			{kind: "state", qos: 1, o: options{ClientID: "stored-state", User: "owner", Flavour: v5, Keep: true}},
			{kind: "call", qos: 1, o: options{ClientID: "call", User: "owner", Flavour: v5}},
		}
		for round := range scale.Of(4, 30) {
			fault := []string{"pause", "kill", "pause", "take-over"}[round%4]
			first := cl.Nodes[rng.IntN(3)]
			others := slices.DeleteFunc(slices.Clone(cl.Nodes), func(n *testcluster.Node) bool { return n == first })
			for _, w := range writers {
				w.write(t, first, 1)
			}
			if fault == "pause" {
				cl.Isolate(first)
			}
			for _, w := range writers {
				_, _ = w.c.Send(w.packet(w.acknowledged+1, w.qos)) // the connection may have ended
			}
			move := func() {
				for _, w := range writers {
					if rng.IntN(2) == 0 {
						w.c.Cut()
					}
					for range 1 + rng.IntN(2) {
						w.write(t, others[rng.IntN(2)], 2) // the repeat, and a new value
					}
				}
			}
			if fault == "kill" {
				cl.PowerCut(rng, move, first)
			} else {
				move()
				sim.Sleep(t, time.Duration(rng.IntN(12_000))*time.Millisecond) // after 10 s the node counts as lost
				cl.Heal()
				cl.Meet()
			}
			dial(t, first, options{}).send(message("last", "", 1)) // follows all commands that waited on the node
			sim.Settle()
			for _, w := range writers {
				for _, n := range cl.Nodes {
					if got := w.stored(t, n); got != strconv.Itoa(w.acknowledged) {
						t.Errorf("round %d, %s: %s has %s on node %s, but %d was acknowledged", round, fault, w.o.ClientID, got, n.Name(), w.acknowledged)
						break
					}
				}
			}
		}
	})
}
