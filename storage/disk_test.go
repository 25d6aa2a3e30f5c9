package storage

import (
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/madang-chat/madang/internal/clock"
)

// Pebble retries a failing flush without end. Without this check, the node would neither work nor stop.
func TestLastingDiskErrorStopsNode(t *testing.T) {
	var healed atomic.Bool
	broken := errorfs.InjectorFunc(func(op errorfs.Op) error {
		if !healed.Load() && strings.HasSuffix(op.Path, ".sst") && op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			return syscall.EIO
		}
		return nil
	})
	fatal := make(chan error, 1)
	s := openOn(t, errorfs.Wrap(vfs.NewMem(), broken), func(o *Options) {
		o.Fatal = func(err error) {
			select {
			case fatal <- err:
			default:
			}
		}
	})
	l := newLog(t, s)
	l.done(say("r", "ann", "x"))
	start := clock.Now()
	if _, err := s.db.AsyncFlush(); err != nil {
		t.Fatal(err)
	}
	err := <-fatal
	if took := clock.Since(start); !errors.Is(err, syscall.EIO) || strings.Contains(err.Error(), "\n") || took < faultLasts {
		t.Fatalf("after %v: %v", took, err)
	}
	healed.Store(true)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestTemporaryDiskErrorIsIgnored(t *testing.T) {
	var f diskFaults
	at := time.Unix(1000, 0)
	for i, tc := range []struct {
		after time.Duration
		is    syscall.Errno
		want  bool
	}{
		{0, syscall.EIO, false},
		{4 * time.Second, syscall.EIO, false},
		{faultGap + time.Second, syscall.EIO, false}, // the fault had resolved
		{2 * time.Second, syscall.EROFS, false},      // a different error
		{4 * time.Second, syscall.EROFS, false},
		{time.Second, syscall.EROFS, true},
	} {
		at = at.Add(tc.after)
		if got := f.recordError(tc.is, at); got != tc.want {
			t.Errorf("error %d: %v", i, got)
		}
	}
}

// slowFS delays the creation of tables until it is released.
type slowFS struct {
	vfs.FS
	release chan struct{}
}

func (f *slowFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if strings.HasSuffix(name, ".sst") {
		<-f.release
	}
	return f.FS.Create(name, c)
}

func TestSlowDiskIsCounted(t *testing.T) {
	fs := &slowFS{vfs.NewMem(), make(chan struct{})}
	s := openOn(t, fs)
	l := newLog(t, s)
	l.done(say("r", "ann", "x"))
	flushed, err := s.db.AsyncFlush()
	if err != nil {
		t.Fatal(err)
	}
	for s.Stats().SlowWrites == 0 {
		select {
		case <-flushed:
			t.Fatal("the flush did not wait")
		case <-t.Context().Done():
			t.Fatal("no report of a slow disk")
		case <-time.After(50 * time.Millisecond):
		}
	}
	close(fs.release)
	<-flushed
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestFaultAtANewLogIsFatal fails each kind of write with which Pebble ends a write-ahead log and begins the next. The
// store must call Fatal before Pebble gets the error.
func TestFaultAtANewLogIsFatal(t *testing.T) {
	for _, kind := range []errorfs.OpKind{errorfs.OpFileWrite, errorfs.OpFileSyncData, errorfs.OpCreate} {
		var broken atomic.Bool
		fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if broken.Load() && op.Kind == kind && strings.HasSuffix(op.Path, ".log") {
				return syscall.EIO
			}
			return nil
		}))
		fatal := make(chan error)
		s := openOn(t, fs, func(o *Options) {
			o.Fatal = func(err error) {
				fatal <- err
				select {}
			}
		})
		newLog(t, s).done(say("r", "ann", "x"))
		broken.Store(true)
		go func() { fatal <- s.db.Flush() }()
		if err := <-fatal; !errors.Is(err, syscall.EIO) || !strings.HasPrefix(err.Error(), "the store cannot be written") {
			t.Errorf("operation %v: %v", kind, err)
		}
	}
}
