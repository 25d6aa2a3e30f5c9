// Package memory finds the memory budget of a node, and measures how much of it is in use.
//
// The budget is Go's memory limit. Go keeps garbage within that limit, but cannot free live memory. Near the limit it
// collects without pause, so a node must stop growing earlier; see Pressure.
package memory

import (
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

const unlimited = math.MaxInt64

// Total returns the lowest of the machine's memory, the limit of the cgroup and GOMEMLIMIT, or 0 if none is known.
// The limit of SetDefaultLimit does not lower the result.
func Total() int64 {
	total := systemLimit()
	if own := debug.SetMemoryLimit(-1); own != limitWithin(total, unlimited) {
		total = min(total, own)
	}
	if total == unlimited {
		return 0
	}
	return total
}

// SetDefaultLimit gives Go a memory limit, unless it has one that fits or GOMEMLIMIT is "off". Only the owner of the
// process may call it.
func SetDefaultLimit() (restore func()) {
	old := debug.SetMemoryLimit(-1)
	if os.Getenv("GOMEMLIMIT") != "off" {
		debug.SetMemoryLimit(limitWithin(systemLimit(), old))
	}
	return func() { debug.SetMemoryLimit(old) }
}

// limitWithin returns own if the system has that much memory, and else three quarters of the system's. A cgroup also
// counts the kernel's socket buffers, the program's code and the child processes for previews.
func limitWithin(system, own int64) int64 {
	if own <= system {
		return own
	}
	return system / 4 * 3
}

func systemLimit() int64 {
	lowest := uint64(unlimited)
	for _, read := range []memlimit.Provider{memlimit.FromSystem, memlimit.FromCgroup} {
		if limit, err := read(); err == nil && limit > 0 {
			lowest = min(lowest, limit)
		}
	}
	return int64(lowest)
}
