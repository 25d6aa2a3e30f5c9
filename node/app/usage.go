package app

import (
	"fmt"
	"os"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

const (
	// countsAge is the shortest time between two scans of the store.
	countsAge = 5 * time.Second
	// countsAgePerRecord lengthens that time for a large store, so that the share of scans in the CPU time stays constant.
	countsAgePerRecord = time.Millisecond
	// countsWait is how long a request waits for a scan. After that it gets the previous counts.
	countsWait = 100 * time.Millisecond
)

// usage has the figures that cost too much to measure for each request.
type usage struct {
	diskFree, diskTotal, storeBytes atomic.Uint64
	suspendedPasswords              atomic.Int64

	counts atomic.Pointer[storeCounts]
	scans  chan chan struct{} // requests for a scan, each closed when it ends
}

type storeCounts struct {
	storage.Counts
	at      time.Time
	applied uint64 // before the scan
}

// isFresh reports whether no new scan is due. A quiet store needs none.
func (c *storeCounts) isFresh(applied uint64) bool {
	return c.applied == applied || clock.Since(c.at) < max(countsAge, time.Duration(c.Scanned)*countsAgePerRecord)
}

// hasData reports whether a loss of the store would cost more than the first admin's login. c may be nil.
func (c *storeCounts) hasData() bool {
	return c != nil && (c.Rooms > 0 || c.Sessions > 0 || c.Users > 1)
}

// awaitsData reports whether the alert backup_old needs a scan to learn whether the cluster has data.
func (a *App) awaitsData() bool {
	c := a.usage.counts.Load()
	applied, _ := a.store.Applied()
	isWatched := a.limited.Load().Alerts.BackupAge > 0 && a.alerts.Report().LastBackup == 0
	return isWatched && !c.hasData() && (c == nil || !c.isFresh(applied))
}

// watchStore measures the disk regularly, and scans the store when countStore asks for it.
func (a *App) watchStore() {
	u := &a.usage
	measure := func() {
		free, total, _ := a.space.measure()
		u.diskFree.Store(free)
		u.diskTotal.Store(total)
		u.storeBytes.Store(a.store.DiskBytes())
	}
	scan := func() {
		applied, _ := a.store.Applied()
		if counts, err := a.store.Count(a.ctx); err == nil {
			u.counts.Store(&storeCounts{counts, clock.Now(), applied})
		} else if a.ctx.Err() == nil {
			a.log.Warn("cannot count users, rooms and sessions", "err", err)
		}
	}
	measure()
	tick := time.NewTicker(seriesStep)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			measure()
			if a.awaitsData() {
				scan()
			}
		case done := <-u.scans:
			scan()
			close(done)
		case <-a.ctx.Done():
			return
		}
	}
}

// countStore returns the numbers of users, rooms and sessions, or nil before the first scan has ended.
func (a *App) countStore() *storeCounts {
	u := &a.usage
	applied, _ := a.store.Applied()
	if c := u.counts.Load(); c != nil && c.isFresh(applied) {
		return c
	}
	done := make(chan struct{})
	select {
	case u.scans <- done:
		select {
		case <-done:
		case <-time.After(countsWait):
		}
	default: // watchStore is busy, or has ended
	}
	return u.counts.Load()
}

// addFigures adds the load and the progress of this node to its roster entry.
func (a *App) addFigures(n *nodeEntry) {
	n.StartedAt, n.UsersOnline, n.IsBehind = a.startedAt, a.broker.UsersConnected(), a.behind() != nil
	newest := a.roster.newestApplied()
	n.Applied, _ = a.store.Applied()
	n.Lag = max(newest, n.Applied) - n.Applied
	point := a.series.newest()
	n.CPU, n.MemoryBytes = point.CPU, point.MemoryBytes
	n.DiskFree, n.DiskTotal, n.StoreBytes = a.usage.diskFree.Load(), a.usage.diskTotal.Load(), a.usage.storeBytes.Load()
}

// memoryBytes returns the resident memory of the process on Linux, and elsewhere the memory that the Go runtime holds.
func memoryBytes() uint64 {
	var size, resident uint64
	if b, err := os.ReadFile("/proc/self/statm"); err == nil {
		if _, err := fmt.Sscan(string(b), &size, &resident); err == nil {
			return resident * uint64(os.Getpagesize())
		}
	}
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	return s[0].Value.Uint64() - s[1].Value.Uint64()
}

// countSuspendedPasswords keeps the count for the alert passwords_suspended.
func (a *App) countSuspendedPasswords() {
	for isRunning := a.cfg.Auth.OIDC.IsRequired(); isRunning; isRunning = clock.Sleep(a.ctx, 5*time.Minute) {
		if n, err := a.store.CountPasswords(a.ctx, a.auth.SuspendsPassword); err == nil {
			a.usage.suspendedPasswords.Store(n)
		} else if a.ctx.Err() == nil {
			a.log.Warn("cannot count the suspended passwords", "err", err)
		}
	}
}
