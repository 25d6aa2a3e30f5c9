package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestNoWaitOutlastsTheNode makes requests that a stopped raft queues and never answers, as it does with those that it
// holds at its shutdown.
func TestNoWaitOutlastsTheNode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := open(t, testConfig(t, "a"))
		wait(t, n.Ready(), "ready")
		n.close(t)
		for range 40 { // a stopped raft refuses a request or queues it, at random
			for _, answer := range []<-chan error{n.Barrier(), n.ApplyEntry()} {
				if err := wait(t, answer, "the wait for raft ends"); !errors.Is(err, raft.ErrRaftShutdown) {
					t.Fatalf("the answer is %v", err)
				}
			}
		}
	})
}

func TestNodeLeadsAppliesAndStartsAgain(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		began := time.Now()
		n := open(t, cfg)
		wait(t, n.Ready(), "ready")
		sim.ExpectTime(t, "a node without a cluster leads", began, 100*time.Millisecond, 200*time.Millisecond)
		for i := range 10 {
			if got := n.put(t, fmt.Sprint(i)); got != uint64(i+1) {
				t.Fatalf("command %d got place %d", i, got)
			}
		}
		if !n.IsLeader() || n.Leader() != "a" || n.Role() != "leader" || n.Term() == 0 || n.NodeID() != "a" {
			t.Fatalf("leader %v %q, role %q, term %d", n.IsLeader(), n.Leader(), n.Role(), n.Term())
		}
		boot, logTime := n.Boot(), n.LogTime()
		if st := n.Stats(); st.Answered != 10 || st.Pending != 0 || st.LogAppends == 0 || st.LogSyncs == 0 {
			t.Fatalf("stats %+v", st)
		}
		n.close(t)
		if _, err := n.ProposeWait(context.Background(), []byte("late")); !errors.Is(err, cluster.ErrClosed) {
			t.Fatalf("propose after close: %v", err)
		}

		n = open(t, cfg) // the machine was never synced: everything comes from the log
		if n.Boot() <= boot {
			t.Fatalf("boot %d after %d", n.Boot(), boot)
		}
		defer n.close(t)
		wait(t, n.Ready(), "ready again")
		if got := len(n.sm.Commands()); got != 10 {
			t.Fatalf("%d commands after restart", got)
		}
		if n.LogTime() < logTime {
			t.Fatal("log time went back over a restart")
		}
		n.put(t, "10")
	})
}

func TestDoneIsCalledOnceInOrder(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := open(t, testConfig(t, "a"))
		const count = 5000
		var got []int // used by the answering goroutine until the last answer
		last := make(chan struct{})
		for i := range count {
			cmd := []byte(fmt.Sprint(i))
			if i%1000 == 500 {
				cmd = make([]byte, 2<<20) // refused, but answered in order
			}
			n.Propose(cmd, func(result []byte, err error) {
				if (err != nil) != (i%1000 == 500) || (err != nil && !errors.Is(err, cluster.ErrTooLarge)) {
					t.Errorf("command %d: %v", i, err)
				}
				got = append(got, i)
				if len(got) == count {
					close(last)
				}
			})
		}
		wait(t, last, "all answered")
		if !slices.IsSorted(got) {
			t.Fatal("answers out of order")
		}
		if c, b := n.Pending(); c != 0 || b != 0 {
			t.Fatalf("pending %d, %d bytes", c, b)
		}
	})
}

func TestSnapshotTruncatesAndStartsAgain(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		cfg.SnapshotBytes, cfg.KeepLogBytes, cfg.TrailingLogs = 1<<18, 1<<16, 16
		n := open(t, cfg)
		big := make([]byte, 8<<10)
		for i := 0; n.Stats().LogFirst <= 1; i++ {
			copy(big, fmt.Sprint(i))
			n.put(t, string(big))
			if i > 5000 {
				t.Fatal("the log is never shortened")
			}
		}
		st := n.Stats()
		if st.SnapshotAt == 0 || st.LogFirst > st.SnapshotAt+1 {
			t.Fatalf("stats %+v", st)
		}
		want := len(n.sm.Commands())
		n.close(t)
		n = open(t, cfg)
		wait(t, n.Ready(), "ready")
		if got := len(n.sm.Commands()); got != want {
			t.Fatalf("%d commands after restart, want %d", got, want)
		}

		// A store that lost durable data must not start.
		n.close(t)
		removeAll(t, cfg, storeDir(cfg))
		if _, err := tryOpen(cfg); !errors.Is(err, cluster.ErrBehindMark) {
			t.Fatalf("open with an empty store: %v", err)
		}
	})
}

