package broker

import (
	"testing"

	"github.com/madang-chat/madang/storage"
)

func TestSysCountsManySessionsLessOften(t *testing.T) {
	for sessions, want := range map[int]int{100: 6, 30_000: 2} {
		var n sessionCounts
		scans := 0
		for tick := range int64(6) {
			_ = n.update(tick*sysEvery.Milliseconds(), func(f func(*storage.Session) bool) error {
				scans++
				for range sessions {
					f(new(storage.Session))
				}
				return nil
			})
		}
		if scans != want || n.away != float64(sessions) {
			t.Errorf("%d scans found %v of %d sessions; want %d scans", scans, n.away, sessions, want)
		}
	}
}
