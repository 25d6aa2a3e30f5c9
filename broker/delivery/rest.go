package delivery

import (
	"math"
	"math/bits"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// A lap over thousands of readers costs almost the same for one entry as for many. If each lap followed the last at
// once, a few messages a second would take a whole processor, and leave none for clients that connect. So the large
// rooms of a worker share a budget, and a room rests after a lap while that budget is overdrawn.

const (
	// sendCost estimates the processor time for one send over TLS, and the same for reading its acknowledgements. The
	// budget counts these instead of the elapsed time, so that a paused process does not look busy.
	sendCost = 9 * time.Microsecond
	// byteCost is the same for encrypting and copying a byte.
	byteCost = time.Nanosecond
	// startCost is the same for the handshake and the first requests of a client. The budget pays for these too, so that
	// an arriving audience does not compete with frequent laps.
	startCost = time.Millisecond
	// A room is large if its readers cost more than longLap. Smaller rooms neither rest nor use the budget.
	longLap = 800 * sendCost

	budgetShare = 1.0 / 2 // of a processor, or of the node's CPU limit if that is less
	crowdShare  = 1.0 / 8 // the same while clients wait for admission
	crowdMemory = 2 * clock.CoarseTick
	budgetBurst = time.Second // the budget that is left over from this much time can be spent at once

	// maxRest keeps the delay below the 1.5 s at which the live layout starts to skip messages.
	maxRest = 750 * time.Millisecond

	// maxRestBytes ends a rest while its entries still fit in the buffer of a socket.
	maxRestBytes = 24 << 10
	// A rest ends before it fills the windows of 1/smallWindowShare of the readers. A few small windows must not end it,
	// or one client could take the rest away from all. Such clients catch up on their own.
	smallWindowShare = 16
)

// rest is the state of a large room during a lap and after it.
type rest struct {
	began      time.Duration // start of the lap, in time of Pool.Elapsed
	until      time.Duration // end of the rest, likewise
	maxEntries uint64        // that may wait
	total      uint64        // Head.Total at the start of the lap
	timer      *time.Timer   // nil while no entries wait

	sends   int       // of the lap; one that is acknowledged counts twice
	bytes   int       // of those sends
	windows [17]int32 // readers of the lap with a window, by the number of bits of its size
}

// RecordCrowd lowers the budget for the next two ticks. Call it with each Tick while clients wait for admission.
func (p *Pool) RecordCrowd() { p.crowdUntil.Store(int64(p.Elapsed() + crowdMemory)) }

// charge takes work that has begun at some time from the budget. It returns the time in which the budget earns it.
func (w *worker) charge(work, began time.Duration) (price time.Duration) {
	share := budgetShare
	if int64(began) < w.p.crowdUntil.Load() {
		share = crowdShare
	}
	price = time.Duration(float64(work) / (share * w.p.cfg.Cores))
	w.paidUntil = min(max(w.paidUntil, began-budgetBurst), began+maxRest) + price
	return price
}

// chargeLap charges a lap that ends now, and returns how long its room rests. No rest is longer than twice the lap's
// price, so that a room does not wait for the debts of many others. Any further debt is forgiven.
func (w *worker) chargeLap(work, began, now time.Duration) time.Duration {
	longest := min(2*w.charge(work, began), maxRest)
	w.paidUntil = min(w.paidUntil, now+longest)
	return max(w.paidUntil-now, 0)
}

// prepareRest decides at the start of a lap whether the room is large.
func (w *worker) prepareRest(r *room) {
	r.rest = nil
	if st := r.state(); st != nil && time.Duration(len(r.cursors))*w.sendCost > longLap {
		r.rest = &rest{began: w.p.Elapsed(), total: st.Head.Total}
	}
}

// count records a reader that the lap has passed, whether it got entries, and their size.
func (s *rest) count(cur *cursor, wasServed bool, bytes int) {
	if s == nil {
		return
	}
	if wasServed {
		s.sends, s.bytes = s.sends+1+int(cur.qos), s.bytes+bytes
	}
	if cur.qos > 0 {
		s.windows[bits.Len64(cur.client.window.limit)]++
	}
}

// beginRest is called at the end of a lap.
func (w *worker) beginRest(r *room) {
	s := r.rest
	if s == nil {
		return
	}
	now, work := w.p.Elapsed(), time.Duration(s.sends)*w.sendCost+time.Duration(s.bytes)*byteCost
	s.until, s.maxEntries = now+w.chargeLap(work, s.began, now), math.MaxUint64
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
	if left <= 0 || st == nil || st.Head.Seq-r.lapHead >= s.maxEntries || st.Head.Total-s.total >= maxRestBytes {
		w.endRest(r)
		return false
	}
	if s.timer == nil && st.Head.Seq > r.lapHead {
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
