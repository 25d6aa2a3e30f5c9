package disktest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// Fill fills the disk of dir with a file, except for leave bytes. The file grows in steps, because a node writes
// meanwhile.
func Fill(t testing.TB, dir string, leave uint64) (name string) {
	t.Helper()
	name = filepath.Join(dir, "ballast")
	f, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for size, failures := int64(0), 0; ; {
		var s unix.Statfs_t
		if err := unix.Statfs(dir, &s); err != nil {
			t.Fatal(err)
		}
		step := min(int64(s.Bavail)*s.Bsize-int64(leave), 8<<20)
		if step <= 0 {
			return name
		}
		switch err := unix.Fallocate(int(f.Fd()), 0, size, step); {
		case err == nil:
			size += step
		case failures < 100 && (errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EINTR)):
			failures++
		default:
			t.Fatal(err)
		}
	}
}
