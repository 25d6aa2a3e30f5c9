//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"
)

// Hostile measures how much hostile clients affect other clients. Readers of a room get messages at a fixed rate,
// alternately without and with a storm or flood. So both parts come from the same run. The hostile clients have their
// own loop and goroutine, so that they do not delay the measured clients within the generator.
type Hostile struct {
	Target
	Readers    int
	Publishers int
	Rate       float64 // messages a second of all publishers together
	Size       int
	SendTopic  string
	ReadTopic  string

	// Sessions is the number of clients in a storm. Their stored sessions subscribe to SessionTopic. All connections
	// are cut at once. The clients reconnect immediately and without back-off, until all are connected.
	Sessions     int
	SessionTopic string // %i is the number of the client

	// Floods is the number of clients that send the same message as fast as their sockets take it. They do not wait
	// for acknowledgements. When the broker disconnects them, they reconnect at once.
	Floods       int
	FloodTopic   string
	FloodMessage string

	// At is the address for the hostile clients; an empty Host means the measured broker. With another broker on the
	// same machine, the run shows the effect of the load on the machine, without the measured broker.
	At struct {
		Host string
		Port uint16
	}

	Turns int
	// duration of a part without hostile clients, and of a part with a flood; a storm lasts until all clients are
	// connected
	Each     time.Duration
	Progress func(string)

	awaitsSamples bool // for tests on a busy machine: a part also lasts until it has something to report
}

const stormPatience = 2 * time.Minute // time for all sessions to reconnect

func (o *Hostile) validate() error {
	if o.Sessions == 0 && o.Floods == 0 {
		return optionf("no hostile clients: --sessions or --floods must be at least 1")
	}
	return checkAll(
		checkCount("readers", "-c", o.Readers, 1, math.MaxInt32), checkCount("publishers", "--publishers", o.Publishers, 1, maxPublishers),
		checkCount("sessions", "--sessions", o.Sessions, 0, math.MaxInt32), checkCount("floods", "--floods", o.Floods, 0, math.MaxInt32),
		checkCount("turns", "--turns", o.Turns, 1, 1000), checkRate("--rate", o.Rate), period{0, o.Each}.check(),
		checkCount("bytes per message", "-s", o.Size, stampLen, maxSize),
	)
}

// phase contains the results of the measured clients, either without or with hostile clients.
type phase struct {
	live        histogram
	delivered   int64
	nanoseconds int64
	cpu         float64
}

func (h *phase) perSecond() float64    { return per(float64(h.delivered), h.nanoseconds) }
func (h *phase) cpuPerSecond() float64 { return per(h.cpu, h.nanoseconds) }

// hostile is a run of Hostile with its measured clients. Readers have the numbers from 0 upwards, publishers those
// from noPublisher-1 downwards.
type hostile struct {
	*crowd
	o          *Hostile
	mob        *mob
	stamps     *stamper
	publishers []publisher
	orders     []order
	alone      phase
	beside     phase
	measured   *phase // alone or beside

	begin        int64
	lastProgress int64 // when the last message arrived
	sent         int64
	arrived      int64
	late         uint64
	repeats      uint64
	acks         uint64
	payload      []byte
	packet       []byte
}

// Run runs the scenario and returns its results.
func (o *Hostile) Run(ctx context.Context) (*Report, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	c, err := newCrowd(ctx, &o.Target, o.Progress)
	if err != nil {
		return nil, err
	}
	defer c.close()
	r := &hostile{crowd: c, o: o, stamps: newStamper()}
	r.measured = &r.alone
	if err := r.build(ctx); err != nil {
		return nil, err
	}
	if r.mob, err = newMob(ctx, o); err != nil {
		return nil, err
	}
	defer r.mob.close()
	ctx, stop := r.mob.start(ctx)
	defer stop()
	rep := &Report{Scenario: "hostile", QoS: 1}
	r.begin = r.clock()
	var stormed time.Duration
	for range o.Turns {
		end := r.clock() + int64(o.Each)
		if err := r.phase(ctx, &r.alone, func() bool { return r.now >= end }); err != nil {
			return nil, err
		}
		r.mob.beginAttack()
		end = r.clock() + int64(o.Each)
		err := r.phase(ctx, &r.beside, func() bool { return r.mob.allBack() && (o.Floods == 0 || r.now >= end) })
		if err != nil {
			return nil, err
		}
		stormed += r.mob.endAttack()
	}
	after, err := measure(o.PIDs)
	if err != nil {
		return nil, err
	}
	if err := r.until(ctx, func() bool { return r.arrived >= r.sent*int64(o.Readers) || r.now-r.lastProgress > int64(r.o.giveUp) }); err != nil {
		return nil, err
	}
	r.locked(func() {
		rep.Published, rep.Acked = uint64(r.sent), r.acks
		rep.LiveBefore, rep.LiveDuring = r.alone.live.latency(), r.beside.live.latency()
		rep.AlonePerSecond, rep.BesidePerSecond = r.alone.perSecond(), r.beside.perSecond()
		rep.AloneCPU, rep.BesideCPU = r.alone.cpuPerSecond(), r.beside.cpuPerSecond()
		rep.Delivered, rep.Lost = uint64(r.arrived), new(r.sent*int64(o.Readers)-r.arrived)
		rep.OutOfOrder, rep.Repeated = new(r.late), new(r.repeats)
		rep.Seconds, rep.CPUSeconds, rep.RSS = float64(r.alone.nanoseconds+r.beside.nanoseconds)/1e9, r.alone.cpu+r.beside.cpu, after.rss
		if o.Sessions > 0 {
			rep.DrainSeconds = stormed.Seconds() / float64(o.Turns)
		}
	})
	r.fill(rep)
	r.mob.report(rep)
	rep.Connections = o.Readers + o.Publishers + o.Sessions + o.Floods
	return rep, nil
}

