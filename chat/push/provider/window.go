package provider

import (
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	maxWindow = 256
	// windowIdle is the pause after which a window starts at one request again, because its connection may be closed.
	windowIdle = time.Minute
)

// Window limits the requests in flight to one host of one provider. It starts at one request, because APNs allows only
// one stream on a new connection. A success adds one, and a timeout halves them. It is safe for concurrent use.
type Window struct {
	mu       sync.Mutex
	extra    int // requests allowed beside the first
	inFlight int
	lastUsed time.Time
}

// TryAcquire reserves a request if the window has room. The caller must then call Release.
func (w *Window) TryAcquire() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.inFlight == 0 && clock.Since(w.lastUsed) > windowIdle {
		w.extra = 0
	}
	if w.inFlight > w.extra {
		return false
	}
	w.inFlight++
	return true
}

// Release ends a request with its answer. A caller that has sent nothing passes the status Skipped.
func (w *Window) Release(a Answer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.inFlight--
	w.lastUsed = clock.Now()
	switch {
	case a.TimedOut:
		w.extra = max((w.extra+1)/2-1, 0)
	case a.Status == Sent, a.Status == Dead: // the host has done its work in both cases
		w.extra = min(w.extra+1, maxWindow-1)
	}
}

func (w *Window) isBusy() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.inFlight > 0
}

// maxHosts limits each table whose keys are hosts, because users choose the hosts of Web Push.
const maxHosts = 4096

type windowKey struct {
	provider Provider
	host     string
}

// windows has the Window of each provider and host.
type windows struct {
	mu       sync.Mutex
	byHost   map[windowKey]*Window
	overflow Window // shared by new hosts while all others have requests in flight
}

func (t *windows) get(k windowKey) *Window {
	t.mu.Lock()
	defer t.mu.Unlock()
	if w := t.byHost[k]; w != nil {
		return w
	}
	if len(t.byHost) >= maxHosts && !t.evictLocked() {
		return &t.overflow
	}
	w := new(Window)
	t.byHost[k] = w
	return w
}

// evictLocked removes one window without requests, and reports whether there was one.
func (t *windows) evictLocked() bool {
	for k, w := range t.byHost {
		if !w.isBusy() {
			delete(t.byHost, k)
			return true
		}
	}
	return false
}
