package delivery

import (
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Elapsed returns the time since the Pool was made, for Answer.ReadAt. It is never 0.
func (p *Pool) Elapsed() time.Duration { return clock.Since(p.began) + 1 }

// observeDeliveries samples the delivery time of each sweep that ended in this round.
func (w *worker) observeDeliveries() {
	if len(w.sweptSince) == 0 {
		return
	}
	now := w.p.Elapsed()
	for _, since := range w.sweptSince {
		w.p.Stats.DeliveryTimes.Observe(now - since)
	}
	w.sweptSince = w.sweptSince[:0]
}
