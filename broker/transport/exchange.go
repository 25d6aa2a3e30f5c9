package transport

import (
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	// resetTime is how long a write may outlast its deadline. The reset of its stream cannot reach a client that does
	// not read, so the whole connection is then closed.
	resetTime = 5 * time.Second
	// never replaces "no deadline". With the zero time, net/http would drop its timer, and could leak the next one.
	never = 365 * 24 * time.Hour
)

// exchange makes a request of HTTP/2 behave like one of HTTP/1.1. There, a deadline only ends a read or write. In
// HTTP/2, net/http ends the stream when a deadline passes, such as that for the response during a long upload.
type exchange struct {
	http.ResponseWriter
	control      *http.ResponseController
	body         io.ReadCloser
	read, write  deadline
	hasResponded atomic.Bool
}

// deadline is in effect only while an operation runs.
type deadline struct {
	apply func(time.Time)

	mu        sync.Mutex
	at        time.Time
	isRunning bool
}

func (d *deadline) set(at time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.at = at
	if d.isRunning {
		d.applyLocked()
	}
}

func (d *deadline) setRunning(isRunning bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.isRunning = isRunning
	d.applyLocked()
}

func (d *deadline) applyLocked() {
	if d.isRunning && !d.at.IsZero() {
		d.apply(d.at)
	} else {
		d.apply(clock.Deadline(never))
	}
}

// newExchange returns the writer for a request, and replaces its body. The caller must call finish.
func newExchange(w http.ResponseWriter, r *http.Request, s *http.Server, socket io.Closer) *exchange {
	x := &exchange{ResponseWriter: w, control: http.NewResponseController(w), body: r.Body}
	stuck := time.AfterFunc(never, func() { _ = socket.Close() })
	x.read.at, x.write.at = clock.Deadline(s.ReadTimeout), clock.Deadline(s.WriteTimeout)
	x.read.apply = func(at time.Time) { _ = x.control.SetReadDeadline(at) }
	x.write.apply = func(at time.Time) {
		stuck.Stop()
		if x.write.isRunning {
			stuck.Reset(max(clock.Until(at), 0) + resetTime)
		}
		_ = x.control.SetWriteDeadline(at)
	}
	x.read.setRunning(false)
	x.write.setRunning(false)
	r.Body = exchangeBody{x}
	if r.ContentLength == 0 {
		r.Body = http.NoBody
	}
	return x
}

// finish gives net/http the deadline for the rest of the response.
func (x *exchange) finish() {
	x.write.mu.Lock()
	defer x.write.mu.Unlock()
	if !x.write.at.IsZero() {
		_ = x.control.SetWriteDeadline(x.write.at)
	}
}

func (x *exchange) beginResponse() {
	if !x.hasResponded.Swap(true) {
		x.Header().Del("Connection") // "close" would turn away the other requests of the connection
	}
}

// WriteHeader implements http.ResponseWriter.
func (x *exchange) WriteHeader(status int) {
	x.beginResponse()
	x.ResponseWriter.WriteHeader(status)
}

func (x *exchange) Write(b []byte) (int, error) {
	x.beginResponse()
	x.write.setRunning(true)
	defer x.write.setRunning(false)
	return x.ResponseWriter.Write(b)
}

// FlushError serves http.ResponseController.
func (x *exchange) FlushError() error {
	x.beginResponse()
	x.write.setRunning(true)
	defer x.write.setRunning(false)
	return x.control.Flush()
}

// Flush implements http.Flusher.
func (x *exchange) Flush() { _ = x.FlushError() }

// SetReadDeadline serves http.ResponseController.
func (x *exchange) SetReadDeadline(at time.Time) error {
	x.read.set(at)
	return nil
}

// SetWriteDeadline serves http.ResponseController.
func (x *exchange) SetWriteDeadline(at time.Time) error {
	x.write.set(at)
	return nil
}

// exchangeBody is the body of a request. It ends with the start of the response: a client of HTTP/2 stops sending
// after a refusal, so a handler that discards the rest would wait in vain.
type exchangeBody struct{ x *exchange }

func (b exchangeBody) Read(p []byte) (int, error) {
	if b.x.hasResponded.Load() {
		return 0, http.ErrBodyReadAfterClose
	}
	b.x.read.setRunning(true)
	defer b.x.read.setRunning(false)
	return b.x.body.Read(p)
}

// Close implements io.Closer.
func (b exchangeBody) Close() error { return b.x.body.Close() }
