package topic

import (
	"github.com/madang-chat/madang/hooks/limit"
	"github.com/madang-chat/madang/hooks/problem"
)

// Held is the set of a session's filters, with a limit. It is not safe for concurrent use. It belongs to the goroutine
// that reads the session's packets, so that the filters of one SUBSCRIBE count before any of them takes effect.
type Held struct {
	raw map[string]struct{}
}

// NewHeld returns the set of filters of a session, beginning with those that are stored.
func NewHeld(raw ...string) *Held {
	h := new(Held)
	for _, r := range raw {
		h.add(r)
	}
	return h
}

func (h *Held) add(raw string) {
	if h.raw == nil {
		h.raw = map[string]struct{}{}
	}
	h.raw[raw] = struct{}{}
}

// Add adds a filter, or returns a refusal if the session has reached the limit. It changes nothing if the session
// already has the filter, with or without a replay. most is the maximal number of filters, 0 = no limit.
func (h *Held) Add(f Filter, most int) *problem.Problem {
	if _, again := h.raw[f.Raw]; again {
		return nil
	}
	if most > 0 && len(h.raw) >= most {
		return problem.Over(problem.Limit, limit.FiltersPerSession, "A session has at most %d filters; unsubscribe some.", most)
	}
	h.add(f.Raw)
	return nil
}

// Remove removes the filter of an UNSUBSCRIBE, with or without a replay prefix, or a filter whose subscription failed.
func (h *Held) Remove(s string) { delete(h.raw, Identity(s)) }

// Len returns the number of filters.
func (h *Held) Len() int { return len(h.raw) }
