package disktest

import (
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Uncompressed returns the bytes of a file. For a whole table of Pebble it adds all its keys and values, old versions
// included, since compression would hide them from a search.
func Uncompressed(t testing.TB, disk vfs.FS, name string) []byte {
	t.Helper()
	content := Content(t, disk, name)
	if !strings.HasSuffix(name, ".sst") {
		return content
	}
	o := new(pebble.Options)
	o.EnsureDefaults()
	table, err := sstable.NewMemReader(content, o.MakeReaderOptions())
	if err != nil { // Pebble is still writing it
		return content
	}
	defer table.Close()
	it, err := table.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		t.Fatal(err)
	}
	for record := it.First(); record != nil; record = it.Next() {
		value, _, err := record.Value(nil)
		if err != nil {
			t.Fatal(err)
		}
		content = append(append(content, record.K.UserKey...), value...)
	}
	if err := it.Close(); err != nil {
		t.Fatal(err)
	}
	return content
}
