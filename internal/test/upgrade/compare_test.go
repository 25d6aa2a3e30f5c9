//go:build real

package upgrade_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	raftnode "github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/test/sim"
)

// secret is the cluster secret of the test's nodes.
const secret = "the secret of the cluster in the upgrade tests"

// compare waits for the next comparison of the nodes' data, and requires one checksum of all. The nodes themselves only
// react if a majority agrees, and say nothing if all do. The store is small enough for one comparison to cover it whole.
func (c *cluster) compare(when string) {
	c.t.Helper()
	id, err := link.FromSecret("test", []byte(secret))
	if err != nil {
		c.t.Fatal(err)
	}
	port := link.NewPort(sim.MustListen(c.t, "127.0.0.1:0"), id, slog.New(slog.DiscardHandler))
	defer port.Close()
	var after uint64
	for _, n := range c.nodes {
		after = max(after, n.Status().Applied)
	}
	sums := map[string]uint64{}
	look := time.NewTicker(500 * time.Millisecond) // each look costs a handshake
	defer look.Stop()
	c.await("all nodes have compared their data "+when, func() bool {
		<-look.C
		clear(sums)
		var at uint64
		for _, n := range c.nodes {
			all, err := n.comparisons(port)
			if err != nil {
				c.t.Logf("%s: %v", n.name, err)
			}
			if at == 0 && len(all) > 0 {
				at = all[len(all)-1].ID
			}
			i := slices.IndexFunc(all, func(c raftnode.Comparison) bool { return c.ID == at && c.ID > after && c.Complete })
			if i < 0 {
				return false
			}
			sums[n.name] = all[i].Sum
		}
		return true
	})
	for _, n := range c.nodes {
		if sums[n.name] != sums[c.nodes[0].name] {
			c.t.Fatalf("the data differ %s: %x", when, sums)
		}
	}
}

// comparisons asks the node for its checksums, as a leader does.
func (n *node) comparisons(port *link.Port) ([]raftnode.Comparison, error) {
	conn, err := port.Dial(n.t.Context(), n.clusterAt, "madang-members/1", n.name)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	const hello = `{"ask":"hello"}`
	if _, err := conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(hello))), hello...)); err != nil {
		return nil, err
	}
	var length uint32
	if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	var reply struct{ Comparisons []raftnode.Comparison }
	if err := json.NewDecoder(io.LimitReader(conn, int64(length))).Decode(&reply); err != nil {
		return nil, fmt.Errorf("decode the reply: %w", err)
	}
	return reply.Comparisons, nil
}
