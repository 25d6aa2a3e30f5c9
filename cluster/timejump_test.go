package cluster

import (
	"testing"
	"time"
)

func TestWhenLogTimeMayGoBack(t *testing.T) {
	const (
		day = 24 * time.Hour
		now = earliestClock + 1000*day
	)
	jumped := func(by, ago time.Duration) timeJump { return timeJump{}.followedBy(now-ago-by, now-ago) }
	for name, tc := range map[string]struct {
		time logTime
		back time.Duration
		want bool
	}{
		"a jump":                  {logTime{lastJump: jumped(day, 0)}, day, true},
		"a jump and a restart":    {logTime{lastJump: jumped(day, day).followedBy(now-time.Hour, now)}, day, true},
		"more than the jump":      {logTime{lastJump: jumped(day, 0)}, 2 * day, false},
		"an old jump":             {logTime{lastJump: jumped(day, undoWithin)}, day, false},
		"behind for under a day":  {logTime{behind: true, mono: day - 1}, day, false},
		"behind for a day":        {logTime{behind: true, mono: day}, day, true},
		"a clock that is not set": {logTime{behind: true, mono: day}, now - day, false},
		"a minute":                {logTime{awaitsLevel: true}, time.Minute, false},
	} {
		tc.time.at = now
		if got := tc.time.mayCorrect(now - tc.back); got != tc.want {
			t.Errorf("%s: %v, want %v", name, got, tc.want)
		}
	}
}
