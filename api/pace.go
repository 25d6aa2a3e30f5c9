package api

import (
	"errors"
	"io"
	"math"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
)

// This file has the requests that carry a file. They have no time limit as a whole, and do not count against the budgets of
// bodies and answers, since they hold one buffer at a time. A client must move each part within partTime.
const (
	partTime     = 60 * time.Second
	uploadPart   = 16 << 10
	downloadPart = 256 << 10
	maxDownloads = 512 // at the same time; each holds a file or a connection to another node

	// Browsers read an answer only after they have sent the whole body. So the rest of a refused upload is read within these limits.
	lingerTime  = 5 * time.Minute
	lingerBytes = 1 << 30
)

// direction says which way a route carries a file. The zero value is for routes without one.
type direction uint8

const (
	upward direction = iota + 1
	downward
)

// uploadBody reads a body with a deadline for each part.
type uploadBody struct {
	sent    io.Reader
	control *http.ResponseController
	end     time.Time // no deadline is later; zero = no limit
	left    int       // bytes until the next deadline is set
	began   bool
	err     error // that ended reading
}

func newUploadBody(w http.ResponseWriter, r *http.Request) *uploadBody {
	b := &uploadBody{sent: r.Body, control: http.NewResponseController(w)}
	_ = b.control.EnableFullDuplex() // else net/http reads a part of a refused body before it sends the refusal
	return b
}

// Read reads the next bytes. After the end it sets no deadline, which would cancel the request while it is processed.
func (b *uploadBody) Read(p []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	if b.left <= 0 {
		deadline := clock.Deadline(partTime)
		if !b.end.IsZero() && b.end.Before(deadline) {
			deadline = b.end
		}
		_ = b.control.SetReadDeadline(deadline) // on an error the server's deadline applies
		b.left, b.began = uploadPart, true
	}
	n, b.err = b.sent.Read(p)
	b.left -= n
	return n, b.err
}

// Close does nothing. net/http closes the body itself, after finish.
func (b *uploadBody) Close() error { return nil }

// prepareAnswer gives the answer its own deadline, since that of the server began with the request. If the body was not read
// to its end, the connection cannot carry another request.
func (b *uploadBody) prepareAnswer(h http.Header) {
	_ = b.control.SetWriteDeadline(clock.Deadline(partTime))
	if !errors.Is(b.err, io.EOF) {
		h.Set("Connection", "close")
	}
}

// finish sends the answer, and then reads and discards the rest of the body. Otherwise a client that is still sending would
// get a reset connection and not see the refusal.
func (b *uploadBody) finish(r *http.Request) {
	waits := !b.began && r.Header.Get("Expect") != "" // the client waits for 100 Continue
	if b.err != nil || waits {
		return
	}
	_ = b.control.Flush()
	b.end, b.left = clock.Deadline(lingerTime), 0
	_, _ = io.CopyN(io.Discard, b, lingerBytes)
}

// errDownloads is the error for a download that was cut because too many were running.
var errDownloads = errors.New("too many downloads are running")

// download writes an answer with a deadline for each part.
type download struct {
	http.ResponseWriter
	control *http.ResponseController
	check   func() error // called before each part; an error ends the download
	cut     atomic.Bool
	slot    *inTransit
}

// beginDownload returns the writer for a file. If too many downloads run, it cuts the oldest one. The caller must call end.
func (b *budgets) beginDownload(w *response, check func() error) *download {
	w.wrote = true
	d := &download{ResponseWriter: w.ResponseWriter, control: http.NewResponseController(w), check: check}
	d.slot = b.downloads.begin(w.origin, func() {
		b.refusals.AddCapVictim(limit.Downloads, w.origin)
		d.cut.Store(true)
		_ = d.control.SetWriteDeadline(long)
	})
	d.slot.grow(1)
	return d
}

func (d *download) end() { d.slot.end() }

// ReadFrom sends src. It passes each part of a file to the connection as a whole, so that the kernel copies it.
func (d *download) ReadFrom(src io.Reader) (sent int64, err error) {
	rest, ok := src.(*io.LimitedReader)
	if !ok {
		rest = &io.LimitedReader{R: src, N: math.MaxInt64}
	}
	for rest.N > 0 {
		if err := d.check(); err != nil {
			return sent, err
		}
		_ = d.control.SetWriteDeadline(clock.Deadline(partTime)) // on an error the server's deadline applies
		if d.cut.Load() {
			return sent, errDownloads
		}
		n, err := io.Copy(d.ResponseWriter, &io.LimitedReader{R: rest.R, N: min(rest.N, downloadPart)})
		sent, rest.N = sent+n, rest.N-n
		if err != nil || n == 0 {
			return sent, err
		}
	}
	return sent, nil
}
