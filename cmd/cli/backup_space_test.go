package cli

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
)

type diskWith10GiB struct{ vfs.FS }

func (diskWith10GiB) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: 10 << 30}, nil
}

func TestBackupDoesNotFillTheDisk(t *testing.T) {
	dir := archive.BackupDir{Dir: archive.Dir(t.TempDir()), Cipher: backup.Keys{}}
	for gib, fits := range map[int64]bool{0: true, 6: true, 7: false, 1000: false} {
		file := storage.File{InBucket: true}
		file.Size = gib << 30
		err := checkSpace(dir, func(f func(storage.File) error) error { return f(file) }, diskWith10GiB{})
		if (err == nil) != fits {
			t.Errorf("%d GiB: %v", gib, err)
		}
	}
}
