package cluster

import (
	"errors"
	"log/slog"
	"reflect"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/test/sim"
)

// wired returns the raft transport of a node that listens on an address.
func wired(t *testing.T, id, at string) *raftTransport {
	t.Helper()
	identity, err := link.FromSecret(id, []byte("a secret of the tests"))
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	port := link.NewPort(sim.MustListen(t, at), identity, log)
	port.DialWith(sim.Dial)
	trans := newRaftTransport(port, at, time.Second, log)
	trans.open()
	go port.Serve()
	t.Cleanup(func() {
		_ = trans.Close()
		_ = port.Close()
	})
	return trans
}

// answer answers every call like a follower that has all entries.
func (t *raftTransport) answer() {
	for {
		select {
		case rpc := <-t.Consumer():
			rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
		case <-t.done:
			return
		}
	}
}

func header(id string) raft.RPCHeader {
	return raft.RPCHeader{ID: []byte(id), Addr: []byte("leader:1")}
}

// TestAppendWaitsForItsFollower checks that an append to an unreachable follower waits, and ends as soon as the
// follower returns. If it failed before, raft would back off. The old request must not reach the follower with a newer
// commit index: raft would commit what the follower has behind it.
func TestAppendWaitsForItsFollower(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		leader, at := wired(t, "a", sim.Address(t)), sim.Address(t)
		leads := func(term uint64, id raft.ServerID, addr raft.ServerAddress) bool {
			return term == 1 && id == "b" && string(addr) == at
		}
		leader.leads.Store(&leads)
		beat := func() error {
			return leader.AppendEntries("b", raft.ServerAddress(at),
				&raft.AppendEntriesRequest{RPCHeader: header("a"), Term: 1}, &raft.AppendEntriesResponse{})
		}
		if beat() == nil {
			t.Fatal("nobody listens, and the heartbeat was answered")
		}
		done := make(chan error, 1)
		request := func() *raft.AppendEntriesRequest {
			return &raft.AppendEntriesRequest{RPCHeader: header("a"), Term: 1, PrevLogEntry: 3, PrevLogTerm: 1, LeaderCommitIndex: 3}
		}
		held := request()
		go func() { done <- leader.AppendEntries("b", raft.ServerAddress(at), held, &raft.AppendEntriesResponse{}) }()
		sim.Sleep(t, 10*appendRetryMax) // raft itself would now wait for seconds
		if len(done) > 0 {
			t.Fatalf("the append did not wait: %v", <-done)
		}
		follower := wired(t, "b", at)
		follower.answerHeartbeats(func() uint64 { return 1 })
		go follower.answer()
		if err := beat(); err != nil {
			t.Fatalf("heartbeat: %v", err)
		}
		sim.Sleep(t, 0)
		if len(done) == 0 {
			t.Fatal("the append did not notice that the follower is back")
		}
		if <-done == nil {
			t.Error("the old request was answered; raft has to make a new one")
		}
		if want := request(); !reflect.DeepEqual(held, want) {
			t.Errorf("the request became %+v, it was %+v", held, want)
		}
		var resp raft.AppendEntriesResponse
		if err := leader.AppendEntries("b", raft.ServerAddress(at), request(), &resp); err != nil || !resp.Success {
			t.Errorf("the next append returned %v, %+v", err, resp)
		}
	})
}

// TestOldAppendIsNotRepeatedToAFollowerThatIsBack lets the follower return just after a pause of the append has ended.
// Raft must make a new request, with the current entries and commit index.
func TestOldAppendIsNotRepeatedToAFollowerThatIsBack(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		leader, at := wired(t, "a", sim.Address(t)), sim.Address(t)
		leader.heartbeats.record("b", time.Now(), errTest)
		leads := func(uint64, raft.ServerID, raft.ServerAddress) bool { // called after each pause
			go wired(t, "b", at).answer()
			leader.heartbeats.record("b", time.Now(), nil)
			return true
		}
		leader.leads.Store(&leads)
		old := &raft.AppendEntriesRequest{RPCHeader: header("a"), Term: 1, PrevLogEntry: 3, PrevLogTerm: 1, LeaderCommitIndex: 3}
		if err := leader.AppendEntries("b", raft.ServerAddress(at), old, &raft.AppendEntriesResponse{}); err == nil {
			t.Error("the old request was answered")
		}
	})
}

