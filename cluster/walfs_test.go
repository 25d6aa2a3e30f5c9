package cluster

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/internal/disk"
)

// TestZerosAheadOfAppendsChangeNoData appends small and large pieces to a segment, reopens it at times, and compares
// the file with the appends.
func TestZerosAheadOfAppendsChangeNoData(t *testing.T) {
	const reserved = 5*fillBytes + 100
	fs, dir, rng := &walFS{disk: disk.OS()}, t.TempDir(), rand.New(rand.NewPCG(1, 2))
	f, err := fs.Create(dir, "segment", reserved)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	var appended []byte
	for n := 0; len(appended) < reserved+blockBytes; n++ { // the last append of a segment may exceed its size
		piece := bytes.Repeat([]byte{byte(n%255 + 1)}, []int{1, 300, blockBytes, smallAppend + 1}[rng.IntN(4)])
		if _, err := f.WriteAt(piece, int64(len(appended))); err != nil {
			t.Fatal(err)
		}
		appended = append(appended, piece...)
		got, err := os.ReadFile(filepath.Join(dir, "segment"))
		if err != nil {
			t.Fatal(err)
		}
		if len(got) != max(reserved, len(appended)) || !bytes.Equal(bytes.TrimRight(got, "\x00"), appended) {
			t.Fatalf("after append %d the file of %d bytes differs from the %d appended ones", n, len(got), len(appended))
		}
		if n%7 == 6 {
			_ = f.Close()
			if f, err = fs.OpenWriter(dir, "segment"); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// BenchmarkAppendAndSync measures the disk's part of a commit, for an entry of one command and for one of many.
func BenchmarkAppendAndSync(b *testing.B) {
	for name, size := range map[string]int{"300B": 300, "4KB": 4000} {
		b.Run(name, func(b *testing.B) {
			f, err := (&walFS{disk: disk.OS()}).Create(b.TempDir(), "segment", 64<<20)
			if err != nil {
				b.Fatal(err)
			}
			defer f.Close()
			entry, offset := bytes.Repeat([]byte{'x'}, size), int64(0)
			for b.Loop() {
				if _, err := f.WriteAt(entry, offset); err != nil {
					b.Fatal(err)
				}
				if err := f.Sync(); err != nil {
					b.Fatal(err)
				}
				offset += int64(size)
			}
		})
	}
}
