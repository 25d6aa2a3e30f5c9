//go:build real

package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// TestCrashKilled checks that no data are lost when the process is killed at random moments under load, and sometimes
// during its start. No acknowledged message may be missing or appear twice, seq has no gaps, and each sender's order is
// kept. Readers with stored sessions miss nothing, and HTTP and MQTT return the same entries.
func TestCrashKilled(t *testing.T) {
	t.Parallel()
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	args := nodeArgs(t.TempDir(), "--dev")
	n := startNode(t, args...)
	crew := mqtttest.NewCrew("r")
	crew.Enter(t, n.at())
	all := mqtttest.Rounds(t)
	var recovery []time.Duration
	for range all {
		crew.Talk(t, n.at(), 1+rng.IntN(1500), n.kill)
		if rng.IntN(3) == 0 {
			startNode(t, args...).kill() // often before it is ready
		}
		n = startNode(t, args...)
		mqtttest.Dial(t, n.at(), mqtttest.Options{User: "probe"}).Cut() // the CONNECT is answered when the node is ready
		recovery = append(recovery, time.Since(n.began))
	}
	acks := crew.Acks()
	total := crew.Finish(t, n.at())
	entries := checkHistory(t, n, "r", crew, total)
	checkReplay(t, n, "r", entries)
	n.stop()
	slices.Sort(recovery)
	t.Logf("%d acknowledgements in %d rounds, %d messages in the end; from start to an answered CONNECT: median %v, longest %v",
		acks, all, total, recovery[len(recovery)/2].Round(time.Millisecond), recovery[len(recovery)-1].Round(time.Millisecond))
}

// checkHistory reads the room over HTTP and compares it with the messages that the crew sent.
func checkHistory(t *testing.T, n *node, room string, crew *mqtttest.Crew, total int) []json.RawMessage {
	t.Helper()
	entries := history(t, n, room)
	if len(entries) != total {
		t.Errorf("%d entries, %d messages", len(entries), total)
	}
	var envelopes [][]byte
	for _, e := range entries {
		envelopes = append(envelopes, e)
	}
	crew.Check(t, envelopes)
	return entries
}

// checkReplay reads the room from its beginning over MQTT. Each entry must equal the entry from HTTP, byte for byte.
func checkReplay(t *testing.T, n *node, room string, want []json.RawMessage) {
	t.Helper()
	for _, f := range mqtttest.Flavours {
		c := mqtttest.Dial(t, n.at(), mqtttest.Options{Flavour: f, User: "late", ClientID: f.String()})
		c.Subscribe(fmt.Sprintf("$since/0/chat/rooms/%s/msg/#", room))
		for i, w := range want {
			pk := c.Next()
			if !bytes.Equal(compact(t, w), pk.Payload) {
				t.Fatalf("%v: entry %d is %s, over HTTP %s", f, i+1, pk.Payload, w)
			}
			if seq := property(pk, "seq"); f.Version == mqtttest.V5 && seq != strconv.Itoa(i+1) {
				t.Fatalf("%v: entry %d has the property seq %q", f, i+1, seq)
			}
		}
		c.Disconnect()
	}
}

// compact removes insignificant whitespace from JSON.
func compact(t *testing.T, text []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := json.Compact(&b, text); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func property(pk packets.Packet, key string) string {
	for _, p := range pk.Properties.User {
		if p.Key == key {
			return p.Val
		}
	}
	return ""
}
