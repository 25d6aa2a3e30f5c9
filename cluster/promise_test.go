package cluster

import (
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/madang-chat/madang/internal/disk"
)

func TestNoFlippedBitChangesTheClusterOfAPromise(t *testing.T) {
	cfg, id := Config{Disk: disk.OS(), Dir: t.TempDir()}, new(Config).newClusterID()
	if err := cfg.writePromise(foundingPromise{Taken: true, Kept: true, Cluster: id}); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(cfg.promisePath())
	if err != nil {
		t.Fatal(err)
	}
	read := func(data []byte) (*foundingPromise, error) {
		if err := os.WriteFile(cfg.promisePath(), data, 0o600); err != nil {
			t.Fatal(err)
		}
		return cfg.readPromise()
	}
	for bit := range 8 * len(whole) {
		flipped := slices.Clone(whole)
		flipped[bit/8] ^= 1 << (bit % 8)
		if w, err := read(flipped); !errors.Is(err, ErrDamaged) && (err != nil || w.Cluster != id) {
			t.Errorf("%s is read as %+v (%v)", flipped, w, err)
		}
	}
	if w, err := read([]byte(`{"taken":true,"kept":true}`)); err != nil || !w.Kept {
		t.Errorf("the promise of 0.7.0 is read as %+v (%v)", w, err)
	}
}

// TestFoundingPromise checks which nodes wait for the log of the cluster that they promised to found. Such a node has no
// entries yet, but it is not a node that lost its disk.
func TestFoundingPromise(t *testing.T) {
	members := []Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}
	for _, c := range []struct {
		name    string
		promise *foundingPromise
		want    bool
	}{
		{"none given", nil, false},
		{"given", &foundingPromise{Founder: "a", Voters: []string{"a", "b", "c"}}, true},
		{"kept: the log was here and is gone", &foundingPromise{Founder: "a", Voters: []string{"a", "b", "c"}, Kept: true}, false},
		{"taken in by a leader", &foundingPromise{Taken: true}, false},
		{"to another cluster", &foundingPromise{Founder: "a", Voters: []string{"a", "b", "d"}}, false},
	} {
		if got := c.promise.promises(members); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
