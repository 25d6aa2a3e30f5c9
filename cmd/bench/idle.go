//go:build linux

package bench

import (
	"context"
	"math"
	"time"
)

// Idle measures idle connections: how fast they are opened, and how much memory each needs.
type Idle struct {
	Target
	Connections int
	Filter      string // subscription of each client, "" = none; %i is the number of the client
	QoS         byte
	Clean       bool          // false: each client has a session that outlives its connection
	ConnRate    float64       // connections a second, 0 = as fast as the broker answers
	Hold        time.Duration // time before the memory is measured; the end of ctx also ends it
	Progress    func(string)
}

func (o *Idle) validate() error {
	return checkAll(checkCount("connections", "-c", o.Connections, 1, math.MaxInt32), checkQoS(o.QoS), checkRate("-R", o.ConnRate))
}

// Run runs the scenario and returns its results.
func (o *Idle) Run(ctx context.Context) (*Report, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	c, err := newCrowd(ctx, &o.Target, o.Progress)
	if err != nil {
		return nil, err
	}
	defer c.close()
	conns := make([]*conn, o.Connections)
	for i := range conns {
		conns[i] = &conn{ev: c, login: o.login(i, o.Clean), sub: subscription{o.expand(o.Filter, i), o.QoS}}
	}
	start := c.clock()
	if err := c.connect(ctx, conns, o.ConnRate); err != nil {
		return nil, err
	}
	took := c.clock() - start
	connected, err := measure(o.PIDs)
	if err != nil {
		return nil, err
	}
	for end := c.clock() + int64(o.Hold); c.clock() < end && ctx.Err() == nil; {
		if err := c.poll(min(longWait, time.Duration(end-c.clock()))); err != nil {
			return nil, err
		}
	}
	after, err := measure(o.PIDs)
	if err != nil {
		return nil, err
	}
	r := &Report{
		Scenario: "conn", QoS: o.QoS, Seconds: float64(took) / 1e9, ConnectsPerSecond: c.rate,
		CPUSeconds: connected.cpu - c.before.cpu, RSS: after.rss, KBPerConnection: c.each(after.rss),
	}
	c.fill(r)
	return r, nil
}
