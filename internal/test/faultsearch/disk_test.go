package faultsearch

import (
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/madang-chat/madang/internal/disk"
)

const (
	dataDir = "/data"
	raftDir = dataDir + "/raft"
	walDir  = raftDir + "/wal"

	promiseFile = raftDir + "/promise"
)

// slowOps are the operations on the raft log that can take time.
var slowOps = map[errorfs.OpKind]eventKind{errorfs.OpFileSync: syncsLog, errorfs.OpFileReadAt: readsLog}

// copyDisk returns the synced data of a disk, and a share of its other blocks.
func copyDisk(from *vfs.MemFS, unsyncedPercent int) *vfs.MemFS {
	rng := rand.New(rand.NewPCG(rand.Uint64(), 0))
	return from.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: unsyncedPercent, RNG: rng})
}

// files returns the disk of the process, whose operations are events.
func (p *process) files() vfs.FS {
	var lastRead atomic.Int64
	return errorfs.Wrap(p.disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		kind, isSlow := slowOps[op.Kind]
		switch {
		case op.Kind == errorfs.OpList:
			p.logWaits.skip()
		case kind == readsLog && lastRead.Load() == time.Now().UnixNano(): // The disk has read ahead.
		case isSlow && strings.HasSuffix(op.Path, ".wal") && p.opened.Load() != nil:
			p.logWaits.wait(p.w.delayOf(event{kind: kind, host: p.host}), p.ctx.Done())
			if kind == readsLog {
				lastRead.Store(time.Now().UnixNano())
			}
		}
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && !p.hasEnded() {
			p.w.delayOf(event{kind: writes, host: p.host})
		}
		return nil
	}))
}

// raftDisk is the disk of package cluster.
type raftDisk struct{ disk.Disk }

func (d raftDisk) Create(name string) (disk.File, error) { return keepOpen(d.Disk.Create(name)) }
func (d raftDisk) Open(name string) (disk.File, error)   { return keepOpen(d.Disk.Open(name)) }

func (d raftDisk) OpenReadWrite(name string) (disk.File, error) {
	return keepOpen(d.Disk.OpenReadWrite(name))
}

// openFile stays readable after Close. raft-wal can close a segment during a slow read, and a file in memory panics.
type openFile struct{ disk.File }

func keepOpen(f disk.File, err error) (disk.File, error) { return &openFile{File: f}, err }

func (f *openFile) Close() error { return nil }

// logWaits delays operations on the raft log. raft-wal holds a mutex during a sync, and a compaction that waited for
// that mutex would stop simulated time. A compaction first lists the segments, so a listing calls skip.
type logWaits struct {
	mu        sync.Mutex
	skippedAt time.Time
	skipped   chan struct{}
}

// skip ends the running waits, and prevents others until the clock advances.
func (l *logWaits) skip() {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.skipped)
	l.skippedAt, l.skipped = time.Now(), make(chan struct{})
}

func (l *logWaits) wait(d time.Duration, ended <-chan struct{}) {
	l.mu.Lock()
	skippedAt, skipped := l.skippedAt, l.skipped
	l.mu.Unlock()
	if d == 0 || skippedAt.Equal(time.Now()) {
		return
	}
	select {
	case <-time.After(d):
	case <-skipped:
	case <-ended:
	}
}
