//go:build real

package load

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// TestCrashPowerCut cuts the power at random moments under load. A random part of the data that was not synced is
// lost. No acknowledged message may be missing or stored twice. Seqs have no holes, the messages of each sender are in
// order, and stored sessions miss nothing.
func TestCrashPowerCut(t *testing.T) {
	t.Parallel()
	n := testcluster.Start(t, testcluster.Options{Memory: true})
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	rng := rand.New(rand.NewPCG(seed, 0))
	crew := mqtttest.NewCrew("r")
	crew.Enter(t, n.At())
	all := mqtttest.Rounds(t)
	for range all {
		crew.Talk(t, n.At(), 1+rng.IntN(2000), func() { n.PowerCut(rng) })
	}
	acks := crew.Acks()
	total := crew.Finish(t, n.At())
	entries, err := n.Store().View(storage.RoomKey{NS: "chat", Room: "r"}).Page(1, 1<<60, 1<<30, 1<<40)
	if err != nil {
		t.Fatal(err)
	}
	var envelopes [][]byte
	for _, e := range entries {
		envelopes = append(envelopes, e.JSON)
	}
	crew.Check(t, envelopes)
	t.Logf("%d acknowledgements in %d rounds, %d messages in the end", acks, all, total)
	if len(entries) != total {
		t.Errorf("%d entries, %d messages", len(entries), total)
	}
}
