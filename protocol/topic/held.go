package topic

import (
	"slices"
	"strings"

	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// Held is the set of a session's filters, with a limit. It is not safe for concurrent use. It belongs to the goroutine
// that reads the session's packets, so that the filters of one SUBSCRIBE count before any of them takes effect.
type Held struct {
	raw []string // sorted; most sessions have few, for which a map would take ten times the memory

	followed int // number of filters on the presence of users
}

// NewHeld returns the set of filters of a session, beginning with those that are stored.
func NewHeld(raw ...string) *Held {
	h := &Held{raw: slices.Compact(slices.Sorted(slices.Values(raw)))}
	for _, filter := range h.raw {
		h.count(filter, 1)
	}
	return h
}

// followsUser reports whether a filter has the form {ns}/users/{user}/presence.
func followsUser(filter string) bool {
	_, below, _ := strings.Cut(filter, "/")
	return strings.HasPrefix(below, "users/") && strings.HasSuffix(below, "/presence")
}

func (h *Held) count(filter string, change int) {
	if followsUser(filter) {
		h.followed += change
	}
}

// Add adds a filter, or returns a refusal if the session has reached the limit. It changes nothing if the session
// already has the filter, with or without a replay. most is the maximal number of filters, 0 = no limit.
// Filters on the presence of users count separately, so that a long list of contacts cannot crowd out an open room.
func (h *Held) Add(f Filter, most int) *problem.Problem {
	if followsUser(f.Raw) {
		return h.add(f.Raw, h.followed, most, limit.FiltersPerSession)
	}
	return h.add(f.Raw, len(h.raw)-h.followed, most, limit.FiltersPerSession)
}

// AddRaw is Add for a filter that is not parsed, and counts all filters together. The refusal names key.
func (h *Held) AddRaw(filter string, most int, key limit.Key) *problem.Problem {
	return h.add(filter, len(h.raw), most, key)
}

func (h *Held) add(filter string, used, most int, key limit.Key) *problem.Problem {
	i, again := slices.BinarySearch(h.raw, filter)
	if again {
		return nil
	}
	if most > 0 && used >= most {
		return problem.Over(problem.Limit, key, "A session has at most %d filters; unsubscribe some.", most)
	}
	h.raw = slices.Insert(h.raw, i, filter)
	h.count(filter, 1)
	return nil
}

// Remove removes the filter of an UNSUBSCRIBE, with or without a replay prefix, or a filter whose subscription failed.
func (h *Held) Remove(s string) {
	if i, found := slices.BinarySearch(h.raw, Identity(s)); found {
		h.count(h.raw[i], -1)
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
