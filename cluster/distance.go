package cluster

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Between near nodes, two entries or appends are in flight. Further ones would queue at a disk, where they could have
// shared a sync. Between distant nodes the time passes on the wire instead, so a window of two makes commands wait
// for nothing. The window therefore grows with the round trip, and its flights are spread evenly over that time.
const (
	distantFrom = 10 * time.Millisecond // of a round trip; each such time allows one more flight
	mostFlights = 16
)

// windowFor returns how many flights a round trip allows, and the least time between those above base.
func windowFor(base int, roundTrip time.Duration) (size int, spacing time.Duration) {
	size = max(base, min(base+int(roundTrip/distantFrom), mostFlights))
	return size, roundTrip / time.Duration(size)
}

// roundTrips estimates the round trip to a node as the shortest of the newest samples. So a busy node does not count
// as distant. Calls of add must not overlap; shortest is safe for concurrent use.
type roundTrips struct {
	samples [16]time.Duration
	count   int
	least   atomic.Int64
}

func (r *roundTrips) add(took time.Duration) {
	r.samples[r.count%len(r.samples)] = took
	r.count++
	r.least.Store(int64(slices.Min(r.samples[:min(r.count, len(r.samples))])))
}

// shortest returns the estimate, or 0 without a sample.
func (r *roundTrips) shortest() time.Duration { return time.Duration(r.least.Load()) }

func (r *roundTrips) isDistant() bool { return r.shortest() >= distantFrom }

// cargo is the size of one or more flights.
type cargo struct{ commands, bytes int }

// cargoOf returns the size of this node's commands and of the groups of other nodes.
func cargoOf(own [][]byte, forwarded []forwardedGroup) cargo {
	c := cargo{commands: len(own)}
	for _, command := range own {
		c.bytes += len(command)
	}
	for i := range forwarded {
		c.commands += len(forwarded[i].group.Commands)
		c.bytes += forwarded[i].size
	}
	return c
}

// flightWindow returns the window of the proposer. A leader takes the round trip to its most distant follower. A
// follower takes the time until the leader answers a batch. p.mu is held.
func (p *proposer) flightWindow() (size int, spacing time.Duration) {
	if p.leading {
		return windowFor(p.limits.inFlight, p.farthest())
	}
	return windowFor(p.limits.inFlight, p.batchTimes.shortest())
}

// hasRoom reports whether the window allows another flight. It exceeds Config.InFlight only while all flights together
// hold less than half an entry, so a flood queues no more commands in raft than between near nodes. p.mu is held.
func (p *proposer) hasRoom() bool {
	if p.inFlight < p.limits.inFlight {
		return true
	}
	size, _ := p.flightWindow()
	return p.inFlight < size && p.flying.commands < p.limits.share() && p.flying.bytes < p.limits.entryBytes/2
}

// isSpaced reports whether the next flight may start now. If not, it sets the timer to that time. p.mu is held.
func (p *proposer) isSpaced(wait *time.Timer) bool {
	if p.inFlight < p.limits.inFlight {
		return true
	}
	_, spacing := p.flightWindow()
	left := spacing - clock.Since(p.lastFlight)
	if left > 0 {
		wait.Reset(left)
	}
	return left <= 0
}
