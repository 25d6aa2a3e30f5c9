package leader_test

import (
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func TestReportsEndAfter90Days(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := newNode(t)
		n.apply(&command.RaiseLevel{Level: 3})
		for _, room := range []string{"older", "old", "young"} {
			n.passed++
			n.publish(room)
			n.apply(&command.Report{Room: storage.RoomKey{NS: "chat", Room: room}, By: command.Actor{User: "rita"}, Seq: 1, Reason: "spam"})
		}
		n.passed += (90 * 24 * time.Hour).Milliseconds()
		n.duties()
		sim.Sleep(t, 90*time.Second) // one pass
		var left []string
		err := n.s.Reports(storage.RoomKey{NS: "chat"}, false, storage.ReportReader{}, nil, func(r *storage.ListedReport) bool {
			left = append(left, r.Room.Room)
			return true
		})
		if err != nil || !slices.Equal(left, []string{"young"}) {
			t.Errorf("reports are left in %v: %v", left, err)
		}
	})
}
