package gcpace

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

func TestPercent(t *testing.T) {
	const mb = 1 << 20
	for _, tt := range []struct {
		name                string
		rate, live, scanned float64
		want                int
	}{
		{"before the first collection", mb, 0, 0, 100},
		{"an idle node", 0, 100 * mb, 50 * mb, 30},
		{"a messenger whose users reconnect", 250 * mb, 180 * mb, 100 * mb, 100},
		{"a messenger", 18 * mb, 180 * mb, 100 * mb, 50},
		{"a quieter one", 9 * mb, 180 * mb, 100 * mb, 30},
		{"a small heap", 0, 20 * mb, 10 * mb, 100},
		{"the same with a large block cache", 20 * mb, 900 * mb, 100 * mb, 30},
		{"a room at full load", 100 * mb, 60 * mb, 5 * mb, 100},
		{"a heap that takes long to scan", 50 * mb, 4000 * mb, 3000 * mb, 100},
	} {
		if got := percentFor(tt.rate, tt.live, tt.scanned); got != tt.want {
			t.Errorf("%s: GOGC is %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestEnvironmentAndProgramDecideFirst(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	cache := make([]byte, 4*minGarbage)
	defer runtime.KeepAlive(cache)
	for _, tt := range []struct {
		variable      string
		program, want int
	}{{"", 100, minPercent}, {"100", 100, 100}, {"", 250, 250}} {
		t.Setenv("GOGC", tt.variable)
		debug.SetGCPercent(tt.program)
		debug.FreeOSMemory() // the live size is known after a collection
		sim.Always(t, func(t *testing.T) {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go Run(ctx)
			sim.Sleep(t, time.Minute)
			if got := percentNow(); got != tt.want {
				t.Errorf("%+v: an idle process has %d", tt, got)
			}
		})
	}
}

var dropped []byte // a global, so that the compiler keeps the allocation

func TestGoalStaysAboveTheHeap(t *testing.T) {
	t.Setenv("GOGC", "")
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	cache := make([]byte, 4*minGarbage)
	defer runtime.KeepAlive(cache)
	debug.FreeOSMemory()
	dropped = make([]byte, 2*minGarbage)
	dropped = nil
	sim.Always(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go Run(ctx)
		sim.Sleep(t, time.Minute)
		if got := percentNow(); got != 70 {
			t.Errorf("with garbage of half the live heap GOGC is %d, want 70", got)
		}
		runtime.GC()
		sim.Sleep(t, 2*time.Second)
		if got := percentNow(); got != minPercent {
			t.Errorf("after a collection GOGC is %d, want %d", got, minPercent)
		}
	})
}
