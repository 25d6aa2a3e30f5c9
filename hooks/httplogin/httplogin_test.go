package httplogin

import (
	"log/slog"
	"net/http"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/test/sim"
)

// The service checks four passwords at once. The flood comes from the many addresses of one IPv6 host.
func TestOneHostLocksOutNobodyElse(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		workers := make(chan struct{}, 4)
		service := sim.Server(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			workers <- struct{}{}
			sim.Stall(200 * time.Millisecond)
			<-workers
		}))
		c, err := New(Config{
			Target: webhook.Target{URL: service.URL, AllowPrivate: true, Timeout: 3 * time.Second, Dial: sim.Dial},
			Format: FormatStatus, Logger: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		var flood sync.WaitGroup
		defer flood.Wait()
		for i := range byte(120) {
			flood.Go(func() {
				_, _ = c.CheckLogin(t.Context(), hooks.Login{Addr: netip.AddrFrom16([16]byte{0x20, 1, 0xd, 0xb8, 15: i})})
			})
		}
		for range 5 {
			sim.Sleep(t, 500*time.Millisecond)
			began := time.Now()
			if account, err := c.CheckLogin(t.Context(), hooks.Login{Addr: netip.MustParseAddr("192.0.2.1")}); account == nil {
				t.Errorf("the other user is refused: %v", err)
			}
			sim.ExpectTime(t, "the login", began, 200*time.Millisecond, time.Second)
		}
	})
}
