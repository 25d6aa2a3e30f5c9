package app

import (
	"runtime"
	"testing"

	"github.com/madang-chat/madang/internal/memory"
)

func TestDecodersGetAThirdOfTheBudget(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(16))
	for mib, want := range map[int64]int{256: 1, 1536: 1, 3071: 1, 3072: 2, 6144: 4, 1 << 20: 8, 0: 8} {
		if got := decodersWithin(memory.Budget{Bytes: mib << 20}); got != want {
			t.Errorf("16 processors and a budget of %d MiB give %d decoders, want %d", mib, got, want)
		}
	}
}
