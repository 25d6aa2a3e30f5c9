package backup

import (
	"errors"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cluster"
)

func FuzzDecodeRecord(f *testing.F) {
	seed, err := encodeRecord("name", []cluster.RawEntry{{Index: 1, Data: []byte("data")}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Add([]byte("madangc2"))
	f.Fuzz(func(t *testing.T, data []byte) {
		err := decodeRecord("name", data, new([]cluster.RawEntry))
		if err != nil && !errors.Is(err, ErrKey) && !errors.Is(err, ErrDamaged) && !errors.Is(err, cluster.ErrNewer) {
			t.Error(err)
		}
	})
}

func FuzzParseKeys(f *testing.F) {
	seed, err := NewKey()
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(seed))
	f.Fuzz(func(t *testing.T, text []byte) {
		if keys, err := parseKeys(text); (err == nil) != (len(keys) > 0) {
			t.Errorf("%d keys, %v", len(keys), err)
		}
	})
}

func TestOverlappingSegmentsAreNoGap(t *testing.T) {
	of := func(after, last uint64, time int64) segment {
		return segment{after: after, last: cluster.Position{Index: last}, time: time}
	}
	segments := []segment{of(0, 5, 10), of(5, 9, 20), of(5, 12, 30), of(9, 11, 25), of(12, 12, 40), of(14, 15, 50)}
	orderSegments(segments)
	c := chainOf(timeline{}, base{index: 6, time: 15}, segments)
	if needed := (&Plan{isLatest: true}).neededSegments(&c); c.end != 40 || !strings.Contains(c.gap, "13 to 14") || !slices.Equal(needed, segments[1:3]) {
		t.Errorf("the chain ends at %d%s, and needs %v", c.end, c.gap, needed)
	}
	segments = []segment{of(0, 5, 10), of(5, 9, 20), of(9, 12, 30), of(12, 14, 40), of(5, 5, 99)} // the last is of a paused leader
	orderSegments(segments)
	c = chainOf(timeline{}, base{index: 5, time: 15}, segments)
	if needed := (&Plan{at: 25}).neededSegments(&c); c.end != 40 || len(needed) != 2 {
		t.Errorf("with a late segment the chain ends at %d, and needs %v", c.end, needed)
	}
}

func TestDirKeepsOnlyWholeObjects(t *testing.T) {
	ctx, d := t.Context(), Dir(filepath.Join(t.TempDir(), "backup"))
	if err := (d + "/unmounted").Put(ctx, "a", strings.NewReader("x"), 1); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without its parent: %v", err)
	}
	if err := d.Put(ctx, "a/short", strings.NewReader("x"), 2); !errors.Is(err, io.EOF) {
		t.Errorf("with too few bytes: %v", err)
	}
	if err := errors.Join(d.Put(ctx, "a/b/c", strings.NewReader("x"), 1), d.Delete(ctx, "a/b/c"), d.Delete(ctx, "a/b/c")); err != nil {
		t.Fatal(err)
	}
	if left, _ := filepath.Glob(string(d) + "/*/*"); len(left) > 0 {
		t.Errorf("left: %q", left)
	}
}
