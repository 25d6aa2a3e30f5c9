package provider

import (
	"strconv"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

func TestWindowGrowsWithSuccessAndHalvesAtTimeout(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		var w Window
		expect := func(when string, want int) {
			t.Helper()
			size := 0
			for w.TryAcquire() {
				size++
			}
			for range size {
				w.Release(Answer{Status: Skipped})
			}
			if size != want {
				t.Errorf("%s: %d requests, want %d", when, size, want)
			}
		}
		answer := func(times int, a Answer) {
			for range times {
				w.TryAcquire()
				w.Release(a)
			}
		}
		expect("at first", 1)
		answer(3, Answer{Status: Sent})
		answer(3, Answer{Status: Retry})
		expect("after 3 successes", 4)
		answer(300, Answer{Status: Sent})
		expect("after many", 256)
		answer(1, Answer{Status: Retry, TimedOut: true})
		expect("after a timeout", 128)
		sim.Sleep(t, windowIdle)
		expect("after a short pause", 128)
		sim.Sleep(t, windowIdle+time.Second)
		expect("after a long pause", 1)
		answer(2, Answer{Status: Retry, TimedOut: true})
		expect("after more timeouts", 1)
	})
}

func TestTableOfWindowsIsBounded(t *testing.T) {
	table := windows{byHost: map[windowKey]*Window{}}
	get := func(i int) *Window { return table.get(windowKey{host: strconv.Itoa(i)}) }
	for i := range maxHosts {
		if !get(i).TryAcquire() {
			t.Fatalf("host %d shares a window", i)
		}
	}
	if get(maxHosts) != &table.overflow {
		t.Error("a busy window was removed")
	}
	get(7).Release(Answer{Status: Sent})
	if get(maxHosts) == &table.overflow || len(table.byHost) != maxHosts || get(8).TryAcquire() {
		t.Errorf("the idle window was not replaced; the table has %d", len(table.byHost))
	}
}
