package support

import (
	"sync"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
)

// summariesPerSecond limits how often the calls without a login read all tickets of one desk.
const summariesPerSecond = 10

// ticketSummary is what those calls need of a desk's tickets. It is immutable.
type ticketSummary struct {
	open      int
	claimedAt map[string]int64 // log time of the newest claim, by operator
}

// ticketSummaries keeps the last summary of each desk. The zero value is ready. It is safe for concurrent use.
type ticketSummaries struct {
	mu    sync.Mutex
	desks map[string]*keptSummary
}

type keptSummary struct {
	reads   *rate.Limiter
	summary ticketSummary
	err     error
}

// get reads the tickets of a desk. Above summariesPerSecond it returns the last result.
func (s *ticketSummaries) get(store DeskState, ns string) (ticketSummary, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.desks == nil {
		s.desks = map[string]*keptSummary{}
	}
	kept := s.desks[ns]
	if kept == nil {
		kept = &keptSummary{reads: rate.NewLimiter(summariesPerSecond, summariesPerSecond)}
		s.desks[ns] = kept
	}
	if kept.reads.AllowN(clock.Now(), 1) {
		kept.summary, kept.err = summarizeTickets(store, ns)
	}
	return kept.summary, kept.err
}

func summarizeTickets(store DeskState, ns string) (ticketSummary, error) {
	summary := ticketSummary{claimedAt: map[string]int64{}}
	err := eachTicket(store, ns, func(_ string, v storage.StateValue) {
		var t ticket
		readFields(text.Member(v.JSON, "data"), &t)
		summary.open++
		summary.claimedAt[t.Operator] = max(summary.claimedAt[t.Operator], t.Claimed)
	})
	return summary, err
}
