package cluster

import "time"

// The limit of bytes alone admits a million small commands, and their clients would time out.
const (
	minPending   = 1 << 12 // keeps the entries in flight full
	maxPending   = 1 << 15 // from here on, callers that cannot wait are refused
	windowMemory = time.Second
)

// window is the number of waiting commands from which callers wait: about as many as the log has answered in the last second.
// A fixed number would slow a fast node down, or exceed limits.ack_wait on a follower that gets some hundred answers a second.
type window struct {
	answered float64
	at       time.Time
}

func (w *window) record(now time.Time, answers uint64) {
	kept := max(1-now.Sub(w.at).Seconds()/windowMemory.Seconds(), 0)
	w.answered, w.at = w.answered*kept+float64(answers), now
}

func (w *window) size() uint64 { return min(max(uint64(w.answered), minPending), maxPending) }

func (p *proposer) isOverloaded() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bytes >= p.limits.pendingBytes || p.tail-p.head >= maxPending
}

func (p *proposer) isFullLocked() bool {
	return p.bytes >= p.limits.pendingBytes || p.tail-p.head >= p.window.size()
}

// space returns nil while there is space for commands. Otherwise it returns a channel that is closed when there is
// space again.
func (p *proposer) space() <-chan struct{} {
	if full := p.full.Load(); full != nil {
		return *full
	}
	return nil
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
