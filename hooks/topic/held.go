package topic

import (
	"slices"

	"github.com/madang-chat/madang/hooks/limit"
	"github.com/madang-chat/madang/hooks/problem"
)

// Held is the set of a session's filters, with a limit. It is not safe for concurrent use. It belongs to the goroutine
// that reads the session's packets, so that the filters of one SUBSCRIBE count before any of them takes effect.
type Held struct {
	raw []string // sorted; most sessions have few, for which a map would take ten times the memory
}

// NewHeld returns the set of filters of a session, beginning with those that are stored.
func NewHeld(raw ...string) *Held {
	return &Held{raw: slices.Compact(slices.Sorted(slices.Values(raw)))}
}

// Add adds a filter, or returns a refusal if the session has reached the limit. It changes nothing if the session
// already has the filter, with or without a replay. most is the maximal number of filters, 0 = no limit.
func (h *Held) Add(f Filter, most int) *problem.Problem {
	return h.AddRaw(f.Raw, most, limit.FiltersPerSession)
}

// AddRaw is Add for a filter that is not parsed. The refusal names key.
func (h *Held) AddRaw(filter string, most int, key limit.Key) *problem.Problem {
	i, again := slices.BinarySearch(h.raw, filter)
	if again {
		return nil
	}
	if most > 0 && len(h.raw) >= most {
		return problem.Over(problem.Limit, key, "A session has at most %d filters; unsubscribe some.", most)
	}
	h.raw = slices.Insert(h.raw, i, filter)
	return nil
}

// Remove removes the filter of an UNSUBSCRIBE, with or without a replay prefix, or a filter whose subscription failed.
func (h *Held) Remove(s string) {
	if i, found := slices.BinarySearch(h.raw, Identity(s)); found {
		h.raw = slices.Delete(h.raw, i, i+1)
	}
}

// Has reports whether the session has exactly this filter.
func (h *Held) Has(filter string) bool {
	_, found := slices.BinarySearch(h.raw, filter)
	return found
}

// Len returns the number of filters.
func (h *Held) Len() int { return len(h.raw) }
