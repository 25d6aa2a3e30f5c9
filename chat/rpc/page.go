package rpc

import (
	"cmp"

	"github.com/madang-chat/madang/protocol/problem"
)

// pageBytes is the total size of the entries of a page over HTTP. The first entry may be larger.
const pageBytes = 1 << 20

// PageSize is the maximal size of a page as JSON. Params of calls that return pages embed it.
type PageSize struct {
	budget int // bytes; 0 = the default
}

// PageOf returns a size of that many bytes.
func PageOf(bytes int) PageSize { return PageSize{bytes} }

func (p *PageSize) limitPage(bytes int) { p.budget = bytes }

// Bytes returns the size that the page may have. It is smaller for an rpc than for HTTP.
func (p *PageSize) Bytes() int { return cmp.Or(p.budget, pageBytes) }

// PageLimit returns how many items a page may have: def for a limit of 0, and never more than most.
func PageLimit(limit, def, most int) (int, error) {
	switch {
	case limit < 0:
		return 0, problem.New(problem.BadPayload, "limit must be between 1 and %d.", most)
	case limit == 0:
		return def, nil
	}
	return min(limit, most), nil
}

// CountFitting returns how many of the items fit on a page of that many bytes: at least one, so that clients can go on.
func CountFitting[T any](items []T, budget int) int {
	for i := range items {
		b, err := Encode(items[i])
		if budget -= len(b) + 1; i > 0 && (budget < 0 || err != nil) {
			return i
		}
	}
	return len(items)
}
