//go:build real && unix

package load

import (
	"testing"

	"golang.org/x/sys/unix"
)

// descriptors skips a test that needs more open files than this process may have.
func descriptors(t testing.TB, need int) {
	t.Helper()
	var r unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &r); err != nil {
		t.Fatal(err)
	}
	if r.Cur < uint64(need) {
		t.Skipf("this process may open %d files, the test needs %d: raise ulimit -n", r.Cur, need)
	}
}