func TestOpenRefuses(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		n := open(t, cfg)
		n.put(t, "x")
		if err := n.sm.Sync(); err != nil {
			t.Fatal(err)
		}
		n.close(t)

		other := cfg
		other.NodeID = "b"
		if _, err := tryOpen(other); !errors.Is(err, cluster.ErrOtherNode) {
			t.Fatalf("open as another node: %v", err)
		}
		removeAll(t, cfg, cfg.Dir)
		if _, err := tryOpen(cfg); !errors.Is(err, cluster.ErrLogLost) {
			t.Fatalf("open without the log: %v", err)
		}
	})
}

func TestApplyErrorStopsTheNode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		n := open(t, cfg)
		wait(t, n.Ready(), "ready")
		boom := errors.New("boom")
		n.sm.Break(boom)
		answered := make(chan error, 1)
		n.Propose([]byte("x"), func(_ []byte, err error) { answered <- err })
		if err := wait(t, n.Failed(), "the node ends"); !errors.Is(err, boom) {
			t.Fatalf("failed with %v", err)
		}
		sim.Settle()
		select {
		case err := <-answered:
			t.Fatalf("answered: %v", err)
		default:
		}
		n.close(t)
		if err := <-answered; !errors.Is(err, cluster.ErrClosed) {
			t.Fatalf("answered with %v at close", err)
		}
	})
}

func TestProposeWaitGivesUpAsUnknown(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cfg := testConfig(t, "a")
		cfg.Replica = true // never gets a leader
		withPort(t, &cfg)
		n := open(t, cfg)
		ctx, cancel := context.WithCancel(context.Background())
		var wg sync.WaitGroup
		wg.Go(func() {
			_, err := n.ProposeWait(ctx, []byte("x"))
			if !errors.Is(err, cluster.ErrUnknown) || !errors.Is(err, context.Canceled) {
				t.Errorf("ProposeWait: %v", err)
			}
		})
		cancel()
		wg.Wait()
		sim.Settle()
		if n.isReady() {
			t.Fatal("ready without a leader")
		}
	})
}

// BenchmarkPropose measures group commit with a real fsync. Each of 256 callers waits for its result.
func BenchmarkPropose(b *testing.B) {
	cfg := cluster.DefaultConfig(filepath.Join(b.TempDir(), "raft"), "a")
	n, err := cluster.Open(cfg, &clustertest.Counter{})
	if err != nil {
		b.Fatal(err)
	}
	wait(b, n.Ready(), "ready")
	const callers = 256
	before := n.Stats()
	b.ReportAllocs()
	b.ResetTimer()
	var wg sync.WaitGroup
	work := make(chan struct{}, callers)
	for range callers {
		wg.Go(func() {
			done := make(chan error, 1)
			answer := func(_ []byte, err error) { done <- err }
			for range work {
				n.Propose(make([]byte, 256), answer)
				if err := <-done; err != nil {
					b.Error(err)
				}
			}
		})
	}
	for range b.N {
		work <- struct{}{}
	}
	close(work)
	wg.Wait()
	b.StopTimer()
	after := n.Stats()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "commands/s")
	b.ReportMetric(float64(after.Commands-before.Commands)/float64(after.Entries-before.Entries), "commands/entry")
	b.ReportMetric(float64(after.LogAppends-before.LogAppends)/b.Elapsed().Seconds(), "appends/s")
	b.ReportMetric(float64(after.LogSyncs-before.LogSyncs)/float64(b.N), "fsyncs/command")
	if err := n.Close(context.Background()); err != nil {
		b.Fatal(err)
	}
}
