package storage

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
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

// closingFS passes the Close of a created file to an injector, which errorfs does not do.
type closingFS struct {
	vfs.FS
	faults errorfs.Injector
}

func (fs closingFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, c)
	return closingFile{f, name, fs.faults}, err
}

type closingFile struct {
	vfs.File
	name   string
	faults errorfs.Injector
}

func (f closingFile) Close() error {
	return errors.Join(f.File.Close(), f.faults.MaybeError(errorfs.Op{Kind: errorfs.OpFileClose, Path: f.name}))
}

// TestFaultAtANewLogIsFatal fails each operation in turn with which Pebble ends a write-ahead log and begins the next. The
// store must call Fatal before Pebble gets the error, or the process crashes.
func TestFaultAtANewLogIsFatal(t *testing.T) {
	var failed []errorfs.OpKind
	for {
		kind, wasReached := failInFlush(t, len(failed)+1)
		if !wasReached {
			break
		}
		failed = append(failed, kind)
	}
	for _, kind := range []errorfs.OpKind{errorfs.OpFileWrite, errorfs.OpFileSyncData, errorfs.OpFileClose, errorfs.OpCreate, errorfs.OpFileSync} {
		if !slices.Contains(failed, kind) {
			t.Errorf("operation %v is not among those that failed: %v", kind, failed)
		}
	}
}

// failInFlush fails the n-th operation of a flush on a log or on the store's directory, and expects Fatal. It reports
// whether the flush had so many.
func failInFlush(t *testing.T, n int) (kind errorfs.OpKind, wasReached bool) {
	t.Helper()
	const dir = "store"
	var left atomic.Int64
	failed := make(chan errorfs.OpKind, 1)
	faults := errorfs.InjectorFunc(func(op errorfs.Op) error {
		if slices.Contains([]errorfs.OpKind{errorfs.OpStat, errorfs.OpRemove, errorfs.OpGetDiskUsage}, op.Kind) { // after the flush
			return nil
		}
		if (strings.HasSuffix(op.Path, ".log") || op.Path == dir) && left.Add(-1) == 0 {
			failed <- op.Kind
			return syscall.EIO
		}
		return nil
	})
	ended := make(chan error)
	s := openOn(t, closingFS{errorfs.Wrap(vfs.NewMem(), faults), faults}, func(o *Options) {
		o.Dir = dir
		o.Fatal = func(err error) {
			ended <- err
			select {}
		}
	})
	newLog(t, s).done(say("r", "ann", "x"))
	if err := s.db.LogData(nil, pebble.Sync); err != nil { // a write in the background would change the count
		t.Fatal(err)
	}
	left.Store(int64(n))
	go func() { ended <- s.db.Flush() }()
	err := <-ended
	if len(failed) == 0 {
		left.Store(0)
		if err := errors.Join(err, s.Close()); err != nil {
			t.Fatal(err)
		}
		return 0, false
	}
	kind = <-failed
	if !errors.Is(err, syscall.EIO) || !strings.HasPrefix(err.Error(), "the store cannot be written") {
		t.Errorf("operation %d, of kind %v: %v", n, kind, err)
	}
	return kind, true
}
