package app

import (
	"fmt"
	"strconv"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/since"
)

// A node serves clients and runs its jobs only from since.Floor on. An empty store and the store of a single node get
// there by a command of the log. A member of a larger cluster cannot, because the others may run an older release.

// floorFile holds the floor against which checkFloor has accepted the data directory.
const floorFile = "floor"

// checkFloor refuses the data of a cluster member that is below the floor, and then changes nothing. It checks a
// directory only once, because a node that is interrupted while it founds or joins a cluster is below the floor too.
func (a *App) checkFloor(d disk.Disk, store storage.Options) error {
	dir, floor := a.cfg.Node.DataDir, strconv.Itoa(since.Floor)
	checked := vfsdisk.SmallFile{FS: store.FS, Path: store.FS.PathJoin(dir, floorFile)}
	if was, _ := checked.Read(); string(was) == floor || !a.cfg.Cluster.HasPeers() {
		return nil
	}
	if _, err := store.FS.Stat(store.Dir); err == nil {
		level := since.Floor // If the data cannot be read, opening it gives the better error.
		log, _ := rehearseLog(d, dir, storage.Options{Dir: store.Dir, FS: store.FS},
			func(s *storage.Store) { level = s.Level() })
		if log.HasPeers && level < since.Floor {
			return fmt.Errorf("%w: the cluster is at level %d, and this release needs level %d; the data is unchanged. "+
				"Run madang %s on all nodes and then `madang cluster upgrade`. If all nodes are stopped, you can instead run "+
				"`madang cluster recover --yes` on one, and empty the others", cluster.ErrLevel, level, since.Floor,
				since.FloorRelease)
		}
	}
	_ = checked.Write([]byte(floor)) // A full disk must not prevent startup. The next startup checks again.
	return nil
}

// floor returns since.Floor, or the lower Options.Level of a test.
func (a *App) floor() int { return min(since.Floor, a.newestLevel) }

// awaitStore waits until a condition of the store is true. It returns false if the node stops first.
func (a *App) awaitStore(isTrue func() bool) bool {
	watch := a.store.WatchFor(func(*storage.Changes) bool { return isTrue() })
	defer watch.Close()
	for !isTrue() {
		select {
		case <-watch.Wake():
			watch.Take()
		case <-a.ctx.Done():
			return false
		}
	}
	return true
}

// runAtFloor starts a job that proposes commands, as soon as the store has reached the floor.
func (a *App) runAtFloor(job func()) {
	a.running.Go(func() {
		if a.awaitStore(func() bool { return a.store.Has(a.floor()) }) {
			job()
		}
	})
}
