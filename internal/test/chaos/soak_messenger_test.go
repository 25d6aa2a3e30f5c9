//go:build real && linux

package chaos

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/madang-chat/madang/cmd/bench"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// TestSoakMessenger runs madang bench messenger against three nodes, with users that come and go. It injects no fault
// and lowers no limit. The nodes are measured under the load, and their values must level off in its second half.
// No latency fails the test, so it can share a machine.

const (
	messengerSamples  = 60
	shortestSampleGap = 2 * time.Second
	sampledUsers      = 20 // the nodes must have the same digests of their rooms
	sixths            = 6

	// nodeMemory is the memory of a node in the file for Kubernetes. The block cache takes a 32nd of it. On a large
	// machine that cache would otherwise fill for many hours, and hide a leak.
	nodeMemory = 2048 // MiB

	// warmAfter is the time in which the tail and the memtables reach their size. The tail keeps entries for a minute.
	warmAfter = 5 * time.Minute
)

// Further values of a node, which do not count among its descriptors here.
const (
	connected    = "connections"   // users move between the nodes
	openSegments = "open segments" // a member of a cluster keeps up to 250 segments of the log
)

// messengerBounds limits the growth in the second half of a run. The store grows with each message, so the block cache
// may still fill. The other caches have rooms, members and users, of which the load adds none. In a short run, three
// memtables of 16 MiB and the tail of 64 MiB may fill too.
func messengerBounds(length time.Duration) map[string]bound {
	caches := float64(nodeMemory / 32)
	if length/2 < warmAfter {
		caches += 3*16 + 64
	}
	return map[string]bound{
		heap:        {0.05, caches},
		resident:    {0.05, 2 * caches}, // the collector allows as much garbage as live memory
		goroutines:  {0.05, 64},         // a leader has about 20 more, and a connection has one only while it sends
		descriptors: soakBounds[descriptors],
	}
}

// messengerSoak is one run of TestSoakMessenger.
type messengerSoak struct {
	binary    string
	length    time.Duration
	nodes     []*process.Node
	all       []samples // by node
	generator samples
}

func TestSoakMessenger(t *testing.T) {
	s := &messengerSoak{length: soakFor(t, "MADANG_SOAK_MESSENGER", "soak-messenger"), generator: samples{}}
	s.binary = process.Build(t)
	t.Setenv("GOMEMLIMIT", fmt.Sprint(nodeMemory, "MiB"))
	t.Setenv("GOGC", "") // a node paces its collections by itself
	s.nodes = process.StartCluster(t, s.binary, founders)
	for range s.nodes {
		s.all = append(s.all, samples{})
	}
	defer s.logFailure(t)
	before := s.term(t)
	r := s.load(t)
	elections := s.term(t) - before

	var text strings.Builder
	if err := r.Text(&text); err != nil {
		t.Fatal(err)
	}
	t.Logf("\n%selections: %.0f; cores in use: %.2f by the nodes, %.2f by the generator", &text, elections,
		r.CPUSeconds/r.Seconds, r.Messenger.GeneratorCPU*r.PublishedPerSecond/1000)
	s.logSixths(t)
	s.judge(t, int(r.Published))
	checkDeliveries(t, r, elections)
	for i, n := range s.nodes {
		sim.Eventually(t, fmt.Sprint("all clients have left n", i+1), func() bool { return hasNoClients(n.Ops) })
	}
	s.compareRooms(t, r.Messenger.Users)
}

// term returns the highest term of Raft among the nodes.
func (s *messengerSoak) term(t *testing.T) (highest float64) {
	t.Helper()
	for _, n := range s.nodes {
		term, err := lineOf("http://"+n.Ops+"/metrics", "madang_raft_term ")
		if err != nil {
			t.Error(err)
		}
		highest = max(highest, term)
	}
	return highest
}

// command returns the command of the load. It lasts a little longer than the samples. With --reconnect, a connection
// that ends in a pause of the machine is no failure.
func (s *messengerSoak) command(t *testing.T) *exec.Cmd {
	args := []string{
		"bench", "messenger", "--changes", "--reconnect", "--json", "--progress", "--warmup=0s", "-u=user-%i", "-P=x",
		fmt.Sprint("--duration=", s.length+2*shortestSampleGap),
		"--count=" + cmp.Or(os.Getenv("MADANG_SOAK_USERS"), "5000"),
		"--rate=" + cmp.Or(os.Getenv("MADANG_SOAK_RATE"), "300"),
		"--churn=" + cmp.Or(os.Getenv("MADANG_SOAK_CHURN"), "10"),
		"--url=mqtt://" + s.nodes[0].MQTT,
	}
	for i, n := range s.nodes {
		args = append(args, fmt.Sprint("--pid=", n.PID()))
		if i > 0 {
			args = append(args, "--nodes="+n.MQTT)
		}
	}
	t.Log("madang", strings.Join(args, " "))
	return exec.CommandContext(t.Context(), s.binary, args...)
}

