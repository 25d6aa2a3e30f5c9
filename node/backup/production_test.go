package backup

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/storage/owner"
)

func TestChoiceOfProduction(t *testing.T) {
	const minute, day, uncertain = 60_000, 24 * 60, -1
	for name, c := range map[string]struct {
		runs  [][]int64 // for each timeline, pairs of a first and a last minute
		owner int
		since int64 // the minute of its takeover
		want  int
	}{
		"a drill has ended":                  {runs: [][]int64{{0, 100}, {10, 20}}},
		"a copy still runs":                  {runs: [][]int64{{0, 100}, {10, 101}}},
		"a copy has outlived production":     {runs: [][]int64{{0, 100}, {10, 110}}, want: uncertain},
		"that copy has taken over":           {runs: [][]int64{{0, 9}, {5, 2 * day}}, owner: 1, since: day, want: uncertain},
		"a successor":                        {runs: [][]int64{{0, 100}, {101, 102}}, want: 1},
		"a drill of a successor":             {runs: [][]int64{{0, 100}, {110, 200}, {120, 130}}, want: 1},
		"a successor beside a copy":          {runs: [][]int64{{0, 100}, {10, 200}, {110, 200}}, want: 2},
		"the original has returned":          {runs: [][]int64{{0, 100, 150, 200}, {110, 200}}, want: uncertain},
		"the original has returned briefly":  {runs: [][]int64{{0, 100, 150, 160}, {110, 200}}, want: 1},
		"an old drill during a stop":         {runs: [][]int64{{0, 100, 150, 2 * day}, {110, 120}}},
		"production's first timeline is cut": {runs: [][]int64{{10, 200}, {50, 200}}, owner: 1, want: 1},
	} {
		var catalog Catalog
		for _, runs := range c.runs {
			s := &span{timeline: timeline{name: "0-" + time.UnixMilli(runs[0]*minute).UTC().Format(startLayout)}}
			for run := range slices.Chunk(runs, 2) {
				for at := run[0]; at <= run[1]; at++ {
					s.segments, s.end = append(s.segments, segment{reach: at * minute}), at*minute
				}
			}
			catalog.spans = append(catalog.spans, s)
		}
		catalog.markers = owner.Markers{
			{Subject: markerSubject, Since: c.since*minute + 1, Timeline: catalog.spans[c.owner].name},
		}
		got := uncertain
		if chosen, isCertain := catalog.production(math.MaxInt64); isCertain {
			got = slices.Index(catalog.spans, chosen)
		}
		if got != c.want {
			t.Errorf("%s: got timeline %d, want %d", name, got, c.want)
		}
	}
}
