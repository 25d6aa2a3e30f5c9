package app

import (
	"cmp"
	"errors"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

// reclaimEvery is how often the node checks whether deleted data holds much space.
const reclaimEvery = 30 * time.Second

// keepPurging removes deleted data from the files of the store: four times per node.erase_within, and when it holds much space.
// The regular purges follow the wall clock, so restarts do not postpone them. Each node has other times, by its name.
func (a *App) keepPurging() {
	period, every := cmp.Or(a.cfg.Node.EraseWithin, 2*a.cfg.Cluster.LogAge)/4, reclaimEvery
	turn := func() int64 { return 0 }
	if period > 0 {
		every = min(every, max(period/4, time.Second))
		offset := int64(xxhash.Sum64String(a.nodeName()) % uint64(period))
		turn = func() int64 { return (clock.Now().UnixNano() + offset) / int64(period) }
	}
	t := time.NewTicker(every)
	defer t.Stop()
	for purged := turn(); ; {
		select {
		case <-t.C:
		case <-a.ctx.Done():
			return
		}
		var err error
		if now := turn(); now == purged || a.full.Load() { // a purge needs space, so on a full disk it must be worth it
			err = a.store.ReclaimSpace(a.ctx)
		} else if err = a.store.Purge(a.ctx); err == nil {
			purged = now
		}
		if err != nil && a.ctx.Err() == nil && !errors.Is(err, storage.ErrClosed) {
			a.log.Warn("deleted data was not removed from the files of the store", "err", err)
		}
	}
}