// load runs the load and takes the samples. It fails the test if the check of the load fails.
func (s *messengerSoak) load(t *testing.T) *bench.Report {
	t.Helper()
	cmd := s.command(t)
	var out bytes.Buffer
	cmd.Stdout = &out
	progress, err := cmd.StderrPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	measuring, ended := make(chan struct{}), make(chan struct{})
	var last string // line of the progress, or the error
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(progress); lines.Scan(); {
			last = lines.Text()
			if last == "measuring" {
				close(measuring)
			}
		}
	}()
	select {
	case <-measuring:
		s.sampleUntil(t, ended, cmd.Process.Pid)
	case <-ended:
	}
	<-ended
	if err := cmd.Wait(); err != nil {
		t.Errorf("the load ended with %v: %s", err, last)
	}
	r := new(bench.Report)
	if err := json.Unmarshal(out.Bytes(), r); err != nil {
		t.Fatalf("the load has no report: %v", err)
	}
	return r
}

func (s *messengerSoak) sampleGap() time.Duration {
	return max(s.length/messengerSamples, shortestSampleGap)
}

// sampleUntil measures the nodes and the generator at fixed times, until the length is over or the load has ended.
// It skips a sample that fails, because a node may pause.
func (s *messengerSoak) sampleUntil(t *testing.T, ended <-chan struct{}, generator int) {
	t.Helper()
	began, tick := time.Now(), time.NewTicker(s.sampleGap())
	defer tick.Stop()
	for time.Since(began) < s.length-s.sampleGap()/2 {
		select {
		case <-tick.C:
		case <-ended:
			return
		}
		at := time.Since(began)
		if v, err := residentOf(generator); err == nil {
			s.generator.add(at, map[string]float64{resident: v})
		}
		var running sync.WaitGroup
		for i, n := range s.nodes {
			running.Go(func() {
				values, err := measureUnderLoad(n)
				if err != nil {
					t.Logf("no sample of n%d after %v: %v", i+1, at.Round(time.Second), err)
					return
				}
				s.all[i].add(at, values)
			})
		}
		running.Wait()
	}
}

// measureUnderLoad measures a node without forcing a garbage collection, which would delay the load and lower the RSS.
// The live heap follows from the goal of the next collection, which exceeds it by GOGC percent.
func measureUnderLoad(n *process.Node) (map[string]float64, error) {
	m, err := linesOf("http://"+n.Ops+"/metrics",
		"go_memstats_next_gc_bytes ", "go_gc_gogc_percent ", "go_goroutines ", "madang_connections ")
	tables, others, tablesErr := countDescriptors(n.PID())
	segments, _, segmentsErr := countOpen(n.PID(), ".wal")
	rss, rssErr := residentOf(n.PID())
	goal, percent, clients := m[0], m[1], m[3]
	return map[string]float64{
		heap: goal / (1 + percent/100) / mib, resident: rss, goroutines: m[2],
		descriptors: others - clients - segments, connected: clients, openTables: tables, openSegments: segments,
	}, errors.Join(err, tablesErr, segmentsErr, rssErr)
}

// tables returns the samples of the nodes and of the generator.
func (s *messengerSoak) tables() (tables []soakTable) {
	judged := map[string]bool{heap: true, resident: true, goroutines: true, descriptors: true}
	for i, all := range s.all {
		tables = append(tables, soakTable{of: fmt.Sprint("n", i+1), all: all, judged: judged})
	}
	return append(tables, soakTable{of: "generator", all: s.generator, judged: judged})
}

