package storage

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
)

// VerifyAfter checks the state after the replay, and does not change the files.
func TestVerifyAfterChangesNothing(t *testing.T) {
	fs := vfs.NewMem()
	s := openOn(t, fs)
	newLog(t, s).done(say("r", "ann", "one"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	files := func() (out []string) {
		names, err := fs.List("data/db")
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range names {
			i, err := fs.Stat(fs.PathJoin("data/db", n))
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, fmt.Sprint(n, i.Size()))
		}
		slices.Sort(out)
		return out
	}
	before := files()
	v, err := VerifyAfter(Options{Dir: "data/db", FS: fs}, func(s *Store) error {
		l := newLog(t, s)
		l.index, l.last["a"] = 1, 1
		l.done(say("r", "ann", "two"))
		return nil
	}, func(err error) { t.Error(err) })
	if err != nil || v.Entries != 2 || v.Applied != 2 {
		t.Fatalf("%+v, %v", v, err)
	}
	if d := cmp.Diff(before, files()); d != "" {
		t.Fatal(d)
	}
}
