package cluster

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// TestSegmentSealedByAgeFreesItsSpace uses a real disk, since only that reserves space.
func TestSegmentSealedByAgeFreesItsSpace(t *testing.T) {
	dir := t.TempDir()
	sim.Always(t, func(t *testing.T) {
		cfg := DefaultConfig(dir, "a")
		cfg.SegmentBytes, cfg.LogAge = 1<<20, logAgeSteps*time.Minute
		if err := cfg.check(); err != nil {
			t.Fatal(err)
		}
		for last := uint64(3); last <= 9; last += 3 { // odd and even numbers of entries, and a start in between
			s, err := openLog(&cfg, dir, newFailure())
			if err != nil {
				t.Fatal(err)
			}
			appendEntries(t, s, last-2, last-2)
			sim.Sleep(t, time.Minute)
			appendEntries(t, s, last-1, last)
			checkEntries(t, s, 1, last)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	})
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(names) != 4 {
		t.Fatalf("segments %v, %v", names, err)
	}
	for _, name := range names[:3] {
		if info, err := os.Stat(name); err != nil || info.Size() > 2000 {
			t.Errorf("%s: %v, %v", name, info, err)
		}
	}
}
