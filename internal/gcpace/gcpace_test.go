package gcpace

import (
	"context"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

const mb = 1 << 20

func TestAllowedGarbage(t *testing.T) {
	for _, tt := range []struct {
		name                      string
		rate, live, scanned, want float64 // MB
	}{
		{"before the first collection", 1, 0, 0, 32},
		{"an idle node", 0, 200, 50, 60},
		{"a messenger", 18, 180, 100, 72},
		{"a quieter one", 9, 180, 100, 54},
		{"one whose users reconnect", 250, 180, 100, 1000},
		{"a small heap", 0, 20, 10, 32},
		{"a large block cache", 20, 900, 100, 270},
		{"a room at full load", 100, 60, 5, 200},
		{"a heap that takes long to scan", 50, 4000, 3000, 6000},
	} {
		if got := allowedGarbage(tt.rate*mb, tt.live*mb, tt.scanned*mb) / mb; got != tt.want {
			t.Errorf("%s: %v MB of garbage are allowed, want %v", tt.name, got, tt.want)
		}
	}
}

var dropped []byte // a global, so that the compiler keeps the allocation

func TestEarlyCollection(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(defaultPercent))
	cache := make([]byte, 256*mb)
	defer runtime.KeepAlive(cache)
	for _, tt := range []struct {
		variable         string
		program, garbage int
		want             float64
	}{{"", 100, 100 * mb, 1}, {"", 100, 40 * mb, 0}, {"100", 100, 100 * mb, 0}, {"", 250, 100 * mb, 0}} {
		t.Setenv("GOGC", tt.variable)
		debug.SetGCPercent(tt.program)
		debug.FreeOSMemory() // the live size is known after a collection
		dropped = make([]byte, tt.garbage)
		dropped = nil
		before := read("/gc/cycles/forced:gc-cycles")
		sim.Always(t, func(t *testing.T) {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			go Run(ctx, func() uint64 { return 0 })
			sim.Sleep(t, time.Minute)
			if got := read("/gc/cycles/forced:gc-cycles") - before; got != tt.want {
				t.Errorf("%+v: an idle process has collected %v times", tt, got)
			}
			if got := read("/gc/gogc:percent"); got != float64(tt.program) {
				t.Errorf("%+v: GOGC is %v", tt, got)
			}
		})
	}
}

func TestNoEarlyCollectionInACrowd(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(defaultPercent))
	t.Setenv("GOGC", "")
	cache := make([]byte, 256*mb)
	defer runtime.KeepAlive(cache)
	debug.FreeOSMemory()
	dropped = make([]byte, 100*mb)
	dropped = nil
	before := read("/gc/cycles/forced:gc-cycles")
	sim.Always(t, func(t *testing.T) {
		var turnedAway atomic.Uint64
		turnedAway.Add(1)
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go Run(ctx, turnedAway.Load)
		sim.Sleep(t, 30*time.Second)
		turnedAway.Add(1)
		sim.Sleep(t, 59*time.Second)
		if got := read("/gc/cycles/forced:gc-cycles") - before; got != 0 {
			t.Errorf("the process has collected %v times within a minute of a refusal", got)
		}
		sim.Sleep(t, 3*time.Second)
		if got := read("/gc/cycles/forced:gc-cycles") - before; got != 1 {
			t.Errorf("the process has collected %v times after the crowd, want 1", got)
		}
	})
}

func TestLowerGoalInACrowd(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(defaultPercent))
	t.Setenv("GOGC", "")
	cache := make([]byte, 256*mb)
	defer runtime.KeepAlive(cache)
	debug.FreeOSMemory()
	sim.Always(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go Run(ctx, func() uint64 { return 1 })
		expect := func(after time.Duration, want float64, when string) {
			sim.Sleep(t, after)
			if got := read("/gc/gogc:percent"); got != want {
				t.Errorf("GOGC is %v %s, want %v", got, when, want)
			}
		}
		expect(10*time.Second+450*time.Millisecond, defaultPercent, "before the next collection")
		runtime.GC()
		expect(time.Second, busyPercent, "in a crowd")
		expect(time.Minute, defaultPercent, "after the crowd")
	})
}
