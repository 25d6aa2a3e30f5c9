//go:build real && linux

package chaos

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/crowd"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

// The soak test runs in periods. In each period, clients perform random actions, a load in its own room records
// acknowledgements, and one node has a fault. At the end of a period all clients disconnect. The test then checks the
// room, compares the data of all nodes, deletes the room and measures the nodes.
//
// Two nodes may be killed. The third runs the whole time, and its memory, goroutines and descriptors must not grow.
// The disk usage must not grow on any node.

// soakFor returns the duration of a soak test from a variable, at most a day. The make target sets it.
func soakFor(t *testing.T, variable, target string) time.Duration {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		t.Skipf("SKIPPED: make %s runs it", target)
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 20*time.Second || d > 24*time.Hour {
		t.Fatalf("%s is %q, and should be between 20s and 24h", variable, text)
	}
	return d
}

// soakSeed returns MADANG_SOAK_SEED, or a new seed. It determines the actions and faults, but not their timing.
func soakSeed(t *testing.T) uint64 {
	t.Helper()
	seed := uint64(time.Now().UnixNano())
	if text := os.Getenv("MADANG_SOAK_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("MADANG_SOAK_SEED: %v", err)
		}
	}
	t.Logf("seed %d (MADANG_SOAK_SEED)", seed)
	return seed
}

// soakSettings keep the stored data small. Then it soon reaches its limits, and further growth is visible.
var soakSettings = []string{
	"rooms.retention.count=200", "limits.dedupe_window=10s", "limits.dedupe_min=100", "limits.tail_bytes=4MiB",
	"rooms.presence_grace=1s", "limits.sessions_per_user=4", "cluster.snapshot_threshold=1000", "cluster.trailing_logs=1000",
}

// Limits for the length of a period. A period must be long enough for a fault and its recovery, but the test needs
// enough periods for a slope.
const (
	soakPeriods  = 30
	soakShortest = 3 * time.Second
	soakLongest  = time.Minute
)

func TestSoak(t *testing.T) {
	length, seed := soakFor(t, "MADANG_SOAK", "soak"), soakSeed(t)
	s := &soak{w: makeWorld(t, founders), rng: rand.New(rand.NewPCG(seed, 1<<63)), seed: seed, faults: map[string]int{}, peak: map[string]float64{}}
	s.crowd = crowd.New(t, s.w.clients, func() (peers []string) {
		if s.w.apart { // clients cannot reach the network of the nodes
			return nil
		}
		for _, h := range s.w.hosts {
			peers = append(peers, net.JoinHostPort(h.peers(), "7946"))
		}
		return peers
	})
	for _, h := range s.w.hosts {
		h.more = soakSettings
		h.start()
		s.all = append(s.all, samples{})
	}
	for _, h := range s.w.hosts {
		sim.Eventually(t, h.name+" knows a leader", func() bool { return h.Status().Leader != "" })
	}
	period := min(max(length/soakPeriods, soakShortest), soakLongest)
	began := time.Now()
	for n := 0; time.Since(began) < length; n++ {
		s.period(t, n, period)
		s.sample(t, time.Since(began))
	}
	s.sameEverywhere(t)
	s.judge(t)
}

// soak is one run of the soak test.
type soak struct {
	w        *world
	seed     uint64
	rng      *rand.Rand
	crowd    *crowd.Crowd
	faults   map[string]int
	messages int
	twice    int
	all      []samples // by host
	mu       sync.Mutex
	peak     map[string]float64 // RSS under load
}

// period runs one period.
func (s *soak) period(t *testing.T, n int, length time.Duration) {
	t.Helper()
	room := fmt.Sprint("soak-", n)
	began := time.Now()
	l := mqtttest.StartLoad(lasting{t}, mqtttest.LoadOptions{
		Room: room, Nodes: s.w.clients, Senders: 4, Readers: 3, Every: 5 * time.Millisecond,
	})
	stop := make(chan struct{})
	var people sync.WaitGroup
	people.Go(func() { s.crowd.Run(s.seed, uint64(n), stop) })
	people.Go(func() { s.watch(stop) })
	for again := true; again; again = time.Since(began) < length {
		l.Await(t, 1+s.rng.IntN(100))
		undo := s.fault()
		l.Await(t, 1+s.rng.IntN(200))
		undo()
		l.Await(t, 20)
	}
	close(stop)
	people.Wait()
	s.messages += len(l.Finish(t))
	s.twice += l.Twice()
	s.agree(t, room)
	s.forget(t, room)
}

