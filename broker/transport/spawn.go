package transport

import (
	"runtime"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// When thousands of clients connect or disconnect at once, their work exceeds the capacity of the processors.
// Messages of connected clients then wait at every change of goroutine or thread. So this work pauses regularly while
// there is traffic. Four connects or disconnects take a processor 0.1 to 0.2 ms.
const (
	yieldStep = 4 // connects or disconnects per processor between two pauses
	// The runtime's timers make it up to 1.1 ms, which allows about 7,000 connections a second on two processors.
	yieldPause  = 500 * time.Microsecond
	yieldMemory = 100 * time.Millisecond // traffic counts as present for this long
	yieldPauses = 1024                   // most pauses for one queue, of any length: they add up to about a second
)

// yielder decides when to pause. It must be used by one goroutine at a time.
type yielder struct {
	traffic  func() uint64 // see ListenerConfig.Traffic; nil = never pause
	n        int           // calls since the counter was last read
	seen     uint64
	looked   time.Time // time of that read
	lastRise time.Time // when the counter last rose
}

// pause is called before each connect or disconnect. more is the number of those still waiting, if known. It returns
// how long to wait.
func (c *yielder) pause(more int) time.Duration {
	if c.n++; c.traffic == nil || c.n <= max(yieldStep*runtime.GOMAXPROCS(0), more/yieldPauses) {
		return 0
	}
	c.n = 1
	now, traffic := clock.Now(), c.traffic()
	if traffic != c.seen && now.Sub(c.looked) <= yieldMemory { // after a longer gap, the rise may be old
		c.lastRise = now
	}
	c.seen, c.looked = traffic, now
	if now.Sub(c.lastRise) > yieldMemory {
		return 0
	}
	return yieldPause
}

// spawnQueue starts goroutines one by one. It serves work that thousands of connections have at once and that is not
// urgent, such as closing. Before the next start, all other runnable goroutines get their turn. If all were started
// at once, active clients would wait behind them. It is safe for concurrent use.
type spawnQueue struct {
	yielder yielder // used by the goroutine of run

	mu      sync.Mutex
	line    []func()
	running bool // the goroutine of run exists
}

// add queues f and does not block. f runs on its own goroutine.
func (h *spawnQueue) add(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.line = append(h.line, f)
	if !h.running {
		h.running = true
		go h.run()
	}
}

func (h *spawnQueue) run() {
	for {
		h.mu.Lock()
		line := h.line
		h.line, h.running = nil, len(line) > 0
		h.mu.Unlock()
		if len(line) == 0 {
			return
		}
		for i, f := range line {
			if d := h.yielder.pause(len(line) - i); d > 0 {
				<-time.After(d)
			}
			go f()
			runtime.Gosched()
		}
	}
}
