package httplogin

import (
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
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

func TestQueryAndHeaders(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		var got string
		service := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			got = r.Method + " " + r.URL.RawQuery + " " + r.Header.Get("X-Api-Key")
		}))
		file := filepath.Join(t.TempDir(), "headers")
		write := func(text string) {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write("\ufeff# of the service\r\n\r\n  x-api-key: a:b \r\n")
		c, err := New(Config{
			Target: webhook.Target{URL: service.URL + "/?app=chat", AllowPrivate: true, Timeout: time.Second, Dial: sim.Dial},
			Format: FormatStatus, Encoding: EncodingQuery, HeadersFile: file,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		write("the-secret-alone")
		if err := c.Reload(); err == nil || !strings.Contains(err.Error(), "headers:1: ") || strings.Contains(err.Error(), "the-secret") {
			t.Errorf("a line without a name: %v", err)
		}
		_, err = c.CheckLogin(t.Context(), hooks.Login{User: "ann", Password: "a&b c"})
		if want := "GET app=chat&clientid=&password=a%26b+c&peerhost=&username=ann a:b"; err != nil || got != want {
			t.Errorf("%q, %v; want %q", got, err, want)
		}
	})
}
