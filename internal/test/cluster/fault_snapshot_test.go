package cluster

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// lagging makes nodes keep so little of their log that a node needs a snapshot after a short absence.
var lagging = []string{"cluster.snapshot_threshold=20", "cluster.trailing_logs=5"}

// TestClusterSnapshotUnderLoad sends the store as a snapshot to a node that was offline for longer than the log
// covers, under load. During the transfer, the receiver or the sender loses its power. Both must start again, and the
// snapshot must arrive.
func TestClusterSnapshotUnderLoad(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		rng := random(t)
		var d disks
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true, FaultsOf: d.wrap, Set: lagging, ShortLog: true})
		l := startLoad(t, c, "lag")
		rounds, installed := scale.Of(2, 6), 0
		for round := range rounds {
			leader, away := c.Leader(), c.Followers()[0]
			// After a transfer the leader keeps its log until all nodes have caught up, and longer if one is absent.
			last := leader.Node().Stats().LogLast
			sim.Eventually(t, "the leader shortens its log", func() bool { return leader.Node().Stats().LogFirst > last })
			received := away.Node().Stats().SnapshotsReceived
			c.Isolate(away)
			sim.Eventually(t, "the log has lost what the node needs", func() bool {
				return leader.Node().Stats().LogFirst > away.Node().Stats().LogLast+1
			})
			victim := []*testcluster.Node{away, leader}[round%2]
			awaitTransfer := d.countWrites(t, away, "/snapshots/", 1+rng.IntN(20))
			c.Heal()
			awaitTransfer()
			if away.Node().Stats().SnapshotsReceived > received {
				installed++
			}
			l.Freeze(true)
			c.PowerCut(rng, func() { l.Freeze(false) }, victim)
			l.Await(t, some)
		}
		entries := l.Finish(t)
		c.SameDigest(roomKey("lag"), uint64(len(entries)))
		t.Logf("%d acknowledged; the snapshot had arrived before the cut in %d of %d rounds", l.Acks(), installed, rounds)
	})
}

// TestClusterSnapshotOverAConflictingTail isolates a leader with entries that no other node has. When it returns, the
// log of the other nodes starts after them. It must install one snapshot over its conflicting entries (raft issue
// 697) and then follow.
func TestClusterSnapshotOverAConflictingTail(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: lagging, ShortLog: true})
		for round := range scale.Of(1, 3) {
			room := fmt.Sprint("tail-", round)
			old := c.Leader()
			inside := mqtttest.Dial(t, old.At(), mqtttest.Options{User: "inside", ClientID: fmt.Sprint(round)})
			inside.Say(room, "before")
			c.Isolate(old)
			var ids []uint16
			for i := range 50 { // these reach its log, but no other node
				id, err := inside.Send(mqtttest.Message("chat/rooms/"+room+"/send", fmt.Sprint("inside ", i), 1))
				if err != nil {
					t.Fatal(err)
				}
				ids = append(ids, id)
			}
			next := c.LeaderOf(old)
			outside := mqtttest.Dial(t, next.At(), mqtttest.Options{User: "outside", ClientID: fmt.Sprint(round)})
			for i := range 200 {
				outside.Say(room, fmt.Sprint(i))
			}
			sim.Eventually(t, "the log has lost what the old leader needs", func() bool {
				return next.Node().Stats().LogFirst > old.Node().Stats().LogLast+1
			})
			c.Heal()
			for _, id := range ids {
				if _, err := inside.Outcome(id, 1); err != nil {
					t.Fatal(err)
				}
			}
			c.SameDigest(roomKey(room), 1+50+200)
			if got := old.Node().Stats().SnapshotsReceived; got == 0 || got > uint64(3*(round+1)) {
				t.Errorf("it received %d snapshots", got)
			}
		}
	})
}
