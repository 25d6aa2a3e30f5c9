package cdn

import (
	"maps"
	"math"
	"net/netip"
	"slices"
	"time"
)

// Each viewer draws a random id of 32 bits, and reports every 14 s while the id is in the lowest share of all ids. The
// reports divided by that share estimate the viewers, with a standard error of 1/sqrt(sampleSize), about 4 %.
const (
	sampleSize   = 640
	reportKept   = 35 * time.Second // outlasts one lost report
	repeatAfter  = 5 * time.Second  // an earlier repeat of a report is ignored
	initialShare = 1.0 / 1024       // A node that restarts under a million viewers gets a thousand reports.
	shareDelay   = 6                // seconds until all viewers have seen a share, and have reported

	perOrigin   = 16  // reports of one address
	leastSample = 128 // A smaller sample gives no count, because one address could dominate it.
	maxReports  = 8 * sampleSize

	allIDs = 1 << 32
)

type report struct {
	at     time.Time
	origin netip.Addr
}

// audience estimates the viewers of one room. Each node has the reports that any node has got.
type audience struct {
	reports  map[uint32]report
	byOrigin map[netip.Addr]int
	shares   [shareDelay]float64 // of the last seconds, the newest first; 0 before the first response
	count    uint64              // the newest estimate
}

func newAudience() audience {
	return audience{
		reports:  map[uint32]report{},
		byOrigin: map[netip.Addr]int{},
		shares:   [shareDelay]float64{initialShare},
	}
}

// share returns the share of the viewers who are to report.
func (a *audience) share() float64 { return a.shares[0] }

// add reports whether the report was new enough to store.
func (a *audience) add(id uint32, origin netip.Addr, now time.Time) bool {
	known, isKnown := a.reports[id]
	switch {
	case isKnown && now.Sub(known.at) < repeatAfter:
		return false
	case isKnown:
		origin = known.origin
	case a.byOrigin[origin] >= perOrigin || len(a.reports) >= maxReports:
		return false
	default:
		a.byOrigin[origin]++
	}
	a.reports[id] = report{now, origin}
	return true
}

func (a *audience) remove(id uint32) {
	origin := a.reports[id].origin
	delete(a.reports, id)
	a.byOrigin[origin]--
	if a.byOrigin[origin] == 0 {
		delete(a.byOrigin, origin)
	}
}

// update computes the count and the next share. Call it once a second.
func (a *audience) update(now time.Time) {
	for id, r := range a.reports {
		if now.Sub(r.at) > reportKept {
			a.remove(id)
		}
	}
	ids := slices.Sorted(maps.Keys(a.reports))
	for _, id := range ids[min(len(ids), 2*sampleSize):] {
		a.remove(id)
	}
	next, complete := a.share(), slices.Min(a.shares[:]) // All viewers within the share complete have reported.
	if len(ids) > sampleSize {
		next = (float64(ids[sampleSize]) + 1) / allIDs
		complete = min(complete, next)
	}
	if complete > 0 {
		sample := len(ids)
		if complete < 1 {
			sample, _ = slices.BinarySearch(ids, uint32(complete*allIDs))
		}
		if sample >= leastSample || complete == 1 {
			a.count = uint64(math.Round(float64(sample) / complete))
		}
		if len(ids) <= sampleSize {
			next = min(1, complete*sampleSize/(float64(sample)+0.5))
		}
	}
	copy(a.shares[1:], a.shares[:])
	a.shares[0] = next
}

// weight returns for how many viewers one viewer of the sample stands.
func (a *audience) weight() uint64 { return max(1, (a.count+sampleSize/2)/sampleSize) }
