package app

import (
	"runtime/debug"
	"testing"
)

func TestMemoryLimitLowersTheNodeMemory(t *testing.T) {
	half := nodeMemory() / 2
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(half))
	if got := nodeMemory(); got != half || half < 64<<20 {
		t.Errorf("the node has %d bytes with a limit of %d", got, half)
	}
}