// logSixths logs the last sample of each sixth of the run.
func (s *messengerSoak) logSixths(t *testing.T) {
	t.Helper()
	slack := s.sampleGap() / 2 // a sample is a little later than its plan
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 2, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(w, "node\t\t")
	for i := range time.Duration(sixths) {
		fmt.Fprintf(w, "%v\t", (s.length * (i + 1) / sixths).Round(time.Second))
	}
	for _, table := range s.tables() {
		for _, what := range []string{heap, resident, goroutines, descriptors, connected, openTables, openSegments} {
			if all := table.all[what]; all != nil {
				fmt.Fprintf(w, "\n%s\t%s\t", table.of, what)
				for i := range time.Duration(sixths) {
					fmt.Fprintf(w, "%s\t", lastBetween(all, s.length*i/sixths+slack, s.length*(i+1)/sixths+slack))
				}
			}
		}
	}
	fmt.Fprintln(w)
	_ = w.Flush() // cannot fail for a string
	t.Logf("\n%s", text.String())
}

// lastBetween formats the last value of a series in a span of time, or returns "-" if it has none.
func lastBetween(s *series, from, to time.Duration) string {
	next, _ := slices.BinarySearch(s.at, to)
	if next == 0 || s.at[next-1] < from {
		return "-"
	}
	return fmt.Sprintf("%.0f", s.value[next-1])
}

// judge fails the test for each value that grows too much in the second half, or that has too few samples there.
func (s *messengerSoak) judge(t *testing.T, messages int) {
	t.Helper()
	tables := s.tables()
	for i, table := range tables {
		all := cmp.Or(table.all[resident], new(series))
		first, _ := slices.BinarySearch(all.at, s.length/2)
		if got, planned := len(all.at)-first, int(s.length/2/s.sampleGap()); got < max(planned/2, 2) {
			t.Errorf("%s has %d of %d samples in the second half, too few for a slope", table.of, got, planned)
		}
		tables[i].all = table.all.from(first)
		delete(tables[i].all, openTables) // they grow with the store, up to a share of the limit of open files
	}
	report(t, tables, messengerBounds(s.length), messages/2, nil)
}

// checkDeliveries adds the checks that --reconnect leaves out. A node may repeat a message if it could not commit the
// position of a user before the user returned. That needs an election, a lost connection or a long pause.
func checkDeliveries(t *testing.T, r *bench.Report, elections float64) {
	t.Helper()
	if c := r.Messenger.Churn; c == nil || c.Closed == 0 || c.CaughtUp == 0 {
		t.Errorf("no user has left and caught up: %+v; raise CHURN or RATE", c)
	}
	if *r.OutOfOrder > 0 {
		t.Errorf("%d deliveries were out of order", *r.OutOfOrder)
	}
	paused := r.AckLatency == nil || r.AckLatency.Max >= 1000
	if *r.Repeated > 0 && elections == 0 && r.Disconnected == 0 && !paused {
		t.Errorf("%d deliveries were repeated, without an election, a lost connection or a pause", *r.Repeated)
	}
}

// compareRooms waits until all nodes have the same digest of each room of some users.
func (s *messengerSoak) compareRooms(t *testing.T, users int) {
	t.Helper()
	compared := map[string]bool{}
	for i := range sampledUsers {
		user := fmt.Sprint("user-", i*users/sampledUsers)
		rooms, _ := webtest.Login(t, s.nodes[0].Web, user, "x").Must(t, "GET /rooms", nil)["rooms"].([]any)
		if len(rooms) == 0 {
			t.Fatalf("%s has no rooms", user)
		}
		for _, row := range rooms {
			room := row.(map[string]any)["room"].(string)
			sim.Eventually(t, "all nodes have the same digest of "+room, func() bool { return s.hasSameDigest(room) })
			compared[room] = true
		}
	}
	t.Logf("all nodes have the same digests of %d rooms", len(compared))
}

// hasSameDigest reports whether all nodes have the same entries in a room, and at least one.
func (s *messengerSoak) hasSameDigest(room string) bool {
	first := process.Ops(s.nodes[0].Ops).Digest(room)
	differs := func(n *process.Node) bool { return process.Ops(n.Ops).Digest(room) != first }
	return first != "" && !strings.HasPrefix(first, "0 ") && !slices.ContainsFunc(s.nodes[1:], differs)
}

// logFailure logs the last lines of each node if the test has failed.
func (s *messengerSoak) logFailure(t *testing.T) {
	if !t.Failed() {
		return
	}
	for i, n := range s.nodes {
		text := n.Log()
		t.Logf("n%d wrote, in the end:\n%s", i+1, text[max(0, len(text)-3000):])
	}
}