// watch records the highest memory usage under load.
func (s *soak) watch(stop <-chan struct{}) {
	tick := time.NewTicker(500 * time.Millisecond)
	defer tick.Stop()
	survivor := s.w.hosts[founders-1] // the other nodes may be restarted meanwhile
	for {
		if v, err := residentOf(survivor.proc.Process.Pid); err == nil {
			s.mu.Lock()
			s.peak[survivor.name] = max(s.peak[survivor.name], v)
			s.mu.Unlock()
		}
		select {
		case <-tick.C:
		case <-stop:
			return
		}
	}
}

// fault injects a fault into a node and returns a function that undoes it.
func (s *soak) fault() (undo func()) {
	mortal := s.w.hosts[s.rng.IntN(founders-1)]
	anyone := s.w.hosts[s.rng.IntN(founders)]
	kinds := []string{"none", "kill", "stop", "hang"}
	if s.w.apart {
		kinds = append(kinds, "pull", "deaf")
	}
	kind := kinds[s.rng.IntN(len(kinds))]
	s.faults[kind]++
	switch kind {
	case "kill":
		mortal.kill()
		return mortal.start
	case "stop":
		mortal.term()
		return mortal.start
	case "hang":
		anyone.signal(syscall.SIGSTOP)
		return func() { anyone.signal(syscall.SIGCONT) }
	case "pull":
		anyone.pull()
		return anyone.plug
	case "deaf":
		to := s.w.others(anyone)[s.rng.IntN(founders-1)]
		anyone.deafTo(to, true)
		return func() { anyone.deafTo(to, false) }
	}
	return func() {}
}

// agree waits until all nodes have the same data in a room. On failure it logs the state of each node.
func (s *soak) agree(t *testing.T, room string) {
	t.Helper()
	defer func() {
		if !t.Failed() {
			return
		}
		for _, h := range s.w.hosts {
			var d storage.Digest
			err := h.Ask("/digest?room="+room, &d)
			t.Logf("%s holds %d to %d of it, %.8s (%v); %+v", h.name, d.First, d.Head, d.SHA256, err, h.Status())
		}
	}()
	sim.Eventually(t, "all nodes hold the same of "+room, func() bool { return s.same(room) })
}

func (s *soak) same(room string) bool {
	first := s.w.hosts[0].Digest(room)
	for _, h := range s.w.hosts {
		if h.Digest(room) != first {
			return false
		}
	}
	return true
}

// sameEverywhere compares the rooms of the random load on all nodes.
func (s *soak) sameEverywhere(t *testing.T) {
	t.Helper()
	for i := range crowd.Rooms {
		s.agree(t, crowd.Room(i))
	}
}

// forget deletes a room and the sessions that read it, and waits until no client is connected.
func (s *soak) forget(t *testing.T, room string) {
	t.Helper()
	v := lasting{t}
	for i := range 4 {
		for _, o := range []mqtttest.Options{{User: fmt.Sprint("reader", i), ClientID: "r"}, {User: fmt.Sprint("sender", i), ClientID: room}} {
			mqtttest.DialSoon(v, s.w.hosts[i%founders].at(), o).Disconnect() // a clean session removes the stored one
		}
	}
	if status, _ := webtest.Login(v, s.w.hosts[0].at().Web, "admin", "x").Ask(v, "DELETE /rooms/{room}", map[string]any{"room": room}); status >= 300 {
		t.Fatalf("deleting %s: %d", room, status)
	}
	for _, h := range s.w.hosts {
		sim.Eventually(t, "all clients have left "+h.name, func() bool { return hasNoClients(string(h.Ops)) })
	}
}

func hasNoClients(ops string) bool {
	n, err := connectionsOf(ops)
	return err == nil && n == 0
}

// lasting is a testing.TB that ignores Cleanup. The number of functions would otherwise grow during the whole soak
// test.
type lasting struct{ testing.TB }

func (lasting) Cleanup(func()) {}

// sample measures all nodes.
func (s *soak) sample(t *testing.T, at time.Duration) {
	t.Helper()
	for i, h := range s.w.hosts {
		values, err := h.measure()
		if err != nil {
			t.Fatal(err)
		}
		s.all[i].add(at, values)
	}
}

// judge reports the actions and the growth of each value.
func (s *soak) judge(t *testing.T) {
	t.Helper()
	t.Logf("%d messages of the load in %d rooms, %d twice without cid; faults: %v", s.messages, len(s.all[0][heap].at), s.twice, s.faults)
	s.crowd.Report(t)
	var tables []soakTable
	for i, h := range s.w.hosts {
		later := s.all[i].from(len(s.all[i][heap].at) / 5) // skip the first samples, while caches and disks fill up
		table := soakTable{of: h.name, all: later, judged: map[string]bool{storeDisk: true, logDisk: true}}
		for what := range later {
			if i == founders-1 {
				table.judged[what] = true
			}
		}
		tables = append(tables, table)
	}
	report(t, tables, soakBounds, s.messages, s.peak)
}
