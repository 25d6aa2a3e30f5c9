package cluster

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/test/sim"
)

// pipelineTo opens a pipeline to node b, whose heartbeat has taken roundTrip.
func pipelineTo(t *testing.T, leader *raftTransport, at string, roundTrip time.Duration) raft.AppendPipeline {
	t.Helper()
	leader.heartbeats.record("b", time.Now().Add(-roundTrip), nil)
	p, err := leader.AppendEntriesPipeline("b", raft.ServerAddress(at))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Close() })
	return p
}

// TestPipelineFollowsRoundTrip counts the appends to a follower that answers none. Closing the transport must end the
// sender's wait for room.
func TestPipelineFollowsRoundTrip(t *testing.T) {
	t.Parallel()
	for roundTrip, want := range map[time.Duration]int64{
		0: 2, 9 * time.Millisecond: 2, 100 * time.Millisecond: 12, time.Second: mostFlights,
	} {
		sim.Run(t, roundTrip.String(), func(t *testing.T) {
			sim.Only(t)
			at := sim.Address(t)
			leader := wired(t, "a", sim.Address(t))
			wired(t, "b", at)
			p := pipelineTo(t, leader, at, roundTrip)
			var sent atomic.Int64
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				for err := error(nil); err == nil; {
					sent.Add(1)
					_, err = p.AppendEntries(appendAfter(position{1, 1}, 1, 1), new(raft.AppendEntriesResponse))
				}
			}()
			sim.Sleep(t, time.Millisecond)
			if sent.Load() != nearAppends {
				t.Errorf("%d appends without a pause", sent.Load())
			}
			sim.Sleep(t, 5*time.Second)
			if sent.Load() != want {
				t.Errorf("%d appends in flight, want %d", sent.Load(), want)
			}
			began := time.Now()
			_ = leader.Close()
			<-ended
			sim.ExpectTime(t, "the sender ends", began, 0, 0)
		})
	}
}

// TestFloodGetsNoWiderWindow checks that only small flights exceed Config.InFlight, and only with a distant follower.
func TestFloodGetsNoWiderWindow(t *testing.T) {
	for name, tc := range map[string]struct {
		roundTrip time.Duration
		flying    cargo
		want      bool
	}{
		"near":          {9 * time.Millisecond, cargo{2, 100}, false},
		"distant":       {100 * time.Millisecond, cargo{2, 100}, true},
		"many commands": {100 * time.Millisecond, cargo{50, 100}, false},
		"many bytes":    {100 * time.Millisecond, cargo{2, 500}, false},
	} {
		p := newProposer("a", 1, nil, nil, proposeLimits{entryBytes: 1000, entryCommands: 100, inFlight: 2})
		p.leading, p.inFlight, p.flying = true, 2, tc.flying
		p.farthest = func() time.Duration { return tc.roundTrip }
		if got := p.maySend(); got != tc.want {
			t.Errorf("%s: a third entry may be sent: %v", name, got)
		}
	}
}

// TestFarthestIgnoresBusyAndRemovedNodes checks that a few late heartbeats make no node distant, and that a node
// without heartbeats stops counting.
func TestFarthestIgnoresBusyAndRemovedNodes(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		var h heartbeats
		expect := func(id raft.ServerID, took, want time.Duration) {
			t.Helper()
			h.record(id, time.Now().Add(-took), nil)
			if got := h.farthest(); got != want {
				t.Errorf("after a heartbeat of %v to %s: %v, want %v", took, id, got, want)
			}
		}
		expect("busy", time.Millisecond, time.Millisecond)
		for range 10 {
			expect("busy", 80*time.Millisecond, time.Millisecond)
		}
		expect("distant", 100*time.Millisecond, 100*time.Millisecond)
		sim.Sleep(t, heartbeatMemory)
		expect("busy", time.Millisecond, time.Millisecond)
	})
}

// TestDistantAnnouncementSparesStaleTail has the follower of TestAnnouncementSparesStaleTail. Its announcements do not
// wait for the answer to an append, so one also follows an append that the follower refuses.
func TestDistantAnnouncementSparesStaleTail(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		at := sim.Address(t)
		leader := wired(t, "a", sim.Address(t))
		_, applied := staleFollower(t, at)
		for _, step := range []struct {
			args *raft.AppendEntriesRequest
			want []position
		}{
			{appendAfter(position{2, 4}, 2, 0), nil}, // refused
			{appendAfter(position{1, 2}, 2, 0), []position{{1, 1}, {1, 2}}},
			{appendAfter(position{1, 2}, 2, 3), []position{{2, 3}, {2, 4}}},
		} {
			p := pipelineTo(t, leader, at, 100*time.Millisecond) // after a refusal raft opens a new one too
			leader.commit(position{2, 4}, func(string) bool { return true })
			if _, err := p.AppendEntries(step.args, new(raft.AppendEntriesResponse)); err != nil {
				t.Fatal(err)
			}
			sim.Settle()
			var got []position
			for len(applied) > 0 {
				got = append(got, <-applied)
			}
			if !slices.Equal(got, step.want) {
				t.Fatalf("the follower applied %v, want %v", got, step.want)
			}
			if n := len(p.Consumer()); n != 1 {
				t.Fatalf("raft gets %d answers to one append", n)
			}
		}
	})
}
