//go:build real && linux

package load

import (
	"fmt"
	"sync/atomic"
	"time"
)

func overloadByMessages(r *run) {
	n := r.startForCrowd("")
	c := r.newCrowd("users", r.mode, n)
	phones := c.arriveInOrder(0, r.users)
	spreadProbes(phones)
	light := r.newCrowd("light", r.mode, n)
	bystanders := light.arriveInOrder(r.users, min(r.chatters, lightUsers))
	defer func() { r.figures["lost_connections"] = float64(c.count("ended")) }()
	r.overload(n, c, "acked", 4*atOnce, randomMessage(phones), func() func() { return light.chatLightly(bystanders) })
	r.await("the return of all users", func() bool { return c.count("online") == r.users })
}

func overloadByStarts(r *run) {
	n := r.startForCrowd("")
	defer r.startChatters(n)()
	c := r.newCrowd("users", r.mode, n)
	var visits atomic.Int64
	r.overload(n, c, "started", atOnce, func(due time.Time) <-chan struct{} {
		return c.newPhone(int(visits.Add(1)) % r.users).visit(due)
	}, func() func() { return func() {} })
}

// Each light user sends a message in each period, and half a period later a ping and a read.
const (
	lightUsers  = 100
	lightPeriod = 10 * time.Second
)

// chatLightly starts the light users. Its result stops them, and records what they have waited for.
func (c *arrivingCrowd) chatLightly(phones []*phone) (finish func()) {
	if len(phones) == 0 {
		return func() {}
	}
	turn := 0
	finishChat := c.run.offer(float64(len(phones))/lightPeriod.Seconds(), func(due time.Time) <-chan struct{} {
		turn++
		reader := phones[(turn+len(phones)/2)%len(phones)]
		done, acked := make(chan struct{}), phones[turn%len(phones)].write(0, due)
		go func() {
			defer close(done)
			reader.ping()
			reader.ask("history", fmt.Sprintf(`{"room":%q,"limit":20}`, reader.room(0)))
			c.recordWait("read", due)
			c.run.wait(acked)
		}()
		return done
	})
	return func() {
		finishChat()
		f := c.run.figures
		f["light_message_p99_ms"], f["light_read_p99_ms"] = c.takeP99("acked"), c.takeP99("read")
		f["light_ping_p99_ms"], f["light_second_connections"] = c.takeP99("pong"), float64(c.count("doubts"))
	}
}

// overload measures the capacity with a fixed number of jobs in flight. It then offers three times that rate, and then
// a tenth. The counter named by key has the completed jobs. meanwhile starts other work for the time of the overload.
func (r *run) overload(
	n *crowdNode, c *arrivingCrowd, key string, inFlight int, begin job, meanwhile func() (finish func()),
) {
	f := r.figures
	defer func() { f["peak_mb"] = n.megabytes("VmHWM") }()
	rateDuring := func(load func()) float64 {
		began, before := time.Now(), c.count(key)
		load()
		return float64(c.count(key)-before) / time.Since(began).Seconds()
	}
	keepBusy := func(int) {
		for began := time.Now(); time.Since(began) < r.phase/2 && r.ctx.Err() == nil; {
			r.wait(begin(time.Now()))
		}
	}
	n.throttle()
	r.restartClock()
	inFlight = min(inFlight, r.users)
	capacity := rateDuring(func() { r.during("the capacity", func() { each(inFlight, inFlight, keepBusy) }) })
	if capacity == 0 {
		r.t.Fatal("the node has completed no job")
	}
	f["capacity_per_s"] = capacity

	var offered atomic.Int64
	finishOther := meanwhile()
	rose, completed := time.Now(), c.count(key)
	finishOverload := r.offer(3*capacity, func(due time.Time) <-chan struct{} {
		offered.Add(1)
		return begin(due)
	})
	f["completed_to_capacity"] = rateDuring(func() { r.hold("the end of the overload", r.phase) }) / capacity
	f["offered_to_capacity"] = float64(offered.Load()) / r.phase.Seconds() / capacity

	fell := time.Now()
	finishRecovery := r.offer(capacity/10, begin)
	finishOverload()
	f["throughput_per_s"] = float64(c.count(key)-completed) / time.Since(rose).Seconds() // until the backlog has ended
	finishOther()
	finishRecovery()
	f["recovery_s"], f["p99_ms_in_overload"] = time.Since(fell).Seconds(), c.takeP99(key)

	finishCalm := r.offer(capacity/10, begin)
	r.hold("the end of the low load", r.phase/10)
	finishCalm()
	f["p99_ms_after_recovery"] = c.takeP99(key)
}
