package gate

import (
	"net/netip"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

func TestBackendsHaveAFewTurnsForADay(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		announced := 0
		b := NewBackends(func(netip.Addr) { announced++ })
		expectTurns := func(addr string, want int) {
			t.Helper()
			got := 0
			for b.TakeTurn(netip.MustParseAddr(addr)) {
				got++
			}
			if got != want {
				t.Errorf("%s has %d turns, want %d", addr, got, want)
			}
		}
		for range 100 {
			b.RecordUse(netip.MustParseAddr("2001:db8::1"))
			b.RecordUse(netip.Addr{})
			sim.Sleep(t, time.Minute)
		}
		if announced != 2 {
			t.Errorf("%d announcements in 100 minutes, want 2", announced)
		}
		sim.Sleep(t, 24*time.Hour)
		expectTurns("2001:db8:1::1", 0)
		expectTurns("2001:db8::2", backendBurst)
		sim.Sleep(t, time.Second)
		expectTurns("2001:db8::1", backendHandshakes)
		sim.Sleep(t, 2*recordEvery)
		expectTurns("2001:db8::1", 0)
	})
}

func TestBackendsAreBounded(t *testing.T) {
	b := NewBackends(nil)
	addr := netip.MustParseAddr("10.0.0.0")
	oldest := addr
	for i := range maxBackends + 1 {
		b.Add(addr, time.Duration(maxBackends-i)*time.Minute)
		addr = addr.Next()
	}
	if n := len(b.Ages()); n != maxBackends {
		t.Errorf("%d addresses", n)
	}
	if b.TakeTurn(oldest) {
		t.Error("the oldest address has stayed")
	}
}
