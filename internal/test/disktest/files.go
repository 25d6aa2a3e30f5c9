package disktest

import (
	"bytes"
	"errors"
	"io"
	"iter"
	"path"
	"regexp"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Kind is a kind of file in a data directory.
type Kind struct {
	Name string
	Path *regexp.Regexp // relative to the data directory
	// Empty means that a node never reads the content, so there is no bit to flip.
	Empty bool
	// Optional means that a node may run without such a file.
	Optional bool
	// OwnTest names the test that damages the file, if the cluster of TestFlippedBitCostsOneNode has no such file.
	OwnTest string
}

// Kinds has a row for each kind of file of a running node. Tests damage each kind, and fail on a file without a row.
var Kinds = []Kind{
	{Name: "tables of the store", Path: regexp.MustCompile(`^db/\d+\.sst$`)},
	{Name: "write-ahead log of the store", Path: regexp.MustCompile(`^db/\d+\.log$`)},
	{Name: "list of the tables of the store", Path: regexp.MustCompile(`^db/MANIFEST-\d+$`)},
	{Name: "marker files of the store", Path: regexp.MustCompile(`^db/marker\.`), Empty: true},
	{Name: "options of the store", Path: regexp.MustCompile(`^db/OPTIONS-\d+$`)},
	{Name: "segments of the log", Path: regexp.MustCompile(`^raft/wal/[^/]*\.wal$`)},
	{Name: "term, vote and list of segments", Path: regexp.MustCompile(`^raft/wal/meta$`)},
	{Name: "record of the synced log", Path: regexp.MustCompile(`^raft/wal/synced$`)},
	{Name: "boot and name of the node", Path: regexp.MustCompile(`^raft/boot$`)},
	{Name: "marks of snapshots", Path: regexp.MustCompile(`^raft/snapshots/[^/]*/mark$`)},
	{Name: "parts of a transfer", Path: regexp.MustCompile(`^raft/snapshots/partial/`), Optional: true, OwnTest: "TestTransferResumes"},
	{Name: "promise to the founder", Path: regexp.MustCompile(`^raft/promise$`), Optional: true},
	{Name: "sent alerts", Path: regexp.MustCompile(`^alerts\.json$`), Optional: true},
	{Name: "addresses of backends", Path: regexp.MustCompile(`^backends\.json$`), Optional: true},
	{Name: "floor of the last check", Path: regexp.MustCompile(`^floor$`), Optional: true},
	{Name: "skipped commands", Path: regexp.MustCompile(`^raft/skips$`), Optional: true},
	{Name: "ids of the disks", Path: regexp.MustCompile(`^raft/disks$`), Optional: true},
	{Name: "key set of the issuer", Path: regexp.MustCompile(`^jwks\.json$`), Optional: true, OwnTest: "TestFlippedBitInTheStoredKeySet"},
	{Name: "accepted passwords", Path: regexp.MustCompile(`^passwords$`), Optional: true, OwnTest: "TestFlippedBitInThePasswords"},
	{Name: "copies of files", Path: regexp.MustCompile(`^files/(\w\w|incoming|unknown)/`), Optional: true, OwnTest: "TestDamagedCopyIsNeverReadWhole"},
	{Name: "notes on the copies", Path: regexp.MustCompile(`^(raft/files|files/checked)$`), Optional: true, OwnTest: "TestDamagedNotesDeleteNothing"},
	{Name: "marks that prevent a start", Path: regexp.MustCompile(`^(raft/differs|recovering)$`), Empty: true, Optional: true},
	{Name: "locks and the reserve", Path: regexp.MustCompile(`^(LOCK|db/LOCK|reserve)$`), Empty: true, Optional: true},
}

// KindOf returns the row of a file. A file without a row fails the test.
func KindOf(t testing.TB, file string) Kind {
	t.Helper()
	i := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Path.MatchString(file) })
	if i < 0 {
		t.Fatalf("%s is a new kind of file; add its row to disktest.Kinds", file)
	}
	return Kinds[i]
}

// Files returns the files below a directory, as sorted relative paths.
func Files(t testing.TB, disk vfs.FS, dir string) (out []string) {
	t.Helper()
	names, err := disk.List(dir)
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	for _, name := range names {
		info, err := disk.Stat(path.Join(dir, name))
		switch {
		case err != nil:
			t.Fatal(err)
		case !info.IsDir():
			out = append(out, name)
		default:
			for _, below := range Files(t, disk, path.Join(dir, name)) {
				out = append(out, path.Join(name, below))
			}
		}
	}
	return out
}

// Content returns the bytes of a file.
func Content(t testing.TB, disk vfs.FS, name string) []byte {
	t.Helper()
	f, err := disk.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// FlipBit changes one bit in place, so that open files and hard links have the damage too. place is between 0 and 1,
// and selects a byte before the zeros at the end. FlipBit returns false if the file has only zeros.
func FlipBit(t testing.TB, disk vfs.FS, name string, place float64) bool {
	t.Helper()
	b := bytes.TrimRight(Content(t, disk, name), "\x00")
	if len(b) == 0 {
		return false
	}
	at := int(place * float64(len(b)-1))
	f, err := disk.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.WriteAt([]byte{b[at] ^ 1<<(at%8)}, int64(at))
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		t.Fatal(err)
	}
	return true
}

// Flips yields a copy of content for each of its bits, with that bit changed.
func Flips(content []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for bit := range 8 * len(content) {
			damaged := bytes.Clone(content)
			damaged[bit/8] ^= 1 << (bit % 8)
			if !yield(damaged) {
				return
			}
		}
	}
}
