package app

import (
	"math"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// nodeMemory returns the lowest of the machine's memory, the limit of the cgroup and GOMEMLIMIT, or 0 if none is known.
func nodeMemory() int64 {
	lowest := uint64(debug.SetMemoryLimit(-1))
	for _, read := range []memlimit.Provider{memlimit.FromSystem, memlimit.FromCgroup} {
		if limit, err := read(); err == nil && limit > 0 {
			lowest = min(lowest, limit)
		}
	}
	if lowest == math.MaxInt64 {
		return 0
	}
	return int64(lowest)
}
