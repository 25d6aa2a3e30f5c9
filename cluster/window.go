package cluster

import (
	"math"
	"slices"
	"time"
)

// The limit of bytes alone admits a million small commands, and their clients would time out.
const (
	minPending  = 8       // so few commands are no queue, even for a starved node
	idlePending = 192     // the window of a node that has not been full, so that an ordinary burst does not wait
	maxPending  = 1 << 15 // from here on, callers that cannot wait are refused

	queueTime = 250 * time.Millisecond // the work that may wait in the log, beyond the fixed delay
	// Without any queue, a command can still wait for a free flight, for the leader's sync of the entry before it, and
	// then for its own forwarding and commit.
	delaysWithoutQueue = 4
	maxFixedDelay      = 2 * time.Second

	// turnsPending is how far a full window is exceeded because messages enter in turns. It counts as no queue.
	turnsPending = 32
	// A quicker flight may just have fallen between two pauses of a starved node. On an uneven disk a quick flight carries
	// only half of the window, so with half of queueTime the window would never grow.
	shortestProof = queueTime / 4
	proofMemory   = 4 * time.Second // after which a proven rate has faded to a third

	// A wait of up to harmlessWait needs no check, since a correct window delays commands about as much.
	harmlessWait    = 2 * queueTime
	checkDelayEvery = 10 * time.Second
)

// window is the number of waiting commands from which callers wait. It is as many as the log can answer in one span, so
// that an admitted command waits for one span. A fixed number would slow a fast or distant node down, or let every
// command of a slow node wait for seconds.
//
// A full window never has the quick flight that shows that a delay has passed, because its own queue takes the delay's
// place. So while commands wait long, the window drains from time to time, as BBR does to measure the round trip.
type window struct {
	rate   float64 // answers a second, averaged over a span
	proven float64 // the best rate of one flight, fading with time
	at     time.Time
	size   uint64
	limit  uint64 // the size, or more while commands that bypass the window keep it full

	delays [4]time.Duration // the fixed delay according to each of the newest flights; fewer could be one pause

	checkedAt time.Time // when the wait was last harmless, a flight had no queue, or a drain timed out
	drainEnd  time.Time // when the running drain times out; zero = none
}

func newWindow() *window { return &window{size: idlePending, limit: idlePending} }

// span returns the time within which a command should have its result.
func (w *window) span() time.Duration {
	return queueTime + delaysWithoutQueue*min(w.fixedDelay(), maxFixedDelay)
}

// lateAfter returns the time from which a flight is late. A full window makes flights take about one span, so a span
// that has been widened needs a margin.
func (w *window) lateAfter() time.Duration { return w.span() + 2*w.fixedDelay() }

// fixedDelay returns the part of a commit that fewer commands would not shorten, such as a sync or a round trip.
func (w *window) fixedDelay() time.Duration { return slices.Min(w.delays[:]) }

// recordCommit takes the time of a flight that carried some of the pending commands.
//
// Each flight proves a rate. If a flight is late although the log could have done all pending commands at the proven
// rate, no queue has delayed it. Any other flight only limits the fixed delay: flights behind a long queue are slow
// because of that queue, and would widen the window without end.
func (w *window) recordCommit(took time.Duration, carried, pending uint64) {
	w.proven = max(w.proven, float64(carried)/max(took, shortestProof).Seconds())
	delay := min(took, w.fixedDelay())
	// The flight must also be late without its queue, or the turns alone would pass for a delay.
	forQueue := min(took*9/10, took-w.lateAfter())
	if forQueue > 0 && float64(pending)-turnsPending < w.proven*forQueue.Seconds() {
		delay = took / 2 // Under load, a flight also waits for the one before it.
	}
	copy(w.delays[1:], w.delays[:])
	w.delays[0] = delay
	if pending > minPending+turnsPending {
		return
	}
	w.checkedAt = w.at
	if !w.drainEnd.IsZero() {
		w.drainEnd = time.Time{}
		w.recordAnswers(w.at, 0, pending) // The size from before the drain would admit one more long queue.
	}
}

// capacity returns the number of waiting commands from which callers wait now.
func (w *window) capacity() uint64 {
	if !w.drainEnd.IsZero() {
		return minPending
	}
	return w.limit
}

// scheduleDrain starts a drain when the fixed delay is due for a check. Commands that bypass the window can keep it
// from getting empty, so a drain times out when its first commands are late.
func (w *window) scheduleDrain(waiting uint64) {
	switch isDraining := !w.drainEnd.IsZero(); {
	case isDraining && w.at.After(w.drainEnd):
		w.checkedAt, w.drainEnd = w.at, time.Time{}
	case isDraining:
	case w.span() <= harmlessWait || float64(waiting) <= w.rate*harmlessWait.Seconds():
		w.checkedAt = w.at
	case w.at.Sub(w.checkedAt) > checkDelayEvery:
		w.drainEnd = w.at.Add(w.lateAfter())
	}
}

// recordAnswers resizes the window after the log has answered commands, and pending ones still wait.
func (w *window) recordAnswers(now time.Time, answers, pending uint64) {
	span, elapsed := w.span().Seconds(), now.Sub(w.at).Seconds()
	w.rate, w.at = w.rate*max(1-elapsed/span, 0)+float64(answers)/max(elapsed, span), now
	w.proven *= math.Exp(-elapsed / proofMemory.Seconds())
	least := uint64(minPending)
	if pending+answers < w.size { // Few answers say nothing about the capacity unless the window was full.
		least = max(least, min(w.size, idlePending))
	}
	w.size = min(max(uint64(max(w.rate, w.proven)*span), least), maxPending)
	// Sessions and calls do not wait for the window, so they could keep it closed for ever.
	w.limit = min(max(w.size, pending+(answers+3)/4), maxPending)
	w.scheduleDrain(pending + answers)
}
