package storage

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage/command"
)

// randomText returns a text that compresses to three quarters at best. Only the zstd of builds with cgo achieves that.
func randomText(size int) string {
	b := make([]byte, size*3/4)
	_, _ = rand.Read(b)
	return base64.StdEncoding.EncodeToString(b)
}

// filesOf returns the content of all files of a store, as read returns it.
func filesOf(t *testing.T, s *Store, read func(testing.TB, vfs.FS, string) []byte) (all []byte) {
	t.Helper()
	sim.Sleep(t, 0) // Pebble deletes files in the background
	names, err := s.opts.FS.List(s.opts.Dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		all = append(all, read(t, s.opts.FS, s.opts.FS.PathJoin(s.opts.Dir, name))...)
	}
	return all
}

// TestPurgeRemovesWhatAReadHasKept deletes a message while a read is open. The compaction then puts both versions into
// the last level.
func TestPurgeRemovesWhatAReadHasKept(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		l := newTestLog(t)
		gone, kept := randomText(16), randomText(16)
		l.done(say("r", "ann", gone))
		l.done(say("r", "ann", kept))
		read := l.s.db.NewSnapshot()
		l.done(deletion("ann", 1))
		if err := errors.Join(l.s.Purge(t.Context()), read.Close()); err != nil {
			t.Fatal(err)
		}
		if !bytes.Contains(filesOf(t, l.s, disktest.Uncompressed), []byte(gone[4:])) {
			t.Fatal("the open read has not kept the text")
		}
		if err := l.s.Purge(t.Context()); err != nil {
			t.Fatal(err)
		}
		if files := filesOf(t, l.s, disktest.Uncompressed); bytes.Contains(files, []byte(gone[4:])) || !bytes.Contains(files, []byte(kept[4:])) {
			t.Error("the files must have the second message and not the first")
		}
		if _, err := Verify(Options{Dir: l.s.opts.Dir, FS: l.s.opts.FS}, func(err error) { t.Error(err) }); err != nil {
			t.Error(err)
		}
	})
}

// TestSpaceReturnsOnAQuietStore removes 12 MB in each way that Apply has, and writes nothing afterwards.
func TestSpaceReturnsOnAQuietStore(t *testing.T) {
	const count, size = 48, 256 << 10
	rawKey := func(i int) []byte { return fmt.Appendf(nil, "Gtest%03d", i) }
	for name, tc := range map[string]struct {
		write  func(l *testLog, i int)
		remove func(l *testLog)
	}{
		"ranges": {remove: func(l *testLog) { l.done(&command.Trim{Room: room("r"), Upto: count - 1, MaxCount: 1}) }},
		"stubs": {remove: func(l *testLog) {
			for i := range count {
				l.done(deletion("ann", uint64(i+1)))
			}
		}},
		"keys": {
			write: func(l *testLog, i int) {
				if err := l.s.db.Set(rawKey(i), []byte(randomText(size*4/3)), pebble.NoSync); err != nil {
					l.t.Fatalf("%v", err)
				}
			},
			remove: func(l *testLog) {
				batch := l.s.begin()
				defer batch.close()
				for i := range count {
					batch.del(rawKey(i))
				}
				if err := batch.commit(); err != nil {
					l.t.Fatalf("%v", err)
				}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				s := openOn(t, vfs.NewMem())
				defer func() { _ = s.Close() }()
				l := newLog(t, s)
				for i := range count {
					if tc.write != nil {
						tc.write(l, i)
					} else {
						l.done(say("r", "ann", randomText(size*4/3)))
					}
				}
				if err := errors.Join(s.Purge(t.Context()), s.ReclaimSpace(t.Context())); err != nil {
					t.Fatal(err)
				}
				before := len(filesOf(t, s, disktest.Content))
				tc.remove(l)
				for range 2 {
					if err := s.ReclaimSpace(t.Context()); err != nil {
						t.Fatal(err)
					}
					sim.Sleep(t, 0)
				}
				if after := len(filesOf(t, s, disktest.Content)); before < count*size || after > 2*size {
					t.Errorf("the files had %d bytes, and have %d after the deletion", before, after)
				}
			})
		})
	}
}

func TestDeletedKeyIsCopiedOnce(t *testing.T) {
	s, k := newTestLog(t).s, []byte("key")
	batch := s.begin()
	defer batch.close()
	if n := testing.AllocsPerRun(1000, func() { batch.delUncached(k) }); n > 1 {
		t.Errorf("a deletion has %v allocations, want 1", n)
	}
	for range removalsKept {
		batch.delUncached(k)
	}
	if err := batch.commit(); err != nil {
		t.Fatal(err)
	}
	if n := len(s.removed.takeSpans()); n != removalsKept {
		t.Errorf("%d spans are kept, want %d", n, removalsKept)
	}
}

func TestPurgeRewritesOnlyWhatWasErased(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		const rooms, word = 20, "qzjxkvwpyb"
		fs := vfs.NewMem()
		l := newLog(t, openOn(t, fs))
		defer func() { _ = l.s.Close() }()
		purge := func() (percent uint64) {
			x := l.s.Indexer(false)
			for noError(x.Step()) {
				continue
			}
			x.Close()
			before := slices.Concat(noError(l.s.tables())...)
			noError(0, l.s.Close()) // what is left to purge must outlast a restart
			l.s = openOn(t, fs)
			noError(0, l.s.Purge(t.Context()))
			after, total := slices.Concat(noError(l.s.tables())...), uint64(1)
			for _, table := range before {
				total += table.Size
				percent += 100 * table.Size * countIf(!slices.ContainsFunc(after, func(a pebble.SSTableInfo) bool { return a.FileNum == table.FileNum }))
			}
			return percent / total
		}
		l.raise(4)
		l.done(say("r", "ann", word))
		l.fill("r", 256) // a block of the search index
		for _, size := range []int{50_000, 8} {
			for i := range rooms {
				l.done(sayAs(fmt.Sprint("r", i), "ann", randomText(size), fmt.Sprint(size)))
			}
			if percent := purge(); percent >= 5 {
				t.Errorf("with nothing erased, the purge has rewritten %d %% of the store", percent)
			}
		}
		has := func() (n int) {
			sim.Sleep(t, 0)
			for _, name := range noError(fs.List(l.s.opts.Dir)) {
				if strings.HasSuffix(name, ".sst") {
					n += bytes.Count(disktest.Uncompressed(t, fs, fs.PathJoin(l.s.opts.Dir, name)), []byte(word))
				}
			}
			return n
		}
		if n := has(); n < 3 {
			t.Fatalf("the word is stored %d times, want the entry, the block and the term", n)
		}
		l.done(deletion("ann", 1))
		if purge(); has() > 0 {
			t.Error("the tables still have the deleted word")
		}
	})
}