// TestVoteReachesANodeThatHasRestarted checks that idle connections to the previous run of a node cost no election.
func TestVoteReachesANodeThatHasRestarted(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		candidate, at := wired(t, "a", sim.Address(t)), raft.ServerAddress(sim.Address(t))
		vote := func() error {
			return candidate.RequestVote("b", at, &raft.RequestVoteRequest{RPCHeader: header("a")}, new(raft.RequestVoteResponse))
		}
		preVote := func() error {
			return candidate.RequestPreVote("b", at, &raft.RequestPreVoteRequest{RPCHeader: header("a")}, new(raft.RequestPreVoteResponse))
		}
		for run, ask := range []func() error{vote, preVote, vote} {
			voter := wired(t, "b", string(at))
			go voter.answer()
			if err := ask(); err != nil {
				t.Errorf("run %d of the voter: %v", run, err)
			}
			if err := errors.Join(voter.Close(), voter.port.Close()); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// TestAppendEndsWithItsLeadership checks that a waiting append ends when raft no longer needs its answer.
func TestAppendEndsWithItsLeadership(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*raftTransport, *atomic.Bool){
		"another leader": func(_ *raftTransport, leading *atomic.Bool) { leading.Store(false) },
		"a disk hangs":   func(tr *raftTransport, _ *atomic.Bool) { tr.suspend(true) },
		"a stop":         func(tr *raftTransport, _ *atomic.Bool) { _ = tr.Close() },
	} {
		sim.Run(t, name, func(t *testing.T) {
			leader, at := wired(t, "a", sim.Address(t)), sim.Address(t)
			var leading atomic.Bool
			leading.Store(true)
			leads := func(uint64, raft.ServerID, raft.ServerAddress) bool { return leading.Load() }
			leader.leads.Store(&leads)
			done := make(chan error, 1)
			go func() {
				done <- leader.AppendEntries("b", raft.ServerAddress(at),
					&raft.AppendEntriesRequest{RPCHeader: header("a"), Term: 1, PrevLogEntry: 1}, &raft.AppendEntriesResponse{})
			}()
			sim.Sleep(t, 10*appendRetryMax)
			if len(done) > 0 {
				t.Fatalf("the append did not wait: %v", <-done)
			}
			end(leader, &leading)
			sim.Sleep(t, appendRetryMax)
			if len(done) == 0 {
				t.Error("the append goes on")
			} else if <-done == nil {
				t.Error("nobody listens, and the append was answered")
			}
		})
	}
}

// TestAppendsAreLimited checks that limitAppend keeps the entries within its limit. Raft sees in the request which
// entries were sent, and continues after them.
func TestAppendsAreLimited(t *testing.T) {
	for _, c := range []struct {
		name    string
		entries []int // bytes
		left    int
	}{
		{"none", nil, 0},
		{"small ones", []int{100, 100, 100}, 3},
		{"as many as fit", []int{appendBytes / 2, appendBytes / 2, 1}, 2},
		{"a large one alone", []int{mostEntryBytes, 1}, 1},
		{"a large one is next", []int{1, mostEntryBytes}, 1},
	} {
		args := &raft.AppendEntriesRequest{}
		for i, size := range c.entries {
			args.Entries = append(args.Entries, &raft.Log{Index: uint64(i + 1), Data: make([]byte, size)})
		}
		all := args.Entries
		limitAppend(args)
		if len(args.Entries) != c.left {
			t.Errorf("%s: %d entries are left, want %d", c.name, len(args.Entries), c.left)
		}
		for i, e := range all {
			if (e == nil) != (i >= c.left) {
				t.Errorf("%s: entry %d is held though it is not sent, or the other way round", c.name, i)
			}
		}
	}
}

var errTest = errors.New("of a test")

func TestHeartbeatsEndTheWait(t *testing.T) {
	var h heartbeats
	first := h.answered("b")
	h.record("b", time.Now(), nil)
	h.record("b", time.Now(), errTest)
	if !h.failing("b") || h.failing("c") {
		t.Error("b does not answer, c was never asked")
	}
	h.record("b", time.Now(), raft.ErrTransportShutdown)
	select {
	case <-first:
		t.Error("b has not come back")
	default:
	}
	h.record("b", time.Now(), nil)
	select {
	case <-first:
	default:
		t.Error("b has come back")
	}
	if h.failing("b") {
		t.Error("b answers")
	}
}
