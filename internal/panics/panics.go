// Package panics logs and counts the panics that the program recovers from.
package panics

import (
	"log/slog"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
)

var total atomic.Uint64

// Total returns how many panics the process has recovered from.
func Total() uint64 { return total.Load() }

// Log logs the first panic of each source line with its stack. It only counts later ones, because a client that can
// cause one panic can cause many. The zero value is ready for use.
type Log struct {
	mu   sync.Mutex
	seen map[origin]struct{}
}

// origin is the source line that panicked.
type origin struct {
	file string
	line int
}

// Record counts and logs the value v that the deferred caller has recovered. args are additional slog arguments.
func (l *Log) Record(log *slog.Logger, msg string, v any, args ...any) {
	total.Add(1)
	at := panicked()
	l.mu.Lock()
	_, again := l.seen[at]
	if l.seen == nil {
		l.seen = map[origin]struct{}{}
	}
	l.seen[at] = struct{}{}
	l.mu.Unlock()
	if !again {
		log.Error("panic recovered; further panics of the same line are only counted (madang_panics_total)",
			append(args, "what", msg, "panic", v, "stack", string(debug.Stack()))...)
	}
}

// panicked returns the line whose panic is being recovered: the first frame below those of the runtime.
func panicked() origin {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	for found := false; ; {
		f, more := frames.Next()
		if found && !strings.HasPrefix(f.Function, "runtime.") || !more {
			return origin{f.File, f.Line}
		}
		found = found || f.Function == "runtime.gopanic"
	}
}
