package backup

import (
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/storage/owner"
)

// A timeline that begins while production runs is a drill. One that begins after production has stopped is its
// successor. Names and markers show which it was, also for a cluster that is gone.

// span is the time in which a timeline was written.
type span struct {
	timeline
	segments []segment
	end      int64 // of any object, even one that is in no chain
}

// start returns the time in the name of a timeline.
func (l timeline) start() int64 {
	_, text, _ := strings.Cut(l.name, "-")
	at, _ := time.Parse(startLayout, text) // an impossible date sorts first
	return at.UnixMilli() - l.correction.excess(at.UnixMilli())
}

// ranAt reports whether the cluster was writing at a time. Where retention has deleted the log, it presumes so.
func (s *span) ranAt(at int64) bool {
	next := slices.IndexFunc(s.segments, func(g segment) bool { return g.reach > at })
	return s.start() <= at && (next == 0 || (next > 0 && s.segments[next].reach-at < runningAge.Milliseconds()))
}

// outlives reports whether the timeline went on for a while after the end of other, up to a moment.
func (s *span) outlives(other *span, by time.Duration, at int64) bool {
	return min(s.end, at)-other.end > by.Milliseconds()
}

// production returns the timeline of production at a moment, or nil if none had begun. isCertain is false if another
// timeline can be production as well.
func (c *Catalog) production(at int64) (chosen *span, isCertain bool) {
	spans := slices.DeleteFunc(slices.Clone(c.spans), func(s *span) bool { return s.start() > at })
	if len(spans) == 0 {
		return nil, true
	}
	chosen, decidedAt := c.knownProduction(spans, at)
	spans = slices.DeleteFunc(spans, func(s *span) bool { return s != chosen && s.start() < decidedAt })
	var returned []*span // went on after their successor had begun
	for _, s := range spans[slices.Index(spans, chosen)+1:] {
		if chosen.ranAt(s.start()) || chosen.outlives(s, owner.Patience, at) {
			continue
		}
		if slices.ContainsFunc(chosen.segments, func(g segment) bool { return s.start() < g.reach && g.reach <= at }) {
			returned = append(returned, chosen)
		}
		chosen = s
	}
	return chosen, !slices.ContainsFunc(spans, func(s *span) bool {
		return s.outlives(chosen, runningAge, at) || (slices.Contains(returned, s) && !chosen.outlives(s, runningAge, at))
	})
}

// knownProduction returns a timeline that was production at some time before a moment. If an admin has chosen its
// cluster, it also returns when.
func (c *Catalog) knownProduction(spans []*span, at int64) (known *span, decidedAt int64) {
	m, _ := c.markers.Owner(markerSubject)
	i := slices.IndexFunc(spans, func(s *span) bool { return s.name == m.Timeline && m.Since <= at })
	if i >= 0 && m.IsByAdmin {
		return spans[i], m.Since
	}
	// A copy for staging also takes over a day after the end of production, which does not make it production.
	isOriginal := func(s *span) bool { return s.ranAt(spans[i].start()) && s.end < m.Since }
	if i >= 0 && !slices.ContainsFunc(spans[:i], isOriginal) {
		return spans[i], 0
	}
	return spans[max(slices.IndexFunc(spans, func(s *span) bool { return !c.isWaiting(s) }), 0)], 0
}

// isWaiting reports whether the cluster of a timeline has never owned the backup.
func (c *Catalog) isWaiting(s *span) bool {
	m, isMarked := writerOf(c.markers, s.timeline)
	return isMarked && m.Since == 0
}
