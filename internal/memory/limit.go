// Package memory finds the memory budget of a node, and measures how much of it is in use.
//
// The budget is Go's memory limit. Go keeps garbage within that limit, but cannot free live memory. Near the limit it
// collects without pause, so a node must stop growing earlier; see Pressure.
package memory

import (
	"errors"
	"math"
	"os"
	"runtime/debug"
	"sync"

	machine "github.com/pbnjay/memory"
)

const unlimited = math.MaxInt64

// Total returns the lowest of the machine's memory, the limits of the cgroups and GOMEMLIMIT, or 0 if none is known.
// The limit of SetDefaultLimit does not lower the result.
func Total() int64 {
	system, _ := systemLimit()
	total := system.bytes
	if own := debug.SetMemoryLimit(-1); own != limitWithin(total, unlimited) {
		total = min(total, own)
	}
	if total == unlimited {
		return 0
	}
	return total
}

// managed is the state of SetDefaultLimit.
var managed struct {
	sync.Mutex

	isOn   bool
	own    int64 // Go's limit as GOMEMLIMIT or the program has set it
	chosen limit // Go's limit as this package has set it
}

// readSystem is systemLimit, except in tests.
var readSystem = systemLimit

// SetDefaultLimit gives Go a memory limit, unless it has one that fits or GOMEMLIMIT is "off". Until restore, that
// limit follows the system's limits each time a Budget is read. Only the owner of the process may call it.
func SetDefaultLimit() (restore func()) {
	old := debug.SetMemoryLimit(-1)
	manage := func(isOn bool) {
		managed.Lock()
		defer managed.Unlock()
		managed.isOn, managed.chosen = isOn, limit{}
		debug.SetMemoryLimit(old)
	}
	manage(os.Getenv("GOMEMLIMIT") != "off")
	readBudget()
	return func() { manage(false) }
}

// readBudget returns Go's memory limit and its source. After SetDefaultLimit it first fits that limit to the system.
func readBudget() (bytes int64, source string) {
	const ownSource = "GOMEMLIMIT"
	m := &managed
	m.Lock()
	defer m.Unlock()
	current := debug.SetMemoryLimit(-1)
	if !m.isOn {
		return current, ownSource
	}
	system, err := readSystem()
	if current != m.chosen.bytes {
		m.own = current
	} else if err != nil { // A node without free descriptors must not take the whole machine for its budget.
		return m.chosen.bytes, m.chosen.source
	}
	m.chosen = limit{limitWithin(system.bytes, m.own), "three quarters of " + system.source}
	if m.chosen.bytes == m.own {
		m.chosen.source = ownSource
	}
	debug.SetMemoryLimit(m.chosen.bytes)
	return m.chosen.bytes, m.chosen.source
}

// limitWithin returns own if the system has that much memory, and else three quarters of the system's. A cgroup also
// counts the kernel's socket buffers, the program's code and the child processes for previews.
func limitWithin(system, own int64) int64 {
	if own <= system {
		return own
	}
	return system / 4 * 3
}

// systemLimit returns the lowest limit of the machine and the cgroups. After an error a lower one may exist.
func systemLimit() (limit, error) {
	lowest := limit{bytes: unlimited}
	lowest.lower(int64(min(machine.TotalMemory(), unlimited)), "the machine's memory")
	err := errors.Join(lowest.lowerByCgroups(os.DirFS("/")), lowest.lowerByMeminfo(os.DirFS("/")))
	return lowest, err
}
