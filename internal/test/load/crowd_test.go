//go:build real && linux

package load

import (
	"context"
	"crypto/tls"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	tick   = 50 * time.Millisecond
	atOnce = 32 // So many users start at the same time when they arrive in good order.
)

// arrivingCrowd is a group of phones with shared counters.
type arrivingCrowd struct {
	run         *run
	label, mode string
	routes      []string
	path        string       // of the WebSocket endpoint
	isPatient   atomic.Bool  // The phones open no second connection.
	received    atomic.Int64 // bytes of MQTT connections, with TLS

	mu      sync.Mutex
	phones  []*phone
	counts  map[string]int
	reasons map[string]int
	waits   map[string][]time.Duration
	ledger  []message // It has all acknowledged messages.
}

// newCrowd returns an empty crowd. The progress lines show it if it has a label.
func (r *run) newCrowd(label, mode string, nodes ...*crowdNode) *arrivingCrowd {
	c := &arrivingCrowd{run: r, label: label, mode: mode, path: "/mqtt?part=2048"}
	c.counts, c.reasons, c.waits = map[string]int{}, map[string]int{}, map[string][]time.Duration{}
	for _, n := range nodes {
		c.routes = append(c.routes, n.route)
	}
	r.crowds = append(r.crowds, c)
	go func() {
		for clock.Sleep(r.ctx, tick) {
			c.mu.Lock()
			phones, now := c.phones, time.Now()
			c.mu.Unlock()
			for _, p := range phones {
				p.pulse(now)
			}
		}
	}()
	return c
}

// newPhone returns a phone without a sync token or TLS ticket. Users spread evenly over the nodes, also when one fails.
func (c *arrivingCrowd) newPhone(id int) *phone {
	p := &phone{id: id, crowd: c, outbox: map[int]message{}, lanes: map[string][]int{}, endJitter: func() {}}
	p.ctx, p.leave = context.WithCancel(c.run.ctx)
	own := id % len(c.routes)
	p.routes = slices.Concat(c.routes[own:], c.routes[:own])
	if id%2 == 1 {
		slices.Reverse(p.routes[1:])
	}
	// The certificate is the run's own. Checking its chain would only cost the generator time.
	tickets := tls.NewLRUClientSessionCache(1)
	p.tls = &tls.Config{InsecureSkipVerify: true, ServerName: "localhost", ClientSessionCache: tickets}
	p.browser = sync.OnceValue(p.newBrowser)
	if c.mode == "live" {
		p.viewer = &viewer{phone: p, isGuest: id < c.run.users && id%viewersPerUser != 0}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.phones = append(c.phones, p)
	return p
}

func (c *arrivingCrowd) newPhones(first, count int) (phones []*phone) {
	for i := range count {
		phones = append(phones, c.newPhone(first+i))
	}
	return phones
}

func (c *arrivingCrowd) add(key string, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[key] += n
}

func (c *arrivingCrowd) count(key string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.counts[key]
}

// note counts an event together with its reason. The kind "wrong" fails the run.
func (c *arrivingCrowd) note(kind, reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[kind]++
	c.reasons[kind+": "+reason]++
}

func (c *arrivingCrowd) recordWait(key string, due time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts[key]++
	c.waits[key] = append(c.waits[key], time.Since(due))
}

func (c *arrivingCrowd) recordAck(m message) {
	c.recordWait("acked", m.due)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ledger = append(c.ledger, m)
}

// takeP99 returns the 99th percentile of the waits since its last call, in milliseconds.
func (c *arrivingCrowd) takeP99(key string) float64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	waits := c.waits[key]
	delete(c.waits, key)
	return percentileMS(waits, 99)
}

// percentileMS sorts the waits, and returns a percentile in milliseconds.
func percentileMS(waits []time.Duration, percent int) float64 {
	if len(waits) == 0 {
		return math.Inf(1)
	}
	slices.Sort(waits)
	return waits[len(waits)*percent/100].Seconds() * 1000
}

// start opens the app. The result is closed when the app is current for the first time.
func (p *phone) start() <-chan struct{} {
	began, started := time.Now(), make(chan struct{})
	once := sync.OnceFunc(func() {
		p.crowd.recordWait("started", began)
		close(started)
	})
	go p.stay(func(*link) { once() })
	return started
}

// visit opens the app, and closes it when it is current. The user waits for at most 30 s.
func (p *phone) visit(due time.Time) <-chan struct{} {
	impatience := time.AfterFunc(30*time.Second, p.leave)
	go p.stay(func(l *link) {
		impatience.Stop()
		p.crowd.recordWait("started", due)
		l.packet(disconnect)
		p.leave()
	})
	return p.ctx.Done()
}

// arriveInOrder starts users a few at a time, and waits until all have their rooms.
func (c *arrivingCrowd) arriveInOrder(first, count int) []*phone {
	phones := c.newPhones(first, count)
	c.isPatient.Store(true)
	defer c.isPatient.Store(false)
	c.run.during("an orderly arrival", func() { each(count, atOnce, func(i int) { c.run.wait(phones[i].start()) }) })
	return phones
}

// arriveTogether starts all users of the run within a short time, and returns at once.
func (c *arrivingCrowd) arriveTogether() []*phone {
	phones := c.newPhones(0, c.run.users)
	for i, p := range phones {
		time.AfterFunc(c.run.within*time.Duration(i)/time.Duration(len(phones)), func() { p.start() })
	}
	return phones
}

// spreadProbes lets phones that have just arrived ping at random times, as if they had been there for long.
func spreadProbes(phones []*phone) {
	for _, p := range phones {
		p.mu.Lock()
		if l := p.link; l != nil && l.stage == quiet {
			l.stageAt = time.Now().Add(-rand.N(probePeriod))
		}
		p.mu.Unlock()
	}
}

// job begins a piece of work for the node. The result is closed when that work has ended.
type job func(due time.Time) <-chan struct{}

func randomMessage(writers []*phone) job {
	return func(due time.Time) <-chan struct{} { return writers[rand.N(len(writers))].write(rand.N(rooms), due) }
}

// offer begins jobs at a fixed rate, whatever the node does. Its result stops that, and waits for the open jobs.
func (r *run) offer(perSecond float64, begin job) (finish func()) {
	ctx, stop := context.WithCancel(r.ctx)
	var offering sync.WaitGroup
	offering.Go(func() {
		var open []<-chan struct{}
		for due, isOn := time.Now(), true; isOn; isOn = clock.Sleep(ctx, time.Until(due)) {
			open = append(open, begin(due))
			due = due.Add(time.Duration(float64(time.Second) / perSecond))
		}
		for _, done := range open {
			r.wait(done)
		}
	})
	return func() {
		stop()
		r.during("the end of the offered work", offering.Wait)
	}
}

func each(count, workers int, do func(i int)) {
	var next atomic.Int64
	var all sync.WaitGroup
	for range workers {
		all.Go(func() {
			for i := int(next.Add(1)); i <= count; i = int(next.Add(1)) {
				do(i - 1)
			}
		})
	}
	all.Wait()
}
