package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// After a failover a client can have entries that its new node has not applied. A gap would empty the client's room.
func TestSyncAtALaggingNodeReportsNoGap(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		leader, follower := c.Leader(), c.Followers()[0]
		ann := chat.Login(t, leader, "ann")
		type synced struct {
			To        uint64
			Gap, Live bool
		}
		expect := func(when string, have int, want synced) {
			t.Helper()
			var got struct{ Rooms [1]synced }
			chat.Post(t, follower, "/sync", ann, fmt.Sprintf(`{"rooms":{"r":%d}}`, have), &got)
			if got.Rooms[0] != want {
				t.Errorf("%s: got %+v; want %+v", when, got.Rooms[0], want)
			}
		}
		chat.MustRequest(t, follower, ann, "POST /rooms/r/messages", `{"data":1}`)
		expect("with a seq that the cluster lacks", 9, synced{To: 1, Gap: true, Live: true})

		c.MoveAway(follower, 100*time.Millisecond)
		chat.MustRequest(t, leader, ann, "POST /rooms/r/messages", `{"data":2}`)
		expect("at a distant node", 2, synced{To: 2, Live: true})

		c.Isolate(follower)
		chat.MustRequest(t, leader, ann, "POST /rooms/r/messages", `{"data":3}`)
		expect("just after a cut", 3, synced{To: 3, Live: true})
		sim.Sleep(t, 5*time.Second)
		expect("without a leader", 3, synced{To: 3, Live: true})
	})
}
