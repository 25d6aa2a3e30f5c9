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
		"a minute":                {logTime{behind: true, mono: day}, time.Minute, false},
	} {
		tc.time.at = now
		if got := tc.time.mayCorrect(now - tc.back); got != tc.want {
			t.Errorf("%s: %v, want %v", name, got, tc.want)
		}
	}
}

func TestTimeOfMostVoters(t *testing.T) {
	const s, year = time.Second, 365 * 24 * time.Hour
	for name, tc := range map[string]struct {
		clocks []time.Duration
		voters int
		want   time.Duration
		agrees bool
	}{
		"alone":                 {[]time.Duration{year}, 1, year, true},
		"one far ahead":         {[]time.Duration{year, 0, 0}, 3, 0, true},
		"one a little ahead":    {[]time.Duration{50 * s, 0}, 3, 0, true},
		"one a little behind":   {[]time.Duration{0, 50 * s, 51 * s}, 3, 50 * s, true},
		"two of five ahead":     {[]time.Duration{year, year, 0, s, 2 * s}, 5, 0, true},
		"one ahead, one silent": {[]time.Duration{year, 0}, 3, 0, false},
		"all different":         {[]time.Duration{0, year, 2 * year}, 3, 0, false},
	} {
		if got, ok := majorityClock(tc.clocks, tc.voters, holdAfter); got != tc.want || ok != tc.agrees {
			t.Errorf("%s: %v, %v; want %v, %v", name, got, ok, tc.want, tc.agrees)
		}
	}
}
