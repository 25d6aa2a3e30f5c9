package leader_test

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/leader"
	"github.com/madang-chat/madang/storage/since"
)

// node is a cluster of one node without raft: it applies each command at once.
type node struct {
	t      testing.TB
	s      *storage.Store
	mu     sync.Mutex
	index  uint64
	stuck  bool // accept follow-ups, but leave the outbox unchanged
	refuse func(command.Command) bool
	kinds  map[string]int
	times  atomic.Int64 // calls of LogTime
	silent atomic.Int64 // calls of Silent
	passed int64        // ms that are added to the log time; set it before the duties run

	jumps     bool // log time jumps in the reading that follows jumpAfter others
	jumpAfter int64
}

func newNode(t testing.TB) *node {
	t.Helper()
	fs := vfs.NewMem()
	s, err := storage.Open(storage.Options{Dir: "db", FS: fs, CacheSize: 1 << 20, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	n := &node{t: t, s: s, kinds: map[string]int{}}
	n.apply(&command.NodeUp{Node: "a", Boot: 1})
	return n
}

func (n *node) apply(c command.Command) command.Result {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.index++
	out, err := n.s.Apply([]logentry.Entry{{Index: n.index, Time: 1_000_000 + n.passed, Groups: []logentry.Group{
		{Node: "a", Boot: 1, First: n.index, Commands: [][]byte{command.Encode(c)}},
	}}})
	if err != nil {
		n.t.Error(err)
		return command.Result{}
	}
	r, err := command.DecodeResult(out[0][0][0])
	if err != nil {
		n.t.Error(err)
	}
	return r
}

func (n *node) Propose(c command.Command, done func(command.Result, error)) {
	n.mu.Lock()
	n.kinds[fmt.Sprintf("%T", c)]++
	n.mu.Unlock()
	_, followUp := c.(*command.FollowUp)
	switch {
	case followUp && n.stuck:
		sim.Stall(100 * time.Millisecond) // like a commit; otherwise the loop would stop the clock
		done(command.Result{}, nil)
	case n.refuse != nil && n.refuse(c):
		done(command.Result{Outcome: command.Conflict}, nil)
	default:
		done(n.apply(c), nil)
	}
}

func (n *node) proposed(kind string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.kinds[kind] > 0
}

func (*node) Space() <-chan struct{}          { return nil }
func (*node) IsLeader() bool                  { return true }
func (*node) LeaderChanges() <-chan struct{}  { return nil }
func (n *node) DestructionHeld() bool         { return n.jumps && n.times.Load() > n.jumpAfter }
func (*node) IsMember(string) bool            { return true }
func (n *node) LogTime() int64                { n.times.Add(1); return 1_000_000 + n.passed }
func (n *node) Silent(time.Duration) []string { n.silent.Add(1); return nil }

// duties runs the duties until the test ends. By default, each room keeps one entry.
func (n *node) duties() {
	n.apply(&command.RaiseLevel{Level: since.Floor})
	if !n.s.Retentions().HasRule("chat") && n.s.Retentions().Waiting("chat") == nil {
		n.apply(&command.SetRetention{By: admin, Rule: &command.Retention{Count: 1}, AtOnce: true})
	}
	d := &leader.Duties{Store: n.s, Log: n, Cluster: n, Logger: slog.New(slog.DiscardHandler)}
	n.run(d.Run)
}

// run runs a part of the leader's work until the test ends.
func (n *node) run(do func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { do(ctx) })
	n.t.Cleanup(func() { cancel(); running.Wait() })
}

func (n *node) publish(room string) {
	k := storage.RoomKey{NS: "chat", Room: room}
	if r := n.apply(&command.Append{Room: k, From: command.Actor{User: "alice"}, Type: "text", Tail: []byte(`,"data":{}`), AutoCreate: command.Public}); r.Outcome != command.Done {
		n.t.Fatalf("%+v", r)
	}
}

// TestFollowUpsHoldNothingUp checks that an outbox that never empties does not delay the leader's other duties.
func TestFollowUpsHoldNothingUp(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := newNode(t)
		n.stuck = true
		n.publish("general")
		n.publish("general")
		began := time.Now()
		n.duties()
		sim.Eventually(t, "lost nodes are looked for", func() bool { return n.silent.Load() > 0 })
		sim.ExpectTime(t, "the search for lost nodes", began, time.Second, time.Second+5*time.Millisecond)
		sim.Eventually(t, "retention is applied", func() bool { return n.proposed("*command.Trim") })
		sim.ExpectTime(t, "retention", began, time.Minute, time.Minute+5*time.Millisecond)
		if !n.proposed("*command.FollowUp") {
			t.Error("nothing is carried")
		}
	})
}

