//go:build linux

package chatload

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/cmd/bench"
	"github.com/madang-chat/madang/internal/clock"
)

const (
	workers     = 64               // users that connect or make calls at the same time
	setupWindow = 400              // acknowledgements and deliveries that may be outstanding during the set-up
	patience    = 10 * time.Second // without any arrival, after which the outstanding ones count as lost
	pollEvery   = 2 * time.Millisecond

	// After the set-up, a run waits at most longestRest until the server uses less than quietCores.
	quietCores  = 0.05
	longestRest = 10 * time.Second
)

// client is the connection of one user. Apart from send, its methods wait for the server's response, and only one of
// them runs at a time. A client records its acknowledgements and deliveries in the ledger.
type client interface {
	create(ctx context.Context, group *room) error // only the members may read and write the group
	listen(ctx context.Context) error              // afterwards the messages of all the user's rooms arrive
	send(m *message) error
	history(ctx context.Context, r *room) (texts []string, err error) // the newest historyPage messages
}

// Protocol connects users to one kind of server.
type Protocol struct {
	dial func(ctx context.Context, r *run, u *user) (client, error)
}

// The protocols.
var (
	Madang = Protocol{dialMadang}
	XMPP   = Protocol{dialXMPP}
)

// Server is a running server that has no rooms yet.
type Server struct {
	Protocol Protocol
	Port     int                             // on 127.0.0.1
	PIDs     []int                           // the server and its database; their descendants count too
	Tidy     func(ctx context.Context) error // runs between the set-up and the warm-up; may be nil
}

// Report has the figures of the measured part of a run.
type Report struct {
	Scenario     string         `json:"scenario"`
	Users        int            `json:"users"`
	SetupSeconds float64        `json:"setup_seconds"`
	Seconds      float64        `json:"seconds"`
	Messages     int            `json:"messages"`
	Delivered    int            `json:"delivered"`
	CPU          float64        `json:"cpu_ms_per_message"`
	PSS          uint64         `json:"pss_bytes"`
	Latency      *bench.Latency `json:"latency_ms"`
	AckLatency   *bench.Latency `json:"ack_latency_ms"`
}

// run is the state of Run.
type run struct {
	*plan
	server  Server
	ledger  ledger
	fail    context.CancelCauseFunc // ends the run, and closes its connections
	readers sync.WaitGroup
}

// Run creates the rooms in a server, sends the load and checks each message. Any fault is an error.
func Run(ctx context.Context, s Server, l Load) (*Report, error) {
	p, err := newPlan(l)
	if err != nil {
		return nil, err
	}
	ctx, fail := context.WithCancelCause(ctx)
	r := &run{plan: p, server: s, ledger: ledger{byText: map[string]*message{}}, fail: fail}
	defer r.readers.Wait()
	defer fail(nil)
	start := clock.Now()
	if err := r.setUp(ctx); err != nil {
		return nil, fmt.Errorf("set-up: %w", err)
	}
	report := &Report{Scenario: "stored", Users: l.Users, SetupSeconds: clock.Since(start).Seconds()}
	if err := r.offer(ctx, r.warmup); err != nil {
		return nil, fmt.Errorf("warm-up: %w", err)
	}
	if err := r.measure(ctx, report); err != nil {
		return nil, err
	}
	if err := r.checkHistory(ctx); err != nil {
		return nil, err
	}
	return report, nil
}

// setUp connects the users, creates the groups and writes a first message to each room.
func (r *run) setUp(ctx context.Context) error {
	connect := func(u *user) (err error) {
		u.client, err = r.server.Protocol.dial(ctx, r, u)
		return err
	}
	createGroups := func(u *user) error {
		for _, room := range u.rooms {
			if room.isDirect || room.members[0] != u {
				continue
			}
			if err := u.client.create(ctx, room); err != nil {
				return err
			}
		}
		return nil
	}
	listen := func(u *user) error { return u.client.listen(ctx) }
	for _, step := range []func(*user) error{connect, createGroups, listen} {
		if err := r.forEachUser(ctx, step); err != nil {
			return err
		}
	}
	for _, m := range r.first {
		if err := r.await(ctx, setupWindow); err != nil {
			return err
		}
		r.send(m)
	}
	if err := r.await(ctx, 0); err != nil {
		return err
	}
	return r.rest(ctx)
}

