package cluster

import (
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/sim"
)

// appendAfter returns an append of the leader of a term, with count of its entries after prev.
func appendAfter(prev position, term, count uint64) *raft.AppendEntriesRequest {
	args := &raft.AppendEntriesRequest{RPCHeader: header("a"), Term: term, PrevLogEntry: prev.index, PrevLogTerm: prev.term}
	args.ProtocolVersion = raft.ProtocolVersionMax
	for i := range count {
		args.Entries = append(args.Entries, &raft.Log{Index: prev.index + 1 + i, Term: term})
	}
	return args
}

// appliedEntries is a state machine that passes on the position of each entry.
type appliedEntries struct {
	raft.FSM
	positions chan position
}

func (f appliedEntries) Apply(l *raft.Log) any {
	f.positions <- position{l.Term, l.Index}
	return nil
}

// staleFollower starts node b with entries 1 to 4 of term 1, and returns it with the positions that it applies.
func staleFollower(t *testing.T, at string) (*raft.Raft, chan position) {
	t.Helper()
	trans := wired(t, "b", at)
	rc, logs, applied := raft.DefaultConfig(), raft.NewInmemStore(), make(chan position, 8)
	rc.LocalID, rc.LogOutput = "b", io.Discard
	if err := logs.StoreLogs(appendAfter(position{}, 1, 4).Entries); err != nil {
		t.Fatal(err)
	}
	follower, err := raft.NewRaft(rc, appliedEntries{positions: applied}, logs, logs, raft.NewInmemSnapshotStore(), trans)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = follower.Shutdown().Error() })
	return follower, applied
}

// The follower has entries 1 to 4 of term 1. The leader of term 2 has replaced 3 and 4, and has committed them with other
// nodes. No append here carries a commit index, so the follower applies only what is announced.
func TestAnnouncementSparesStaleTail(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		at := sim.Address(t)
		leader := wired(t, "a", sim.Address(t))
		follower, applied := staleFollower(t, at)
		p, err := leader.AppendEntriesPipeline("b", raft.ServerAddress(at))
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()

		leader.commit(position{2, 4}, func(string) bool { return true })
		for _, step := range []struct {
			args *raft.AppendEntriesRequest
			want []position
		}{
			{appendAfter(position{2, 4}, 2, 0), nil}, // refused
			{appendAfter(position{1, 2}, 2, 0), []position{{1, 1}, {1, 2}}},
			{appendAfter(position{1, 2}, 2, 3), []position{{2, 3}, {2, 4}}},
		} {
			if _, err := p.AppendEntries(step.args, new(raft.AppendEntriesResponse)); err != nil {
				t.Fatal(err)
			}
			<-p.Consumer()
			for _, want := range step.want {
				select {
				case got := <-applied:
					if got != want {
						t.Fatalf("the follower applied %+v, want %+v", got, want)
					}
				case <-time.After(sim.Patience):
					t.Fatalf("the follower did not apply %+v", want)
				}
			}
		}
		if got := follower.CommitIndex(); got != 4 {
			t.Errorf("the follower's commit index is %d, want 4", got)
		}
	})
}

// A follower of 0.4.0 would commit its stale entries behind the compared one.
func TestAnnouncementCommitsOnlyTheComparedEntry(t *testing.T) {
	a := new(announcer)
	a.confirm(appendAfter(position{1, 2}, 2, 0))
	a.commit(position{2, 4})
	if args := a.next(); lastOf(args) != (position{1, 2}) || args.LeaderCommitIndex != 2 {
		t.Errorf("it sends %+v, want entry 2 of term 1 as the compared and committed one", args)
	}
}

func TestAnnouncerStaysSilent(t *testing.T) {
	for name, before := range map[string]func(*announcer){
		"a newer leader has committed": func(a *announcer) { a.commit(position{3, 9}) },
		"it was announced":             func(a *announcer) { a.next() },
		"an append carries the commit": func(a *announcer) {
			args := appendAfter(position{2, 4}, 2, 1)
			args.LeaderCommitIndex = 4
			a.sending(args)
		},
	} {
		a := new(announcer)
		a.confirm(appendAfter(position{1, 2}, 2, 2))
		a.commit(position{2, 4})
		before(a)
		if args := a.next(); args != nil {
			t.Errorf("%s, and it sends %+v", name, args)
		}
	}
}

func TestCommitWaitsOnlyForADueAppend(t *testing.T) {
	p, entries := new(proposer), []logentry.Entry{{Groups: []logentry.Group{{Node: "n1"}, {Node: "n2"}}}}
	if !p.isUrgent("n3", entries) {
		t.Error("a commit waits although no append follows")
	}
	p.pace.began = time.Unix(1, 0)
	if !p.isUrgent("n2", entries) {
		t.Error("the answers of a follower wait for the next append")
	}
	if p.isUrgent("n3", entries) {
		t.Error("a follower without commands gets an announcement right before an append")
	}
}
