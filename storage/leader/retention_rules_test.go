package leader_test

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

var admin = command.Actor{User: "root", Admin: true}

func TestStricterRetentionStartsAfterItsWait(t *testing.T) {
	t.Parallel()
	wait := storage.RetentionWait.Milliseconds()
	for name, c := range map[string]struct {
		passed int64
		isHeld bool
		kept   uint64
	}{
		"just before":              {wait - 1, false, 3},
		"at its end":               {wait, false, 2},
		"after a jump of the time": {wait, true, 3},
	} {
		sim.Run(t, name, func(t *testing.T) {
			n := newNode(t)
			n.apply(&command.RaiseLevel{Level: 8})
			for range 3 {
				n.publish("general")
			}
			n.apply(&command.SetRetention{NS: "chat", By: admin, Rule: &command.Retention{Count: 2}})
			n.passed, n.jumps = c.passed, c.isHeld
			n.duties()
			sim.Sleep(t, 90*time.Second) // one pass
			if r, err := n.s.Room(storage.RoomKey{NS: "chat", Room: "general"}); err != nil || r.Head.Kept() != c.kept {
				t.Errorf("want %d entries, got %+v: %v", c.kept, r, err)
			}
		})
	}
}

func TestTrimOfAnEarlierRuleRemovesNothing(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.apply(&command.RaiseLevel{Level: 8})
	for range 3 {
		n.publish("general")
	}
	trim := &command.Trim{Room: storage.RoomKey{NS: "chat", Room: "general"}, Upto: 2, ByRule: true}
	for _, c := range []struct {
		rule     command.Retention
		isAtOnce bool
		want     command.Outcome
	}{
		{command.Retention{Count: 2}, true, command.Conflict},
		{command.Retention{Count: 1}, false, command.Conflict},
		{command.Retention{Count: 1}, true, command.Done},
	} {
		n.apply(&command.SetRetention{NS: "chat", By: admin, Rule: &c.rule, AtOnce: c.isAtOnce})
		if got := n.apply(trim).Outcome; got != c.want {
			t.Errorf("%+v: the trim is %v", c, got)
		}
	}
}