// rest lets the server finish the work that it has put off during the set-up.
func (r *run) rest(ctx context.Context) error {
	if r.server.Tidy != nil {
		if err := r.server.Tidy(ctx); err != nil {
			return err
		}
	}
	runtime.GC() // a collection of the generator during the load would count as the server's latency
	for range longestRest / time.Second {
		cpu, err := cpuDuring(r.server.PIDs, func() error {
			clock.Sleep(ctx, time.Second)
			return context.Cause(ctx)
		})
		if err != nil || cpu.Seconds() < quietCores {
			return err
		}
	}
	return nil
}

// measure sends the measured messages and fills the report.
func (r *run) measure(ctx context.Context, report *Report) error {
	start := clock.Now()
	cpu, err := cpuDuring(r.server.PIDs, func() error { return r.offer(ctx, r.measured) })
	if err != nil {
		return err
	}
	report.Seconds, report.Messages = clock.Since(start).Seconds(), len(r.measured)
	report.CPU = cpu.Seconds() * 1000 / float64(report.Messages)
	if report.PSS, err = memoryOf(r.server.PIDs); err != nil {
		return err
	}
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	report.Delivered = len(r.ledger.deliveryTimes)
	report.Latency, report.AckLatency = bench.LatencyOf(r.ledger.deliveryTimes), bench.LatencyOf(r.ledger.acknowledgeTimes)
	return nil
}

// checkHistory reads the history of each room that the warm-up or the measured part has written to. It then returns
// the faults of the whole run.
func (r *run) checkHistory(ctx context.Context) error {
	err := r.forEachUser(ctx, func(u *user) error {
		for _, room := range u.rooms {
			if len(room.messages) == 1 || room.members[len(room.members)-1] != u {
				continue
			}
			texts, err := u.client.history(ctx, room)
			if err != nil {
				return fmt.Errorf("read the history of %s: %w", room.name, err)
			}
			r.ledger.recordHistory(room, texts)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.ledger.check(slices.Concat(r.warmup, r.measured))
}

// offer sends each message when it is due, and waits for all acknowledgements and deliveries.
func (r *run) offer(ctx context.Context, messages []*message) error {
	start := clock.Now()
	for _, m := range messages {
		if !clock.Sleep(ctx, m.due-clock.Since(start)) {
			return context.Cause(ctx)
		}
		r.send(m)
	}
	return r.await(ctx, 0)
}

func (r *run) send(m *message) {
	r.ledger.recordSend(m)
	if err := m.writer.client.send(m); err != nil {
		r.fail(fmt.Errorf("%s: %w", m.writer.name, err))
	}
}

// await waits until at most limit acknowledgements and deliveries are outstanding. If nothing arrives for patience, it
// returns the faults.
func (r *run) await(ctx context.Context, limit int) error {
	last, lastArrival := 0, clock.Now()
	for {
		n := r.ledger.outstanding()
		switch {
		case n <= limit || ctx.Err() != nil:
			return context.Cause(ctx)
		case n != last:
			last, lastArrival = n, clock.Now()
		case clock.Since(lastArrival) >= patience:
			return r.ledger.check(nil)
		}
		clock.Sleep(ctx, pollEvery)
	}
}

// forEachUser calls do for all users, several at a time. The first error ends the run.
func (r *run) forEachUser(ctx context.Context, do func(*user) error) error {
	var running sync.WaitGroup
	var taken atomic.Int64
	for range workers {
		running.Go(func() {
			for i := int(taken.Add(1)) - 1; i < len(r.users) && ctx.Err() == nil; i = int(taken.Add(1)) - 1 {
				if err := do(r.users[i]); err != nil {
					r.fail(fmt.Errorf("%s: %w", r.users[i].name, err))
				}
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}
