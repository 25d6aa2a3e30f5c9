package cluster

import (
	"testing"
	"time"
)

func TestSlowApplyIsNoHungDisk(t *testing.T) {
	var now, wait time.Duration
	s := newStalls(&Config{
		DiskPatience: time.Second, Monotonic: func() time.Duration { return now }, StoreWait: func() time.Duration { return wait },
	})
	for _, step := range []struct {
		applying, wait time.Duration
		hangs          bool
	}{
		{time.Minute, 0, false},
		{time.Minute, time.Second - 1, false},
		{time.Minute, time.Second, true},
		{time.Second / 2, time.Minute, false}, // a compaction waits, and Apply does not
	} {
		s.begin(stallApply)
		now, wait = now+step.applying, step.wait
		if s.checkWrites(); s.hangs() != step.hangs {
			t.Errorf("%+v: the disk hangs: %v", step, s.hangs())
		}
	}
}
