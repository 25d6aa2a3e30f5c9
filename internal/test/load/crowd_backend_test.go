//go:build real && linux

package load

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
)

// backendID gives the backend an address that no user has.
const backendID = 63_000

// backendKey returns an API key, and the setting with which a node accepts it.
func (r *run) backendKey() (key, setting string) {
	key, line, err := auth.NewServiceKey("backend", "chat", auth.ScopeRooms)
	r.check(err)
	return key, "auth.service_keys_file=" + r.writeFile(line+"\n", 0o600)
}

// startBackend makes one call, and then two a second, each on a new connection. Its result records how they were
// served.
func (r *run) startBackend(n *crowdNode, key string) (finish func()) {
	c := r.newCrowd("backend", "clean", n)
	p, scheme := c.newPhone(backendID), "http"
	if tlsListeners[r.via] == "listeners.web" {
		scheme = "https"
	}
	trust := p.tls.Clone()
	trust.ClientSessionCache = nil
	client := &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{
		DialContext:     func(ctx context.Context, _, addr string) (net.Conn, error) { return p.dialTCP(ctx, addr) },
		TLSClientConfig: trust, DisableKeepAlives: true,
	}}
	put := func() error {
		url, body := scheme+"://"+n.Web+"/api/v1/rooms/stream", strings.NewReader(`{"kind":"public"}`)
		request, _ := http.NewRequestWithContext(r.ctx, http.MethodPut, url, body)
		request.Header = http.Header{"Authorization": {"Bearer " + key}, "Content-Type": {"application/json"}}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode/100 != 2 {
			return refusalOf(response)
		}
		return nil
	}
	r.check(put())
	finishCalls := r.offer(2, func(due time.Time) <-chan struct{} {
		done := make(chan struct{})
		go func() {
			defer close(done)
			if err := put(); err != nil {
				c.note("failed", err.Error())
			}
			c.recordWait("called", due)
		}()
		return done
	})
	return func() {
		if !r.t.Failed() {
			finishCalls()
		}
		r.figures["backend_failed_calls"] = float64(c.count("failed"))
		c.mu.Lock()
		defer c.mu.Unlock()
		r.figures["backend_calls"] = float64(len(c.waits["called"]))
		r.figures["backend_max_ms"] = slices.Max(append(c.waits["called"], 0)).Seconds() * 1000
	}
}
