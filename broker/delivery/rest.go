package delivery

import (
	"math"
	"math/bits"
	"slices"
	"time"
)

// A room with thousands of readers rests after each sweep. Otherwise the next sweep would follow immediately at any
// rate of messages, take a whole processor, and leave none for clients that connect. The entries of a rest share one
// send.

const (
	// sendCost estimates the processor time for one reader over TLS. The rest follows from the number of readers and not
	// from the elapsed time, so that a paused process does not look busy.
	sendCost     = 12 * time.Microsecond
	longSweep    = 10 * time.Millisecond // a room with a shorter sweep never rests
	restPerSweep = 4
	maxRest      = 500 * time.Millisecond

	// These apply while clients wait for admission. The live layout starts to skip messages at a delay of 1.5 s.
	crowdRestPerSweep = 16
	maxCrowdRest      = 750 * time.Millisecond
	crowdMemory       = time.Second

	// maxRestBytes ends a rest while its entries still fit in the buffer of a socket.
	maxRestBytes = 24 << 10
	// A rest ends before it fills the windows of 1/smallWindowShare of the readers. A few small windows must not end it,
	// or one client could take the rest away from all. Such clients catch up on their own.
	smallWindowShare = 16
)

// rest is the state of a large room between two sweeps.
type rest struct {
	until      time.Duration // of Pool.Elapsed
	maxEntries uint64        // that may wait
	total      uint64        // Head.Total at the start of the last sweep
	timer      *time.Timer   // nil while no entries wait

	windows [17]int32 // readers of the sweep with a window, by the number of bits of its size
}

// RecordCrowd lengthens the rests of the next second. Call it with each Tick while clients wait for admission.
func (p *Pool) RecordCrowd() { p.crowdUntil.Store(int64(p.Elapsed() + crowdMemory)) }

// restAfter returns how long a room rests after a sweep over the given number of readers.
func (w *worker) restAfter(readers int) time.Duration {
	work := time.Duration(readers) * w.sendCost
	switch {
	case work <= longSweep:
		return 0
	case int64(w.p.Elapsed()) < w.p.crowdUntil.Load():
		return min(crowdRestPerSweep*work, maxCrowdRest)
	default:
		return min(restPerSweep*work, maxRest)
	}
}

// prepareRest decides at the start of a sweep whether a rest follows it.
func (w *worker) prepareRest(r *room) {
	r.rest = nil
	if st := r.state(); st != nil && w.restAfter(len(r.cursors)) > 0 {
		r.rest = &rest{total: st.Head.Total}
	}
}

// countWindow records the window of a reader that the sweep has served.
func (s *rest) countWindow(cur *cursor) {
	if s != nil && cur.qos > 0 {
		s.windows[bits.Len64(cur.client.window.limit)]++
	}
}

// beginRest is called at the end of a sweep.
func (w *worker) beginRest(r *room) {
	s := r.rest
	if s == nil {
		return
	}
	s.until, s.maxEntries = w.p.Elapsed()+w.restAfter(len(r.cursors)), math.MaxUint64
	smaller := 0
	for size, readers := range s.windows {
		smaller += int(readers)
		if smaller > len(r.cursors)/smallWindowShare {
			s.maxEntries = 1 << size / 4 // at most half of the window, since the last batch may be unacknowledged
			return
		}
	}
}

// keepResting reports whether the new entries of a room wait. If so, their sweep begins at the end of the rest.
func (w *worker) keepResting(r *room) bool {
	s := r.rest
	if s == nil {
		return false
	}
	left, st := s.until-w.p.Elapsed(), r.state()
	if left <= 0 || st == nil || st.Head.Seq-r.swept >= s.maxEntries || st.Head.Total-s.total >= maxRestBytes {
		w.endRest(r)
		return false
	}
	if s.timer == nil && st.Head.Seq > r.swept {
		w.resting = append(w.resting, r)
		s.timer = time.AfterFunc(left, func() {
			w.post(func() {
				if r.rest == s && !w.stopped {
					w.endRest(r)
					w.beginSweep(r)
				}
			})
		})
	}
	return true
}

func (w *worker) endRest(r *room) {
	if r.isResting() {
		r.rest.timer.Stop()
		w.resting = slices.DeleteFunc(w.resting, func(other *room) bool { return other == r })
	}
	r.rest = nil
}

// isResting reports whether entries wait for the end of the room's rest.
func (r *room) isResting() bool { return r.rest != nil && r.rest.timer != nil }
