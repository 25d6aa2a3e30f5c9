package faultsearch

import (
	"context"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

const (
	stormTime  = time.Minute     // New faults begin for this long.
	steadyTime = time.Minute     // The last faults stay unchanged for this long before the probes count.
	healTime   = 3 * time.Minute // A cluster without faults must be complete again within this time.
)

// world is the cluster of one seed.
type world struct {
	*journal
	ledger
	rules
	t       *testing.T
	ctx     context.Context // It ends with the seed, or at the first violation.
	running sync.WaitGroup
	dice    dice // Only the goroutine of the test uses it.

	secretFile string
	isWhole    bool
	voters     int
	hosts      []*host // The last one is the replica.
	victim     *host   // Only this host loses its disk or its seat, so a majority keeps theirs.
	keptLog    int     // A node takes a snapshot after this many entries, and keeps as many.
	pace       time.Duration
	isCalm     atomic.Bool // The writers send only few and small messages.
	hasRules   atomic.Bool // see beginRules
}

// dice makes the choices that a seed fixes. Single delays need none, since the order of events varies anyway.
type dice struct{ *rand.Rand }

func (d dice) split() dice { return dice{rand.New(rand.NewPCG(d.Uint64(), 0))} }

// between returns a duration of which each order of magnitude is equally likely.
func (d dice) between(shortest, longest time.Duration) time.Duration {
	factor := math.Pow(float64(longest)/float64(shortest), d.Float64())
	return time.Duration(float64(shortest) * factor).Round(time.Millisecond)
}

func pick[T any](d dice, choices ...T) T { return choices[d.IntN(len(choices))] }

func newWorld(t *testing.T, seed uint64) *world {
	d := dice{rand.New(rand.NewPCG(seed, 0))}.split()
	ctx, cancel := context.WithCancel(t.Context())
	w := &world{
		journal: &journal{stop: cancel}, t: t, ctx: ctx, dice: d, isWhole: seed%wholeEvery == 0,
		voters: pick(d, 3, 3, 5), keptLog: pick(d, 2, 10, 50, 10000), pace: d.between(100*time.Millisecond, 2*time.Second),
	}
	for i := range w.voters + 1 {
		w.hosts = append(w.hosts, &host{w: w, name: string(rune('a' + i)), address: sim.Address(t), isReplica: i == w.voters})
	}
	w.victim = pick(d, w.hosts...)
	w.secretFile = filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(w.secretFile, []byte(secret), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		w.running.Wait()
		w.report(t, seed)
	})
	return w
}

// search founds the cluster, lets faults overlap, ends them, and checks what is left.
func (w *world) search() {
	w.notef("%d voters and a replica keep %d entries; each writes every %v", w.voters, w.keptLog, w.pace)
	for _, h := range w.hosts {
		w.running.Go(h.supervise)
	}
	w.expect("the cluster is founded", w.checkMembers)
	if w.isWhole {
		w.expect("a retention begins to wait", w.beginRetentionWait)
		w.expect("edit_window and a suspension begin", w.beginRules)
	}
	w.storm()
	if w.isWhole {
		w.holdFaults()
	}
	w.notef("all faults end")
	w.endRules()
	w.isCalm.Store(true)
	w.expect("the cluster recovers", w.checkRecovery)
	if w.isWhole {
		w.expect("the retention still waits", w.checkRetention)
	}
}

// storm begins faults at random times. Each seed prefers a few kinds, and so reaches states that need many of one kind.
func (w *world) storm() {
	d := w.dice
	w.addLatency()
	if d.IntN(2) == 0 {
		scene{dice: d.split(), w: w, lasts: stormTime, group: w.hosts}.pauseAnywhere()
	}
	all := slices.Concat(linkFaults, nodeFaults)
	preferred := []fault{pick(d, all...), pick(d, all...), pick(d, all...)}
	gap := d.between(3*time.Second, 12*time.Second)
	for end := time.Now().Add(stormTime); time.Now().Before(end) && w.ctx.Err() == nil; {
		w.begin(pick(d, pick(d, all, preferred)...), d.between(200*time.Millisecond, 15*time.Second))
		w.sleep(d.between(gap/20, gap))
	}
}

// holdFaults keeps some faults of links unchanged, and then checks the nodes that call themselves ready.
func (w *world) holdFaults() {
	for range 1 + w.dice.IntN(2) {
		w.begin(pick(w.dice, linkFaults...), time.Hour)
	}
	w.sleep(20 * time.Second) // The faults of the storm end, and large writes meet the new ones.
	w.isCalm.Store(true)
	if !w.sleep(steadyTime) {
		return
	}
	var probes sync.WaitGroup
	for _, h := range w.hosts {
		if n, ok := h.node().(*wholeNode); ok {
			probes.Go(n.checkService)
		}
	}
	probes.Wait()
}

func (w *world) sleep(d time.Duration) bool { return clock.Sleep(w.ctx, d) }

// await repeats a check until it passes or the time is over, and returns its last result.
func (w *world) await(within time.Duration, check func() error) error {
	for end := time.Now().Add(within); ; {
		if err := check(); err == nil || time.Now().After(end) || !w.sleep(time.Second) {
			return err
		}
	}
}

func (w *world) expect(what string, check func() error) {
	if err := w.await(healTime, check); err != nil {
		w.violatef("not within %v: %s: %v", healTime, what, err)
	}
}

// leaderOr returns a host that leads, or else the given one.
func (w *world) leaderOr(other *host) *host {
	for _, h := range w.hosts {
		if n := h.node(); n != nil && n.raft().IsLeader() {
			return h
		}
	}
	return other
}

// seedAddresses returns the addresses of the founders.
func (w *world) seedAddresses() (all []string) {
	for _, h := range w.hosts[:w.voters] {
		all = append(all, h.address)
	}
	return all
}
