//go:build real && linux

package arrival

import (
	"sync/atomic"
	"time"
)

func overloadByMessages(r *run) {
	n := r.startNode(r.copyStore(r.users), "")
	c := r.newCrowd("users", r.mode, n)
	phones := c.arriveInOrder(0, r.users)
	spreadProbes(phones)
	defer func() { r.figures["lost_connections"] = float64(c.count("ended")) }()
	r.overload(n, c, "acked", 4*atOnce, randomMessage(phones))
	r.await("the return of all users", func() bool { return c.count("online") == r.users })
}

func overloadByStarts(r *run) {
	n := r.startForCrowd("")
	defer r.startChatters(n)()
	c := r.newCrowd("users", r.mode, n)
	var visits atomic.Int64
	r.overload(n, c, "started", atOnce, func(due time.Time) <-chan struct{} {
		return c.newPhone(int(visits.Add(1)) % r.users).visit(due)
	})
}

// overload measures the capacity with a fixed number of jobs in flight. It then offers three times that rate, and then
// a tenth. The counter named by key has the completed jobs.
func (r *run) overload(n *node, c *crowd, key string, inFlight int, begin job) {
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
	finishOverload := r.offer(3*capacity, func(due time.Time) <-chan struct{} {
		offered.Add(1)
		return begin(due)
	})
	f["completed_to_capacity"] = rateDuring(func() { r.hold("the end of the overload", r.phase) }) / capacity
	f["offered_to_capacity"] = float64(offered.Load()) / r.phase.Seconds() / capacity

	fell := time.Now()
	finishRecovery := r.offer(capacity/10, begin)
	finishOverload()
	finishRecovery()
	f["recovery_s"], f["p99_ms_in_overload"] = time.Since(fell).Seconds(), c.takeP99(key)

	finishCalm := r.offer(capacity/10, begin)
	r.hold("the end of the low load", r.phase/10)
	finishCalm()
	f["p99_ms_after_recovery"] = c.takeP99(key)
}
