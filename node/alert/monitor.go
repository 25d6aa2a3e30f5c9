package alert

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
)

const heartbeatEvery = time.Minute

// Config configures New. All fields are required.
type Config struct {
	Node     string
	Channels *Channels
	Facts    func() Facts // must not wait for the disk or for other nodes
	File     File
	Errors   *ErrorLog
	Logger   *slog.Logger
}

// Monitor evaluates and sends the alerts of one node. Its methods are safe for concurrent use.
type Monitor struct {
	cfg       Config
	startedAt time.Time
	report    atomic.Pointer[Report]
	changed   chan struct{} // 1-buffered: the state must be saved
	written   chan []byte   // holds the last content of the file; taking it is the right to write
	queues    map[string]*queue

	mu         sync.Mutex // also guards the items of the queues
	channels   *Channels
	state      state
	members    []string // sorted
	peers      map[string]*peer
	faults     map[subject]*fault
	records    map[recordKey]Record
	dueSince   map[change]time.Time
	positions  []uint64 // the highest applied index of the other nodes at the last evaluations
	refusals   recentRefusals
	overload   overload
	summary    *summary // the newest; nil = none yet
	summaryAt  time.Time
	panics     uint64 // that summaries have counted
	isStopping bool

	leaderlessAt     time.Time // when no_leader was last open
	isOutageReported bool      // another node has reported that this one was away before its start
}

// New returns a Monitor with the state of its file. Run does the work.
func New(cfg Config) *Monitor {
	m := &Monitor{
		cfg: cfg, startedAt: clock.Now(), changed: make(chan struct{}, 1), written: make(chan []byte, 1), channels: cfg.Channels,
		queues: map[string]*queue{byMail: {wake: make(chan struct{}, 1)}, byWebhook: {wake: make(chan struct{}, 1)}},
		peers:  map[string]*peer{}, records: map[recordKey]Record{},
	}
	m.written <- nil
	m.load(m.startedAt)
	m.updateReportLocked()
	return m
}

// SetChannels replaces the receivers and the settings.
func (m *Monitor) SetChannels(c *Channels) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.channels = c
	m.updateReportLocked()
}

func (m *Monitor) currentChannels() *Channels {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.channels
}

// Run evaluates the alerts and sends their notices until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	m.begin()
	go m.keepSaving(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	for channel := range m.queues {
		running.Go(func() { m.deliver(ctx, channel) })
	}
	running.Go(func() { m.keepBeating(ctx) })
	tick := time.NewTicker(evaluateEvery)
	defer tick.Stop()
	for ctx.Err() == nil {
		last := clock.Now()
		m.evaluate()
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
		if clock.Since(last) > 3*evaluateEvery { // the process was paused: it must hear the other nodes first
			clock.Sleep(ctx, evaluateEvery)
		}
	}
}

// begin records that the node runs, and counts a crash if the last run did not end on request.
func (m *Monitor) begin() {
	panics := m.cfg.Facts().Panics
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state.IsRunning {
		m.state.Crashes++
	}
	m.state.IsRunning, m.panics = !m.isStopping, panics
	m.commitLocked()
}

func (m *Monitor) evaluate() {
	facts := m.cfg.Facts()
	now := clock.Now()
	m.mu.Lock()
	before := m.faults
	if !m.isStopping {
		m.members = slices.Sorted(slices.Values(facts.Members))
		maps.DeleteFunc(m.peers, func(name string, p *peer) bool { return !p.isHeard(now) && !slices.Contains(m.members, name) })
		if m.state.Crashes > 0 && now.Sub(m.startedAt) >= stableAfter {
			m.state.Crashes = 0
			wakeup.Send(m.changed)
		}
		m.summarizeErrorsLocked(facts.Panics, now)
		m.findFaultsLocked(&facts, now)
		m.queueDueLocked(now)
		m.updateReportLocked()
	}
	after := m.faults
	m.mu.Unlock()
	m.logChanges(before, after)
}

func (m *Monitor) logChanges(before, after map[subject]*fault) {
	for s, f := range after {
		if old := before[s]; f.isOpen && (old == nil || !old.isOpen) {
			m.cfg.Logger.Warn("alert opened", "alert", s.name, "peer", s.node, "text", f.text, "remedy", f.alert().Remedy())
		}
	}
	for s, f := range before {
		if f.isOpen && after[s] == nil {
			m.cfg.Logger.Info("alert ended", "alert", s.name, "peer", s.node)
		}
	}
}

// keepBeating calls the heartbeat URL each minute while the node knows a leader.
func (m *Monitor) keepBeating(ctx context.Context) {
	tick := time.NewTicker(heartbeatEvery)
	defer tick.Stop()
	for isFailing := false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if c := m.currentChannels(); c.heartbeat != nil && m.cfg.Facts().takesWrites() {
			_, err := c.beat(ctx)
			if err != nil && !isFailing && ctx.Err() == nil {
				m.cfg.Logger.Warn("cannot call alerts.heartbeat_url; check with `madang alert test`", "err", err)
			}
			isFailing = err != nil
		}
	}
}

// Result is the outcome of a test of one channel.
type Result struct {
	Channel string
	OK      bool
	Answer  string // of the receiver, or the error
}

// Test sends a test notice by each channel, calls the heartbeat URL, and returns the answers. It does not retry.
func (m *Monitor) Test(ctx context.Context) []Result {
	now := clock.Now()
	a := Alert{Name: "test", Node: m.cfg.Node, Since: now.UnixMilli(), Text: "This is a test of the alerts. Nothing is wrong."}
	m.mu.Lock()
	n, channels := m.newNoticeLocked(trial, a, "", now), m.channels
	m.mu.Unlock()
	senders := maps.Clone(channels.senders)
	if channels.heartbeat != nil {
		senders["heartbeat"] = func(ctx context.Context, _ *notice) (string, error) { return channels.beat(ctx) }
	}
	results := make([]Result, len(senders))
	var sending sync.WaitGroup
	for i, channel := range slices.Sorted(maps.Keys(senders)) {
		sending.Go(func() {
			answer, err := senders[channel](ctx, n)
			if err != nil {
				answer = err.Error()
			}
			results[i] = Result{Channel: channel, OK: err == nil, Answer: oneLine(answer)}
		})
	}
	sending.Wait()
	return results
}
