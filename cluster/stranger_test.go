package cluster_test

import (
	"encoding/binary"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestANodeThatStopsAsItJoins checks that a node that stopped after it was admitted, before it received any entry,
// continues at its next start.
func TestANodeThatStopsAsItJoins(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 4)
		for i := range configs {
			configs[i].Expect, configs[i].Seeds = 3, configs[i].Seeds[:3]
		}
		nodes := founded(t, configs[:3])
		d := open(t, configs[3])
		sim.Eventually(t, "it is taken in", func() bool { return nodes[0].IsMember("d") })
		wait(t, d.Ready(), "d is ready")
		promise := filepath.Join(d.cfg.Dir, "promise")
		sim.Eventually(t, "its promise is kept", func() bool { return strings.Contains(string(readFile(t, d.cfg, promise)), `"kept":true`) })
		d.close(t)
		for _, name := range []string{filepath.Join(d.cfg.Dir, "wal"), filepath.Join(d.cfg.Dir, "snapshots"), storeDir(d.cfg)} {
			removeAll(t, d.cfg, name) // as if no entry had arrived
		}
		again := configs[3]
		withPort(t, &again)
		nodes[0].put(t, "hello")
		// The promise file says that the node had data, so its disk was emptied. The leader refuses it.
		d = open(t, again)
		if err := wait(t, d.Failed(), "it is refused"); !errors.Is(err, cluster.ErrHadData) || d.isReady() {
			t.Fatalf("it ends with %v; ready: %v", err, d.isReady())
		}
		d.close(t)
		// Without that record, no data had arrived, and the node can continue.
		writeFile(t, again, promise, []byte(`{"taken":true}`))
		withPort(t, &again)
		d = open(t, again)
		wait(t, d.Ready(), "d is ready again")
		sim.Eventually(t, "it has all", func() bool { return len(d.sm.Commands()) == len(nodes[0].sm.Commands()) })
	})
}

// A node without an entry knows no member that it could ask.
func TestNodeNoticesItsRemovalBeforeItsFirstEntry(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		_, cfg := pair(t)
		removed := open(t, afterAdmission(t, cfg))
		removed.EndFreshness()
		if err := wait(t, removed.Failed(), "the node ends"); !errors.Is(err, cluster.ErrRemoved) {
			t.Errorf("the node ends with %v, want %v", err, cluster.ErrRemoved)
		}
	})
}

// TestAStrangerWithACertificateChangesNothing checks that a client with a valid certificate that is not a member cannot
// change the cluster or add a node.
func TestAStrangerWithACertificateChangesNothing(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		configs := several(t, 4)
		for i := range configs {
			configs[i].Expect, configs[i].Seeds, configs[i].Invited = 3, configs[i].Seeds[:3], true
		}
		nodes := founded(t, configs[:3])
		leader := leaderOf(t, nodes)
		at := ""
		for _, m := range leader.Members() {
			if m.ID == leader.NodeID() {
				at = m.Address
			}
		}
		stranger := configs[3].Port
		for _, q := range []string{
			`{"ask":"permit","id":"d"}`, `{"ask":"remove","id":"b"}`, `{"ask":"promote","id":"b"}`, `{"ask":"transfer"}`,
			`{"ask":"add","id":"d","address":"127.0.0.1:1","fresh":true}`, `{"ask":"invite","address":"127.0.0.1:1"}`, `{"ask":"?"}`,
		} {
			c, err := stranger.Dial(t.Context(), at, "madang-members/1", leader.NodeID())
			if err != nil {
				t.Fatal(err)
			}
			if _, err := c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(q))), q...)); err != nil {
				t.Fatal(err)
			}
			answer, err := io.ReadAll(c)
			if err != nil || !strings.Contains(string(answer), `"error":`) {
				t.Errorf("%s: %s, %v", q, answer, err)
			}
			_ = c.Close()
		}
		if m := leader.Members(); len(m) != 3 {
			t.Errorf("members %+v", m)
		}
		leader.put(t, "all is well")
	})
}
