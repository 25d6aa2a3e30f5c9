package delivery

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
)

func TestRestGrowsWithTheReaders(t *testing.T) {
	w := newRig(t).w
	for readers, want := range map[int]time.Duration{
		1: 0, 800: 0, 1000: 48 * time.Millisecond, 10_000: 480 * time.Millisecond, 100_000: maxRest,
	} {
		if got := w.restAfter(readers); got != want {
			t.Errorf("a room with %d readers rests for %v, want %v", readers, got, want)
		}
	}
	w.p.RecordCrowd()
	w.p.crowdUntil.Add(int64(time.Hour))
	if small, large := w.restAfter(800), w.restAfter(10_000); small != 0 || large != maxCrowdRest {
		t.Errorf("while a crowd arrives, a small room rests for %v and a large one for %v", small, large)
	}
}

func TestRestEndsBeforeItsBatchIsTooLarge(t *testing.T) {
	for name, tt := range map[string]struct {
		smallWindows int // of 32 readers
		text         string
		want         int // messages after which the rest ends
	}{
		"default windows":                  {0, "x", 128},
		"one Receive Maximum of 20":        {1, "x", 128},
		"a Receive Maximum of 20 for many": {3, "x", 8},
		"long messages":                    {0, strings.Repeat("x", 5000), 5},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.pool.SetLimits(Limits{Window: 256})
			for i := range 32 {
				c, conn := r.reader(t, mqtttest.V5, fmt.Sprint("reader", i), 1)
				go discard(conn)
				if i < tt.smallWindows {
					r.w.call(func() { c.ReceiveMaximum = 20 })
				}
			}
			r.w.call(func() {
				r.w.sendCost = longSweep
				room := r.w.rooms[room0]
				r.commit(t, message("first"))
				r.w.beginSweep(room)
				r.w.sweep()
				room.rest.until += time.Hour
				waiting := 0
				for ; !room.sweeping && waiting < 1000; waiting++ {
					r.commit(t, message(tt.text))
					r.w.beginSweep(room)
				}
				if waiting != tt.want {
					t.Errorf("the rest ends after %d messages, want %d", waiting, tt.want)
				}
			})
		})
	}
}

func TestRestEndsWithTheLastReader(t *testing.T) {
	r := newRig(t)
	r.reader(t, mqtttest.V5, "ann", 0)
	r.w.call(func() {
		r.w.sendCost = time.Second
		room := r.w.rooms[room0]
		for range 2 {
			r.commit(t, message("hello"))
			r.w.beginSweep(room)
			r.w.sweep()
			room.rest.until += time.Hour
		}
		if len(r.w.resting) != 1 {
			t.Errorf("%d rooms rest, want 1", len(r.w.resting))
		}
		r.w.drop(room.cursors[0])
		if len(r.w.resting) != 0 {
			t.Error("the worker keeps a room without readers")
		}
	})
}
