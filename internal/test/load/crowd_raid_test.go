//go:build real && linux

package load

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	raidMessages = 5000
	enoughRows   = 20 // A screen with fewer rows loads older messages.
)

// raid lets a moderator clear a flood of messages before a whole audience, while the regulars write on.
func raid(r *run) {
	n, f := r.startNode(r.copyStore(0), "", "auth.guest=read", "auth.backend_only=*"), r.figures
	s := r.startShow(n)
	flood := min(raidMessages, 10*r.users)
	r.during("the flood", func() {
		each(flood, atOnce, func(int) { r.wait(s.write(time.Now())) })
	})
	c := r.newCrowd("viewers", "live", n)
	n.throttle()
	audience := c.arriveTogether()
	r.await("all viewers", func() bool { return c.count("online") == r.users })

	r.restartClock()
	cpu := n.cpu()
	var clearing sync.WaitGroup
	var erased time.Duration
	clearing.Go(func() {
		s.operator.ask("mod.clear", inLiveRoom+`,"seconds":3600}`)
		erased = time.Since(r.began)
	})
	r.awaitViewers("the clear", audience[:1], func(v *viewer) bool { return v.clearedAt > 0 })
	finishChat := r.offer(r.rate, s.write)
	r.awaitViewers("the clear", audience, func(v *viewer) bool { return v.clearedAt > 0 })
	var refills sync.WaitGroup
	var waits []time.Duration
	for _, p := range audience {
		p.mu.Lock()
		waits = append(waits, p.viewer.clearedAt-r.began.Sub(epoch))
		p.mu.Unlock()
		refills.Go(func() { p.viewer.refill(time.Second + rand.N(time.Duration(r.users)*time.Millisecond)) })
	}
	f["cleared_p99_ms"], f["cleared_worst_ms"] = percentileMS(waits, 99), float64(slices.Max(waits).Milliseconds())
	r.hold("the single deletions", r.phase)
	refills.Wait()
	finishChat()
	clearing.Wait()
	f["response_s"] = erased.Seconds()
	f["cpu_s_per_s"] = (n.cpu() - cpu) / time.Since(r.began).Seconds()
	f["refills"], f["lost_connections"] = float64(c.count("refills")), float64(c.count("ended"))
	s.recordDelaysSince(audience, r.began)
}

// refill loads the first page again after a pause, as the layout does if too few messages have come since a clear.
func (v *viewer) refill(pause time.Duration) {
	<-time.After(pause)
	v.mu.Lock()
	defer v.mu.Unlock()
	if l := v.link; l != nil && l.isReady && v.sinceClear < enoughRows {
		v.calls[v.call(l, "history", firstPage)] = "refill"
		v.crowd.add("refills", 1)
	}
}

// recordDelaysSince records the delays of the messages that the regulars have sent after a time. The clear has erased
// the earlier ones.
func (s *show) recordDelaysSince(audience []*phone, since time.Time) {
	s.regulars.mu.Lock()
	s.regulars.ledger = slices.DeleteFunc(s.regulars.ledger, func(m message) bool { return m.due.Before(since) })
	s.regulars.mu.Unlock()
	sent := s.sentMessages()
	s.awaitViewers("the last message", audience, func(v *viewer) bool { return v.lastSeq >= sent[len(sent)-1].seq })
	s.recordDelays(audience, sent, since, since)
	delete(s.figures, "ban_p50_ms")
	delete(s.figures, "ban_p99_ms")
}
