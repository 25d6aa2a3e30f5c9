package alert

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/node/config"
)

// world is a cluster of monitors without raft. A node has a leader while it is connected to a majority.
type world struct {
	t *testing.T

	mu       sync.Mutex
	nodes    map[string]*testNode
	members  []string
	cuts     map[string]bool // by the names of both nodes
	isDown   bool            // the receiver
	settings config.Alerts
	notices  []*notice
	arrivals []time.Time
}

type testNode struct {
	*Monitor // nil = it does not run
	cancel   context.CancelFunc
	log      *slog.Logger
	file     memoryFile
	facts    Facts
	isOld    bool // of a release without alerts
	hasNoKey bool
}

type memoryFile struct {
	mu      sync.Mutex
	content []byte
	err     error
	hang    chan struct{} // not nil = writes wait for it
}

func (f *memoryFile) Read() ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.content == nil {
		return nil, fs.ErrNotExist
	}
	return f.content, nil
}

func (f *memoryFile) Write(content []byte) error {
	if f.hang != nil {
		<-f.hang
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.content = content
	}
	return f.err
}

// story runs f in a world with the members n1 to nN, none of which runs yet.
func story(t *testing.T, name string, members int, f func(w *world)) {
	sim.Run(t, name, func(t *testing.T) {
		sim.Only(t)
		w := &world{t: t, nodes: map[string]*testNode{}, cuts: map[string]bool{}}
		for i := range members {
			name := fmt.Sprint("n", i+1)
			w.nodes[name], w.members = &testNode{}, append(w.members, name)
		}
		go func() {
			for tick := time.Tick(time.Second); t.Context().Err() == nil; <-tick {
				w.exchange()
			}
		}()
		f(w)
	})
}

func (w *world) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) send(_ context.Context, n *notice) (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.isDown {
		return "", errors.New("451 try again")
	}
	w.notices, w.arrivals = append(w.notices, n), append(w.arrivals, time.Now())
	return "250", nil
}

// open makes the monitor of a node, and does not run it.
func (w *world) open(name string) *Monitor {
	n, errorLog := w.nodes[name], new(ErrorLog)
	channels := &Channels{settings: Settings{Alerts: w.settings}}
	if !n.isOld && !n.hasNoKey {
		channels.senders = map[string]sender{byMail: w.send}
	}
	n.log = errorLog.Wrap(slog.New(slog.NewTextHandler(new(bytes.Buffer), nil))) // a DiscardHandler would turn all levels off
	return New(Config{Node: name, Channels: channels, File: &n.file, Errors: errorLog, Logger: n.log, Facts: func() Facts {
		w.mu.Lock()
		defer w.mu.Unlock()
		facts := n.facts
		facts.Members = slices.Clone(w.members)
		return facts
	}})
}

// start starts nodes 1.3 s apart, so that they evaluate at different moments.
func (w *world) start(names ...string) {
	for _, name := range names {
		n, m := w.nodes[name], w.open(name)
		ctx, cancel := context.WithCancel(w.t.Context())
		w.change(func() { n.Monitor, n.cancel, n.facts.IsStarting, n.facts.LeaderLost = m, cancel, true, time.Now() })
		go m.Run(ctx)
		w.wait(1300 * time.Millisecond)
	}
}

func (w *world) startAll() {
	w.start(w.members...)
	w.wait(time.Minute)
}

func (w *world) kill(names ...string) {
	for _, name := range names {
		w.nodes[name].cancel()
		w.change(func() { w.nodes[name].Monitor = nil })
	}
}

func (w *world) stop(name string) {
	w.nodes[name].AnnounceStop()
	w.exchange()
	w.nodes[name].Close()
	w.kill(name)
}

// exchange passes the reports between the nodes as JSON, and decides who has a leader.
func (w *world) exchange() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for name, to := range w.nodes {
		if to.Monitor == nil {
			continue
		}
		connected := 1
		for other, from := range w.nodes {
			if from == to || from.Monitor == nil || w.cuts[min(name, other)+max(name, other)] {
				continue
			}
			connected++
			var report *Report
			if data, err := json.Marshal(from.Report()); !from.isOld && (err != nil || json.Unmarshal(data, &report) != nil) {
				w.t.Errorf("the report does not travel: %s, %v", data, err)
			}
			to.Hear(other, report)
		}
		if 2*connected > len(w.members) {
			to.facts.LeaderLost, to.facts.IsStarting = time.Time{}, false
		} else if to.facts.LeaderLost.IsZero() {
			to.facts.LeaderLost = time.Now()
		}
	}
}

func (w *world) wait(d time.Duration) { sim.Sleep(w.t, d) }

// expect lets latest seconds pass. Exactly the wanted notices must arrive, none before earliest seconds.
// A notice has the form "SENDER STATE NAME NODE".
func (w *world) expect(earliest, latest time.Duration, want ...string) []*notice {
	w.t.Helper()
	began := time.Now()
	w.wait(latest * time.Second)
	w.mu.Lock()
	defer w.mu.Unlock()
	var got []string
	for i, n := range w.notices {
		got = append(got, strings.TrimSpace(strings.Join([]string{n.sender, n.state, n.Name, n.Node}, " ")))
		if after := w.arrivals[i].Sub(began); earliest > 0 && after < earliest*time.Second {
			w.t.Errorf("%q came after %v, before %d s", got[i], after, earliest)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		w.t.Fatalf("within %d s came %q, want %q", latest, got, want)
	}
	notices := w.notices
	w.notices, w.arrivals = nil, nil
	return notices
}

func (w *world) expectNone(seconds time.Duration) {
	w.t.Helper()
	w.expect(0, seconds)
}

// expectList checks the alerts and the silent nodes that a node lists.
func (w *world) expectList(node, want string) {
	w.t.Helper()
	alerts, silent := w.nodes[node].List()
	var names []string
	for _, a := range alerts {
		names = append(names, a.Name+"/"+a.Node)
	}
	slices.Sort(names)
	if got := fmt.Sprint(names, silent); got != want {
		w.t.Errorf("%s lists %s, want %s", node, got, want)
	}
}
