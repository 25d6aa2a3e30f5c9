package cluster_test

import (
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/test/sim"
)

// recordingDisk calls synced after each sync of a directory, with which a new file becomes durable.
type recordingDisk struct {
	disk.Disk
	synced func()
}

func (d recordingDisk) SyncDir(dir string) error {
	defer d.synced()
	return d.Disk.SyncDir(dir)
}

// The test records all disks after each new file of the founder. The cluster must then start from each record.
func TestPowerCutDuringTheFoundingRefusesNoNode(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		configs := several(t, 2)
		founder, other := vfs.NewCrashableMem(), vfs.NewCrashableMem()
		var mu sync.Mutex
		var cuts [][]*vfs.MemFS
		configs[1].Disk = vfsdisk.New(other)
		configs[0].Disk = recordingDisk{vfsdisk.New(founder), func() {
			mu.Lock()
			defer mu.Unlock()
			var synced vfs.CrashCloneCfg
			cuts = append(cuts, []*vfs.MemFS{founder.CrashClone(synced), other.CrashClone(synced)})
		}}
		run := func() {
			nodes := founded(t, configs)
			nodes[1].put(t, "served")
			for _, n := range nodes {
				n.close(t)
			}
		}
		for i := range configs {
			configs[i].Identity = func() string { return "ours" }
		}
		run()
		for number, cut := range cuts {
			t.Logf("power cut %d of %d", number+1, len(cuts))
			for i := range configs {
				configs[i].Disk = vfsdisk.New(cut[i])
				withPort(t, &configs[i])
			}
			run()
		}
	})
}
