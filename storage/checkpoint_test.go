package storage

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/scale"
)

// betweenReads calls a function between two reads of a write-ahead log.
type betweenReads struct {
	vfs.FS
	call func()
}

func (b *betweenReads) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := b.FS.Open(name, opts...)
	if err != nil || filepath.Ext(name) != ".log" {
		return f, err
	}
	return &betweenFile{File: f, fs: b}, nil
}

type betweenFile struct {
	vfs.File
	fs   *betweenReads
	read bool
}

func (f *betweenFile) Read(p []byte) (int, error) {
	if f.read && f.fs.call != nil {
		f.fs.call()
	}
	f.read = true
	return f.File.Read(p[:min(len(p), 32<<10)])
}

// Writes between two reads of the log could leave an old block before a new one in the copy.
func TestCheckpointWhileTheLogIsWritten(t *testing.T) {
	fs := &betweenReads{FS: vfs.NewMem()}
	s := openOn(t, fs)
	defer func() { _ = s.Close() }()
	newLog(t, s).done(say("r", "ann", "one"))
	write := func() {
		for range 3 {
			b := s.db.NewBatch()
			if err := errors.Join(b.Set([]byte("Gtest"), make([]byte, 70<<10), nil), s.commit(b), s.Sync()); err != nil {
				t.Fatal(err)
			}
		}
	}
	for range 4 { // Pebble reuses the files of old logs
		write()
		if err := s.db.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	wrote, read := 0, 0
	fs.call = func() {
		read++
		if s.wal.Writers.TryRLock() {
			s.wal.Writers.RUnlock()
			wrote++
			write()
		}
	}
	if err := s.Checkpoint("copy"); err != nil {
		t.Fatalf("%v (%d writes during %d reads)", err, wrote, read)
	}
	if applied, err := Check(Options{Dir: "copy", FS: fs.FS}); applied != 1 || err != nil || read == 0 {
		t.Fatalf("the copy has applied %d, %v, after %d reads", applied, err, read)
	}
}

// MADANG_CHECKPOINTS sets the number of checkpoints under load, for measurements.
func TestCheckpointsUnderLoadOpen(t *testing.T) {
	count := scale.Of(3, 10)
	if n, err := strconv.Atoi(os.Getenv("MADANG_CHECKPOINTS")); err == nil {
		count = n
	}
	dir := t.TempDir()
	s := openOn(t, vfs.Default, func(o *Options) { o.Dir = filepath.Join(dir, "db") })
	defer func() { _ = s.Close() }()
	newLog(t, s).done(say("r", "ann", "one"))
	noise := make([]byte, 1<<20)
	for i := range noise {
		noise[i] = byte(rand.Uint32())
	}
	var stop atomic.Bool
	var longest atomic.Int64
	var load sync.WaitGroup
	for w := range 2 {
		load.Go(func() {
			for i := 0; !stop.Load(); i++ {
				b := s.db.NewBatch()
				value := noise[rand.IntN(len(noise)-3000):][:1+rand.IntN(3000)]
				start := time.Now()
				if err := errors.Join(b.Set(fmt.Appendf(nil, "Gtest%d-%d", w, i%400), value, pebble.NoSync), s.commit(b)); err != nil {
					t.Error(err)
					return
				}
				longest.Store(max(longest.Load(), int64(time.Since(start))))
			}
		})
		load.Go(func() {
			for !stop.Load() {
				if err := s.Sync(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	failed, start := 0, time.Now()
	for i := range count {
		name := filepath.Join(dir, fmt.Sprint("copy", i))
		if err := s.Checkpoint(name); err != nil {
			failed++
			t.Errorf("checkpoint %d: %v", i, err)
		}
		if err := os.RemoveAll(name); err != nil {
			t.Fatal(err)
		}
	}
	stop.Store(true)
	load.Wait()
	t.Logf("%d of %d checkpoints failed, %v each; the longest commit took %v", failed, count,
		time.Since(start)/time.Duration(max(count, 1)), time.Duration(longest.Load()))
}

func TestCheckRefusesADamagedStore(t *testing.T) {
	fs := vfs.NewMem()
	s := openOn(t, fs)
	newLog(t, s).done(say("r", "ann", "one"))
	if err := errors.Join(s.Checkpoint("copy"), s.Close()); err != nil {
		t.Fatal(err)
	}
	names, err := fs.List("copy")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if filepath.Ext(name) == ".sst" {
			if err := fs.Remove(fs.PathJoin("copy", name)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, err := Check(Options{Dir: "copy", FS: fs}); !errors.Is(err, ErrDamaged) {
		t.Fatalf("a store without its tables: %v", err)
	}
}

// TestDamagedTableIsFoundBySenderAndReceiver flips bits all over a table of a checkpoint.
func TestDamagedTableIsFoundBySenderAndReceiver(t *testing.T) {
	fs := vfs.NewMem()
	ended := 0
	s := openOn(t, fs, func(o *Options) { o.Damaged = func(error) { ended++ } })
	defer func() { _ = s.Close() }()
	fill(newLog(t, s))
	if err := s.Checkpoint("copy"); err != nil {
		t.Fatal(err)
	}
	names, err := fs.List("copy")
	if err != nil {
		t.Fatal(err)
	}
	name := "copy/" + names[slices.IndexFunc(names, func(n string) bool { return filepath.Ext(n) == tableSuffix })]
	if _, err := s.Check("copy"); errors.Join(err, s.CheckFile(name)) != nil || ended > 0 {
		t.Fatalf("an intact checkpoint is refused: %v", err)
	}
	whole := disktest.Content(t, fs, name)
	const places = 60
	for i := range places {
		at := i * (len(whole) - 1) / (places - 1)
		changed := slices.Clone(whole)
		changed[at] ^= 1 << (at % 8)
		f, err := fs.Create(name, vfs.WriteCategoryUnspecified) // a new file, so the running store reads no damage
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Write(changed); errors.Join(err, f.Close()) != nil {
			t.Fatal(err)
		}
		if _, err := s.Check("copy"); !isDamage(err) || ended != i {
			t.Fatalf("byte %d of %d: the receiver says %v, and %d nodes have ended", at, len(whole), err, ended)
		}
		if err := s.CheckFile(name); !errors.Is(err, ErrDamaged) || ended != i+1 {
			t.Fatalf("byte %d of %d: the sender says %v, and %d nodes have ended", at, len(whole), err, ended)
		}
	}
}
