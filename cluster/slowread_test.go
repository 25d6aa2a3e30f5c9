package cluster

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk"
)

// interruptedDisk calls *beforeRead once, before the next read of a file that it has created.
type interruptedDisk struct {
	disk.Disk
	beforeRead *func()
}

type interruptedFile struct {
	disk.File
	beforeRead *func()
}

func (d interruptedDisk) Create(name string) (disk.File, error) {
	f, err := d.Disk.Create(name)
	return interruptedFile{f, d.beforeRead}, err
}

func (f interruptedFile) ReadAt(b []byte, offset int64) (int, error) {
	if interrupt := *f.beforeRead; interrupt != nil {
		*f.beforeRead = nil
		interrupt()
	}
	return f.File.ReadAt(b, offset)
}

func TestCompactionDuringAReadIsNoDamage(t *testing.T) {
	var beforeRead func()
	cfg := DefaultConfig(t.TempDir(), "a")
	cfg.SegmentBytes, cfg.KeepLogBytes, cfg.SnapshotBytes, cfg.Disk = 4096, 0, 0, interruptedDisk{disk.OS(), &beforeRead}
	if err := cfg.check(); err != nil {
		t.Fatal(err)
	}
	s, err := openLog(&cfg, cfg.Dir, newFailure())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	appendEntries(t, s, 1, 2)
	beforeRead = func() {
		appendEntries(t, s, 3, 60)
		if err := s.DeleteRange(1, 50); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.GetLog(1, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("the read ends with %v", err)
	}
}