// A busy room at its limit is trimmed in every pass, so the same pass must remove expired messages.
func TestMessageExpiresInThePassThatTrimsItsRoom(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n, k := newNode(t), storage.RoomKey{NS: "chat", Room: "general"}
		n.apply(&command.RaiseLevel{Level: 2})
		n.apply(&command.RaiseLevel{Level: 3})
		n.publish(k.Room)
		seq := n.apply(&command.Append{Room: k, From: command.Actor{User: "alice"}, Type: "text", Tail: []byte(`,"data":{}`), TTL: 1}).Seq
		n.passed = 1000
		n.duties()
		sim.Sleep(t, 90*time.Second) // one pass
		if es, err := n.s.View(k).Page(1, seq, 2, 1<<10); err != nil || len(es) != 1 || es[0].Erased == 0 {
			t.Errorf("want only the stub of the expired message, got %d entries: %v", len(es), err)
		}
	})
}

func TestLongRoomIsTrimmedInSteps(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const messages = 5010
		n, k := newNode(t), storage.RoomKey{NS: "chat", Room: "general"}
		for range messages {
			n.publish(k.Room)
		}
		n.duties()
		sim.Sleep(t, 90*time.Second) // one pass
		if r, err := n.s.Room(k); err != nil || r.Head.First != messages {
			t.Errorf("want only the newest message, got %+v: %v", r, err)
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		if steps := n.kinds["*command.Trim"]; steps != 2 {
			t.Errorf("%d steps, want 2", steps)
		}
	})
}

// TestFollowUpsLookForNoWills checks that follow-ups do not start a search for due wills, which reads every session.
func TestFollowUpsLookForNoWills(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.duties()
		sim.Eventually(t, "wills were looked for", func() bool { return n.times.Load() > 0 })
		for i := range 20 {
			n.publish(fmt.Sprint("room", i))
			sim.Eventually(t, "the outbox is carried", func() bool {
				items, err := n.s.Outbox(1)
				return err == nil && len(items) == 0
			})
		}
		if n := n.times.Load(); n != 1 {
			t.Errorf("wills were looked for %d times", n)
		}
		n.apply(&command.NodeLost{Node: "a", Boot: 1})
		sim.Eventually(t, "a lost node's wills are looked for", func() bool { return n.times.Load() == 2 })
	})
}

// TestDeletionsGoPastOneThatFails checks that a failed deletion does not delay the deletion of another user.
func TestDeletionsGoPastOneThatFails(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.refuse = func(c command.Command) bool {
			p, ok := c.(*command.DeletePage)
			return ok && p.Key.User == "ann"
		}
		for _, u := range []string{"ann", "bob"} {
			n.apply(&command.DeleteUser{Key: storage.UserKey{NS: "chat", User: u}, By: command.Actor{User: u}, Mode: command.Erase})
		}
		d := &leader.Deletions{Store: n.s, Log: n, Cluster: n, Logger: slog.New(slog.DiscardHandler)}
		n.run(d.Run)
		sim.Eventually(t, "bob's deletion is done, ann's is not", func() bool {
			left, err := n.s.Deletions(9)
			return err == nil && len(left) == 1 && left[0].Key.User == "ann"
		})
	})
}

// A jump of log time during a pass holds the rest of that pass too.
func TestJumpDuringAPassRemovesNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := newNode(t)
		n.publish("general")
		n.publish("general")
		n.jumps, n.jumpAfter = true, 1 // the search for wills reads the time once at the start
		n.duties()
		sim.Sleep(t, 90*time.Second) // one pass
		if !n.DestructionHeld() || n.proposed("*command.Trim") {
			t.Errorf("jumped: %v; proposed: %v", n.DestructionHeld(), n.kinds)
		}
	})
}
