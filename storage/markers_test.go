package storage

import (
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// Each opening begins a new MANIFEST. A power cut may keep any part of the unsynced names in the directory.
func TestPowerCutWhileTheManifestChanges(t *testing.T) {
	mem := vfs.NewCrashableMem()
	first := openOn(t, mem)
	newLog(t, first).done(say("r", "ann", "x"))
	want, _ := first.Applied()
	if err := errors.Join(first.Close(), syncParent(mem, "data")); err != nil {
		t.Fatal(err)
	}

	var mu sync.Mutex
	var afterCuts []*vfs.MemFS
	cut := errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpRemove || !strings.Contains(op.Path, "marker.manifest") {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		for seed := range uint64(30) {
			half := vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(seed, 0))}
			afterCuts = append(afterCuts, mem.CrashClone(half))
		}
		return nil
	})
	if err := openOn(t, errorfs.Wrap(mem, cut)).Close(); err != nil {
		t.Fatal(err)
	}

	if len(afterCuts) == 0 {
		t.Fatal("the opening has replaced no marker")
	}
	for _, fs := range afterCuts {
		s := openOn(t, fs)
		if got, _ := s.Applied(); got != want {
			t.Errorf("the store has applied %d, want %d", got, want)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