func (r *hostile) build(ctx context.Context) error {
	o := r.o
	var conns []*conn
	for i := range o.Readers {
		conns = append(conns, &conn{ev: r, login: o.login(i, true), number: i, sub: subscription{o.ReadTopic, 1}})
		r.orders = append(r.orders, newOrder(o.Publishers))
	}
	for i := range o.Publishers {
		p := publisher{conn: &conn{ev: r, login: o.login(o.Readers+i, true), number: noPublisher - 1 - i}, n: make([]uint32, 1)}
		r.publishers = append(r.publishers, p)
		conns = append(conns, p.conn)
	}
	return r.connect(ctx, conns, 0)
}

// phase publishes until over returns true, and adds the results to h. over is called under mu.
func (r *hostile) phase(ctx context.Context, h *phase, over func() bool) error {
	from := r.clock()
	before, err := measure(r.o.PIDs)
	if err != nil {
		return err
	}
	r.locked(func() { r.measured = h })
	for done := false; !done; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		wait, why := longWait, error(nil)
		r.locked(func() {
			r.tick()
			if done = over() && (!r.o.awaitsSamples || r.hasSamples(h)); done {
				return
			}
			wait, why = r.postDue(), r.endedWhy
		})
		switch {
		case why != nil:
			return why
		case r.clock()-from > int64(stormPatience):
			return fmt.Errorf("after %v %s", stormPatience, r.mob)
		case done:
			continue
		}
		if err := r.poll(wait); err != nil {
			return err
		}
	}
	after, err := measure(r.o.PIDs)
	h.nanoseconds += r.clock() - from
	h.cpu += after.cpu - before.cpu
	return err
}

// hasSamples reports whether a phase has a delivery, and its flood an acknowledgement.
func (r *hostile) hasSamples(h *phase) bool {
	return h.delivered > 0 && (h == &r.alone || r.o.Floods == 0 || r.mob.acks.Load() > 0)
}

func (r *hostile) postDue() time.Duration {
	for range batch {
		due := r.begin + int64(float64(r.sent)/r.o.Rate*1e9)
		p := &r.publishers[r.sent%int64(len(r.publishers))]
		switch now := r.tick(); {
		case due > now:
			return min(time.Duration(due-now), longWait)
		case p.conn.backlog() > maxBacklog || p.acks.full():
			return time.Millisecond
		}
		i := int(r.sent % int64(len(r.publishers)))
		r.sent++
		p.n[0]++
		r.payload = r.stamps.append(r.payload[:0], stamp{due, i, 0, p.n[0], uint64(r.sent)}, r.o.Size)
		r.packet = appendPublish(r.packet[:0], p.conn.login.version, r.o.SendTopic, r.payload, 1, p.acks.add(r.sent), false)
		p.conn.send(r.packet)
	}
	return 0
}

func (r *hostile) message(c *conn, p *publication) {
	st, ok := r.stamps.find(p.rest)
	if !ok || c.number < 0 || st.publisher >= len(r.publishers) {
		return
	}
	switch r.orders[c.number].take(st.publisher, st.n) {
	case repeated:
		r.repeats++
		return
	case tooLate:
		r.late++
	}
	r.arrived++
	r.lastProgress = r.now
	r.measured.delivered++
	r.measured.live.add(r.now - st.due)
}

func (r *hostile) acked(c *conn, id uint16, code byte) {
	if c.number >= noPublisher {
		return
	}
	if _, ok := r.publishers[noPublisher-1-c.number].acks.settle(id); !ok {
		return
	}
	r.acks++
	if code >= 0x80 {
		c.fail(errors.New("a message of a measured publisher was refused: " + reason(code)))
	}
}

var _ events = (*hostile)(nil)
