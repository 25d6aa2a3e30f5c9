package cluster

import (
	"slices"
	"time"
)

// The limit of bytes alone admits a million small commands, and their clients would time out.
const (
	minPending  = 8       // so few commands are no queue, even for a starved node
	idlePending = 128     // the window of a node that has not been full, so that an ordinary burst does not wait
	maxPending  = 1 << 15 // from here on, callers that cannot wait are refused

	queueTime = 250 * time.Millisecond // the work that may wait in the log, beyond the unloaded commit time
	// Without any queue, a command can still wait for a free flight, for the leader's sync of the entry before it, and
	// then for its own forwarding and commit.
	commitsWithoutQueue = 4
	maxUnloadedCommit   = 2 * time.Second
	slowFlights         = 6 // in a row; fewer can be one pause of the process
)

// window is the number of waiting commands from which callers wait. It is about as many as the log has answered in the
// last span, so that an admitted command waits for one span. A fixed number would slow a fast or distant node down, or
// let every command of a slow node wait for seconds.
type window struct {
	answered float64 // in the last span
	at       time.Time
	size     uint64
	limit    uint64           // the size, or more while commands that bypass the window keep it full
	unloaded [4]time.Duration // the newest commit times that contain no queue, newest first

	// Since the last flight that took less than a span: the best rate in commands a second, and the flights in a row
	// that were clearly below it.
	bestRate  float64
	belowBest int
}

func newWindow() *window { return &window{size: idlePending, limit: idlePending} }

// span returns the time within which a command should have its result.
func (w *window) span() time.Duration {
	return queueTime + commitsWithoutQueue*min(slices.Min(w.unloaded[:]), maxUnloadedCommit)
}

// recordCommit takes the time of a flight that carried some of the pending commands. Flights behind a long queue are
// slow because of that queue, and would widen the window without end.
func (w *window) recordCommit(took time.Duration, carried, pending uint64) {
	before := w.span()
	w.recordRate(took, carried, pending)
	switch {
	case w.belowBest >= slowFlights:
		half := took / 2 // Under load, a flight also waits for the one before it.
		w.unloaded = [...]time.Duration{half, half, half, half}
	case pending <= minPending || took < slices.Min(w.unloaded[:]):
		copy(w.unloaded[1:], w.unloaded[:])
		w.unloaded[0] = took
	}
	if w.span() > 2*before { // The window has shrunk for nothing, and would need many slow commits to grow again.
		w.answered = max(w.answered, idlePending, w.bestRate*w.span().Seconds())
	}
}

// recordRate detects a disk or link that becomes slow under load. The window then shrinks, but the log may never be
// empty enough for an unloaded commit. A shorter queue keeps the rate if the queue was the cause of the delay. If the
// rate falls with the queue, the commit itself is slow.
func (w *window) recordRate(took time.Duration, carried, pending uint64) {
	if took <= w.span() {
		w.bestRate, w.belowBest = 0, 0
		return
	}
	// During the flight, the log has processed at least the carried commands, and at most the pending ones.
	least, most := float64(carried)/took.Seconds(), float64(pending)/took.Seconds()
	if most < 0.9*w.bestRate {
		w.belowBest++
	} else {
		w.bestRate, w.belowBest = max(w.bestRate, least), 0
	}
}

// recordAnswers resizes the window after the log has answered commands, and pending ones still wait.
func (w *window) recordAnswers(now time.Time, answers, pending uint64) {
	spans := now.Sub(w.at).Seconds() / w.span().Seconds() // that these answers have taken
	w.answered, w.at = w.answered*max(1-spans, 0)+float64(answers)/max(spans, 1), now
	least := uint64(minPending)
	if pending+answers < w.size { // Few answers say nothing about the capacity unless the window was full.
		least = max(least, min(w.size, idlePending))
	}
	w.size = min(max(uint64(w.answered), least), maxPending)
	// Sessions and calls do not wait for the window, so they could keep it closed for ever.
	w.limit = min(max(w.size, pending+(answers+3)/4), maxPending)
}

func (p *proposer) isOverloaded() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bytes >= p.limits.pendingBytes || p.tail-p.head >= maxPending
}

func (p *proposer) isFullLocked() bool {
	return p.bytes >= p.limits.pendingBytes || p.tail-p.head >= p.window.limit
}

// space returns nil while there is space for commands. Otherwise it returns a channel that is closed when there is
// space again.
func (p *proposer) space() <-chan struct{} {
	if full := p.full.Load(); full != nil {
		return *full
	}
	return nil
}

func (p *proposer) freeCommands() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return int(p.window.limit - min(p.tail-p.head, p.window.limit))
}

func (p *proposer) pending() (commands int, bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return int(p.tail - p.head), p.bytes
}

// setPending changes the limit at which callers wait. If the new limit leaves space, waiting callers continue.
func (p *proposer) setPending(bytes int64) {
	if bytes <= 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.limits.pendingBytes = bytes
	if full := p.full.Load(); full != nil && !p.isFullLocked() {
		p.full.Store(nil)
		close(*full)
	}
}
