package delivery

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// A client that acknowledges nothing must not hold a page for each room in which it is behind.
func TestOnlyTheFrontHoldsPages(t *testing.T) {
	t.Run("all rooms", func(t *testing.T) { testFront(t, "auditor", "$all/#", frontCursors/allRoomsCost) })
	t.Run("joined rooms", func(t *testing.T) { testFront(t, "olga", "chat/rooms/+/msg/#", frontCursors) })
}

func testFront(t *testing.T, user, filter string, front int) {
	const rooms = 1500                                               // more than the window of the rig
	r := openRig(t, storage.Options{FS: vfs.NewMem(), TailBytes: 1}) // Pages come from the disk.
	all := r.joinRooms(t, rooms)
	sess := &storage.Session{Pos: r.store.Pos(), Filters: []command.Subscription{{Filter: filter, QoS: 1}}}
	for _, k := range all {
		r.sayIn(t, k)
	}
	c, _ := r.connect(t, mqtttest.V311, user, sess)
	behind, pages := 0, 0
	sim.Eventually(t, "the client can take no more", func() (isStuck bool) {
		r.w.call(func() {
			behind, pages = len(c.behind), 0
			for _, cur := range c.behind {
				if cur.fetching || cur.detail().page != nil {
					pages++
				}
			}
			isStuck = c.resuming == nil && behind > 0 && !r.w.canTake(c.behind[0])
		})
		return isStuck
	})
	if behind <= front || pages > front {
		t.Errorf("%d of %d cursors that are behind hold a page", pages, behind)
	}
}
