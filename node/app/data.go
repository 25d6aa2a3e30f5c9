package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/broker/longpoll"
	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// openData opens the store and the log over it.
func (a *App) openData(o *Options) error {
	dir := a.cfg.Node.DataDir
	so := storage.Options{
		Dir: filepath.Join(dir, storeDir), FS: o.FS, TailBytes: a.cfg.Limits.TailBytes, Files: a.files - a.logFiles(), Node: a.nodeName(),
		Logger:  a.log.With("component", "storage"),
		Damaged: a.fail,
		Fatal: func(line error) {
			a.fail(line)
			<-a.ctx.Done() // Pebble must not continue; the process is about to end
			select {}
		},
	}
	if o.FS == nil {
		so.FS, so.Memory = vfs.Default, memory.Total()
		if err := a.lockData(dir); err != nil {
			return err
		}
	}
	if err := so.FS.MkdirAll(dir, 0o750); err != nil {
		return dataError(dir, err)
	}
	if o.FS == nil {
		if err := checkRecovered(dir); err != nil {
			return dataError(dir, err)
		}
	}
	if err := a.checkFloor(cmp.Or(o.Disk, disk.OS()), so); err != nil {
		return dataError(dir, err)
	}
	if err := a.openAlerts(so.FS, dir); err != nil {
		return err
	}
	a.openBackends(vfsdisk.SmallFile{FS: so.FS, Path: so.FS.PathJoin(dir, backendsFile)})
	if err := a.openSpace(dir, so.FS, o); err != nil {
		return err
	}
	store, err := a.openStore(so)
	if err != nil {
		return dataError(dir, err)
	}
	a.store = store
	a.onStop("store", within(store.Close))
	if err := a.checkCopy(); err != nil {
		return dataError(dir, err)
	}

	cc := cluster.DefaultConfig(filepath.Join(dir, logDir), a.nodeName())
	cc.Logger, cc.Disk, cc.Protocols = a.log, o.Disk, []string{blob.Protocol, longpoll.Protocol, rosterProtocol}
	if o.ShortLog {
		cc.SnapshotInterval, cc.KeepLogBytes, cc.SegmentBytes = 50*time.Millisecond, 0, 16<<10
	}
	if o.Clock != nil {
		began := clock.Now()
		cc.Clock, cc.Monotonic = o.Clock, func() time.Duration { return clock.Since(began) }
	}
	if n := a.cfg.Cluster.SnapshotThreshold; n > 0 {
		cc.SnapshotThreshold = uint64(n)
	}
	if n := a.cfg.Cluster.TrailingLogs; n > 0 {
		cc.TrailingLogs = uint64(n)
	}
	cc.LogAge, cc.MaxSegments = a.cfg.Cluster.LogAge, a.logFiles()
	if cc.MaxSegments > 0 && !o.ShortLog {
		cc.FreeBytes = func() int64 {
			free, _, _ := a.space.measure()
			return int64(free) - a.limits().DiskFree
		}
	}
	cc.PendingBytes = pendingBytes(&a.cfg.Limits)
	cc.DiskPatience, cc.StoreWait = a.cfg.Limits.DiskPatience, store.DiskWait
	cc.DiskFull, cc.LastBoot = a.full.Load, a.lastBoot
	cc.MaxEntryBytes = entryBytes(&a.cfg.Limits, cc.MaxEntryBytes)
	a.setLevels(&cc)
	if err := a.openCluster(&cc, o); err != nil {
		return err
	}
	node, err := cluster.Open(cc, store)
	if err != nil {
		return dataError(dir, errors.Join(err, closePort(cc.Port)))
	}
	a.node = node
	node.SetNoEffect(command.Encode(a.nodeUp()))
	store.Clock(node.LogTime)
	a.onStop("log", func(ctx context.Context) error {
		a.commitTime()
		a.closing.Store(true)
		return node.Close(ctx)
	})
	return nil
}

// logFiles returns the number of file descriptors reserved for a long raft log, from which nodes and the backup catch up.
// Without cluster.log_age the log stays short, since it would keep erased data.
func (a *App) logFiles() int {
	if !a.cfg.Cluster.HasPeers() && a.cfg.Backup.URL == "" || a.cfg.Cluster.LogAge == 0 {
		return 0
	}
	return a.files / 4
}

// commitTime lets a quiet leader commit a command without effect before it stops. Otherwise the next start would take the
// quiet time for a jump of the clock, and suspend retention for an hour.
func (a *App) commitTime() {
	const quiet = 10 * time.Second
	if _, last := a.store.Applied(); a.node.IsLeader() && a.node.LogTime()-last > quiet.Milliseconds() {
		a.commands().Propose(a.nodeUp(), command.Ignore)
	}
}

// lastBoot returns the newest boot of this node that the store knows, or 0.
func (a *App) lastBoot() (uint64, error) {
	nodes, err := a.store.Nodes()
	for _, n := range nodes {
		if n.Name == a.nodeName() {
			return n.Boot, err
		}
	}
	return 0, err
}

// mostEntry is the largest entry that package cluster accepts. It also bounds messages when limits.message is off.
const mostEntry = 16 << 20

// The log store checks the size of an entry only when it reads it. This line fails to compile if mostEntry, with 1 MiB
// for the framing of the commands, is above that limit.
const _ = uint(cluster.LogEntryLimit - mostEntry - 1<<20)

// entryBytes returns the largest entry of the log: the usual size, or enough for a message of the largest size. In JSON
// a message may take more than twice its size. A message that still does not fit is refused as too_large.
func entryBytes(l *limit.Limits, usual int) int {
	const around = 64 << 10       // of a message: user, room, cid, mentions
	const aroundPlain = 192 << 10 // topic and properties
	if l.LargestMessage() == 0 {
		return mostEntry
	}
	return int(min(max(2*l.Message+around, l.PlainMessage+aroundPlain, int64(usual)), mostEntry))
}

// proposer returns the log of commands, without the checks of commandLog.
func (a *App) proposer() command.NodeLog { return command.NodeLog{Node: a.node, Level: a.store.Level} }

// commands returns the log of commands as calls and broker see it: it refuses commands on a full disk and at shutdown.
func (a *App) commands() commandLog {
	return commandLog{a.proposer(), a.store, &a.closing, &a.refusing, &a.messages}
}

func dataError(dir string, err error) error {
	return fmt.Errorf("open the data in %s: %w", dir, err)
}
