package cluster

import (
	"testing"

	"github.com/madang-chat/madang/internal/disk"
)

// With a repeated boot number, a new command would get the stored result of an earlier one, and be lost.
func TestCopiesOfADiskGetOtherBootNumbers(t *testing.T) {
	const wrongClock, rightClock = 2e18, 1e18
	var boots [2]uint64
	for i := range boots {
		dir := t.TempDir()
		for _, wall := range []int64{wrongClock, rightClock} {
			var err error
			if boots[i], err = nextBoot(disk.OS(), dir, "a", wall); err != nil {
				t.Fatal(err)
			}
		}
	}
	if boots[0] == boots[1] {
		t.Errorf("both copies start with %d", boots[0])
	}
}
