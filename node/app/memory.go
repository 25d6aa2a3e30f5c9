package app

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/node/alert"
	"github.com/madang-chat/madang/node/config"
)

// A buffer of the node gets at most one of so many parts of the memory budget.
const (
	queueParts   = 8
	tailParts    = 16
	httpParts    = 16
	hashParts    = 8
	decoderParts = 3
	logParts     = 32
	frameParts   = 64
	tightParts   = 64 // Socket queues and recent entries each shrink to this while memory is tight.
)

const (
	hashBytes = 19 << 20 // One password hash takes this much memory.
	// A waiting client takes up to this much memory.
	waiterBytes = 24 << 10
	// A node begins one handshake a second for this much of its budget. If each holds 60 kB for two seconds, they take
	// an eighth of it.
	budgetPerHandshake = 1 << 20
	// memoryAlertTime keeps the alert open while a full node admits a client for each one that leaves.
	memoryAlertTime = 30 * time.Second
	// emptyEvery is the interval at which a node under pressure empties its caches, since they fill again.
	emptyEvery = 20 * time.Second
	// A rise of the pressure empties them earlier, but only after this pause, because a full node rises and falls often.
	emptyPause = 5 * time.Second
)

// memoryState has the budget of the node, and the last findings of watchMemory.
type memoryState struct {
	budget     atomic.Pointer[memory.Budget]
	firstBytes int64 // the budget at startup, by which the store has sized its block cache
	live       atomic.Int64
	isTight    atomic.Bool
	isAlerting atomic.Bool
	resizing   sync.Mutex // It orders the calls of resizeBuffers.
}

// watchMemory keeps the node within its memory budget, until the node stops.
func (a *App) watchMemory() {
	var lastLow, emptied time.Time
	var last memory.Pressure
	first := a.memory.budget.Load()
	if first.Bytes > 0 {
		a.useBudget(*first)
	}
	first.Watch(a.ctx, func(b memory.Budget, p memory.Pressure, live int64) {
		if b.Bytes != a.memory.budget.Load().Bytes {
			a.useBudget(b)
		}
		a.memory.live.Store(live)
		a.broker.SetPressure(p)
		isTight := p >= memory.Tight
		if a.memory.isTight.Swap(isTight) != isTight {
			a.resizeBuffers()
		}
		since := clock.Since(emptied)
		if (isTight && since >= emptyEvery) || (p > last && since >= emptyPause) {
			emptied = clock.Now()
			a.emptyCaches()
		}
		last = p
		if p >= memory.Low {
			lastLow = clock.Now()
		}
		wasLow := clock.Since(lastLow) < memoryAlertTime
		if wasAlerting := a.memory.isAlerting.Swap(wasLow); wasLow && !wasAlerting {
			a.log.Warn("the node is short of memory and refuses new MQTT connections; add memory or a node",
				"alert", alert.MemoryLow, "live_mib", live>>20, "budget_mib", b.Bytes>>20)
		}
		a.places.Relieve(p)
	})
}

// useBudget makes b the node's budget.
func (a *App) useBudget(b memory.Budget) {
	a.memory.budget.Store(&b)
	a.resizeBuffers()
	a.log.Info("memory budget", "budget_mib", b.Bytes>>20, "source", b.Source)
}

// emptyCaches empties the caches that DESIGN.md lists.
func (a *App) emptyCaches() {
	a.node.EmptyLogCache()
	a.store.EmptyCaches()
	a.broker.EmptyCaches()
}

// resizeBuffers applies the limits that depend on the memory.
func (a *App) resizeBuffers() {
	a.memory.resizing.Lock()
	defer a.memory.resizing.Unlock()
	c := a.fittedConfig()
	a.broker.SetLimits(a.brokerLimits(c))
	a.node.SetPendingBytes(pendingBytes(&c.Limits))
	a.store.SetTailBytes(c.Limits.TailBytes)
	b, share := a.memory.budget.Load(), 1.0
	a.node.SetLogCacheBytes(b.Fit(cluster.LogCacheBytes, logParts))
	a.broker.SetFrameBytes(b.Fit(0, frameParts))
	if b.Bytes < a.memory.firstBytes {
		share = float64(b.Bytes) / float64(a.memory.firstBytes)
	}
	if a.memory.isTight.Load() {
		share /= 2
	}
	a.store.SetBlockCacheShare(share)
}

// fittedConfig returns the configuration with buffers that fit the budget. An operator's sizes hold until memory is
// tight.
func (a *App) fittedConfig() *config.Config {
	c := *a.limited.Load()
	l, m := &c.Limits, a.memory.budget.Load()
	if c.Source("limits.outbound_bytes").Layer == config.Default {
		l.OutboundBytes = m.Fit(l.OutboundBytes, queueParts)
	}
	if c.Source("limits.pending_bytes").Layer == config.Default {
		l.PendingBytes = min(l.PendingBytes, max(m.Fit(l.PendingBytes, queueParts), 2*l.LargestMessage(), mostEntry))
	}
	if c.Source("limits.tail_bytes").Layer == config.Default {
		l.TailBytes = m.Fit(l.TailBytes, tailParts)
	}
	if c.Source("limits.connect_queue").Layer == config.Default {
		l.ConnectQueue = int(m.Fit(int64(l.ConnectQueue)*waiterBytes, queueParts) / waiterBytes)
	}
	if a.memory.isTight.Load() {
		l.OutboundBytes, l.TailBytes = m.Fit(l.OutboundBytes, tightParts), m.Fit(l.TailBytes, tightParts)
	}
	return &c
}

// hashConcurrency returns how many passwords the node hashes at once. A small container may see many processors.
func (a *App) hashConcurrency() int {
	if n := a.cfg.Auth.HashConcurrency; n != 0 {
		return n
	}
	return jobsWithin(*a.memory.budget.Load(), hashParts, hashBytes)
}

// decodersWithin returns how many pictures the node decodes at once. The child processes are outside Go's memory limit,
// and a third of the budget is what the default budget leaves of the container.
func decodersWithin(b memory.Budget) int { return jobsWithin(b, decoderParts, picture.ChildMemory) }

// jobsWithin returns how many jobs of a size fit half of the processors and one part of the budget, but at least 1.
func jobsWithin(b memory.Budget, parts, size int64) int {
	wanted := int64(max(runtime.GOMAXPROCS(0)/2, 1))
	return int(max(b.Fit(wanted*size, parts)/size, 1))
}
