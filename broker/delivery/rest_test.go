package delivery

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/protocol/limit"
)

// playLaps lets a room begin a lap after each rest for a minute. A lap takes half of its estimate. It returns the
// number of laps before the first rest, the last rest, and the estimated share of a processor.
func playLaps(w *worker, sends int) (burst int, rest time.Duration, share float64) {
	cost, laps := time.Duration(sends)*sendCost, 0
	w.paidUntil = -budgetBurst
	for now := time.Duration(0); now < time.Minute; now += cost/2 + rest {
		rest = w.chargeLap(cost, now, now+cost/2)
		laps++
		if rest == 0 && burst == laps-1 {
			burst++
		}
	}
	return burst, rest, float64(laps) * cost.Seconds() / 60
}

func TestLargeRoomsKeepTheirBudget(t *testing.T) {
	for name, c := range map[string]struct {
		cores     float64
		isCrowd   bool
		wantShare float64
	}{
		"a large node": {8, false, 0.5}, "no limit": {0, false, 0.5}, "half a core": {0.5, false, 0.25},
		"a crowd": {0, true, 0.125},
	} {
		p := New(Config{Cores: c.cores, Workers: 1})
		if c.isCrowd {
			p.crowdUntil.Store(int64(time.Hour))
		}
		for _, sends := range []int{1000, 10_000} {
			burst, _, share := playLaps(p.workers[0], sends)
			if burst == 0 || share < c.wantShare || share > 1.05*c.wantShare {
				t.Errorf("%s, %d readers: %d laps before a rest, then %.2f cores", name, sends, burst, share)
			}
		}
	}
}

func TestRestIsBounded(t *testing.T) {
	w := New(Config{Workers: 1}).workers[0]
	if _, rest, _ := playLaps(w, 100_000); rest != maxRest {
		t.Errorf("a huge room rests for %v, want %v", rest, maxRest)
	}
	if rest, want := w.chargeLap(1000*sendCost, time.Minute, time.Minute), 4*1000*sendCost; rest != want {
		t.Errorf("beside it, a room with 1,000 readers rests for %v, want %v", rest, want)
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
			r.pool.SetLimits(limit.Limits{Window: 256})
			for i := range 32 {
				c, conn := r.reader(t, mqtttest.V5, fmt.Sprint("reader", i), 1)
				go discard(conn)
				if i < tt.smallWindows {
					r.w.call(func() { c.ReceiveMaximum = 20 })
				}
			}
			r.w.call(func() {
				r.w.sendCost, r.w.paidUntil = longLap, time.Hour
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
