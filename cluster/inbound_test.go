package cluster

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/test/sim"
)

// beatOf sends the heartbeat of a term from node a to node b.
func beatOf(t *testing.T, a *raftTransport, at string, term uint64) (resp raft.AppendEntriesResponse) {
	t.Helper()
	if err := a.AppendEntries("b", raft.ServerAddress(at), appendAfter(position{}, term, 0), &resp); err != nil {
		t.Fatalf("heartbeat of term %d: %v", term, err)
	}
	return resp
}

// A leader that was paused gets a heartbeat of its successor, and then a command. An entry with the successor's term
// would pass for the successor's entry at that index, and stay.
func TestReplacedLeaderAppendsNothingInTheNewTerm(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		at := sim.Address(t)
		trans, logs, rc := wired(t, "b", at), raft.NewInmemStore(), raft.DefaultConfig()
		rc.LocalID, rc.LogOutput = "b", io.Discard
		old, err := raft.NewRaft(rc, new(raft.MockFSM), logs, logs, raft.NewInmemSnapshotStore(), trans)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = old.Shutdown().Error() }()
		trans.answerHeartbeats(old.CurrentTerm)
		alone := raft.Configuration{Servers: []raft.Server{{ID: "b", Address: raft.ServerAddress(at)}}}
		if err := old.BootstrapCluster(alone).Error(); err != nil {
			t.Fatal(err)
		}
		<-old.LeaderCh()
		sim.Sleep(t, 0)
		last, newTerm := old.LastIndex(), old.CurrentTerm()+1

		beatOf(t, wired(t, "a", sim.Address(t)), at, newTerm)
		sim.Sleep(t, 0)
		if err := old.Apply([]byte("late"), 0).Error(); !errors.Is(err, raft.ErrNotLeader) {
			t.Errorf("the command ended with %v, want %v", err, raft.ErrNotLeader)
		}
		var entry raft.Log
		if logs.GetLog(last+1, &entry) == nil {
			t.Errorf("it appended an entry of term %d; its successor has term %d", entry.Term, newTerm)
		}
		if _, leader := old.LeaderWithID(); leader != "a" || old.CurrentTerm() != newTerm {
			t.Errorf("it follows %q in term %d, want a in term %d", leader, old.CurrentTerm(), newTerm)
		}
	})
}

// Nothing reads the calls of this follower, as when raft's main loop waits for a slow disk.
func TestHeartbeatWaitsForNoDisk(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		leader, at := wired(t, "a", sim.Address(t)), sim.Address(t)
		wired(t, "b", at).answerHeartbeats(func() uint64 { return 5 })
		began := time.Now()
		for range 3 {
			for term, isAccepted := range map[uint64]bool{4: false, 5: true, 6: true} {
				if resp := beatOf(t, leader, at, term); resp.Success != isAccepted || resp.Term != 5 {
					t.Errorf("a follower in term 5 responds to term %d with %+v", term, resp)
				}
			}
		}
		sim.ExpectTime(t, "the heartbeats", began, 0, 0)
	})
}

// The follower has entries 1 to 4 of term 1. The leader of term 2 has replaced and committed 3 and 4, but its first
// append ends before them.
func TestAppendCommitsNoStaleTail(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		leader, at := wired(t, "a", sim.Address(t)), sim.Address(t)
		follower, applied := staleFollower(t, at)
		for _, entries := range []uint64{0, 2} {
			args := appendAfter(position{1, 2}, 2, entries)
			args.LeaderCommitIndex = 4
			err := leader.AppendEntries("b", raft.ServerAddress(at), args, new(raft.AppendEntriesResponse))
			if got, want := follower.CommitIndex(), 2+entries; err != nil || got != want {
				t.Fatalf("after an append up to entry %d, the commit index is %d (%v)", want, got, err)
			}
		}
		for _, want := range []position{{1, 1}, {1, 2}, {2, 3}, {2, 4}} {
			if got := <-applied; got != want {
				t.Errorf("the follower applied %+v, want %+v", got, want)
			}
		}
	})
}
