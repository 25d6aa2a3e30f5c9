package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Flags in the query of bytesPath.
const (
	thumbFlag = "thumb"
	copyFlag  = "copy" // a voter fetches its copy; it must not wait behind downloads
)

// firstRange is the size of the first request after a seek. A reader that needs no more leaves the connection reusable.
const firstRange = 128 << 10

// serveBytes sends this node's copy of a part, or the staged file that it offers.
func (s *Store) serveBytes(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	if !query.Has(copyFlag) {
		if !s.readers.TryAcquire(1) {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		defer s.readers.Release(1)
	}
	f, found, err := s.cfg.Records.HasFile(keyOf(query))
	var content io.ReadSeekCloser
	if p := partOf(&f, query.Has(thumbFlag)); found && p != nil {
		content, err = s.openOffered(p)
	}
	switch {
	case content != nil:
		defer content.Close()
		w.Header().Set("Content-Type", "application/octet-stream")
		control := http.NewResponseController(w)
		http.ServeContent(patientWriter{w, control}, r, "", time.Time{}, content)
	case (err == nil || isAbsent(err)) && s.isReady():
		w.WriteHeader(http.StatusNotFound)
	default: // also while the node replays its log: it may have the bytes and not yet the record
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

// openOffered opens the staged file of a part if Keep offers one, or else the copy.
func (s *Store) openOffered(p *part) (io.ReadSeekCloser, error) {
	s.mu.Lock()
	path, isOffered := s.offered[p.name()]
	s.mu.Unlock()
	if isOffered {
		return s.openPath(path, p)
	}
	return s.openCopy(p)
}

func (s *Store) isReady() bool {
	select {
	case <-s.cfg.Ready:
		return true
	default:
		return false
	}
}

// patientWriter sets a new deadline for each write.
type patientWriter struct {
	http.ResponseWriter
	control *http.ResponseController
}

func (w patientWriter) Write(p []byte) (int, error) {
	_ = w.control.SetWriteDeadline(clock.Deadline(writePatience)) // the connections of the port support deadlines
	return w.ResponseWriter.Write(p)
}

func newBytesRequest(method string, p *part, flags ...string) *http.Request {
	if p.isThumb {
		flags = append(flags, thumbFlag)
	}
	return newRequest(method, bytesPath, p.key, flags...)
}

// askBody sends a request and returns the body of an answer with the status want. It returns ErrLost for 404. A node
// that is silent for too long causes an error, also in a read of the body.
func (s *Store) askBody(ctx context.Context, node string, r *http.Request, want int) (io.ReadCloser, error) {
	asking, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(answerPatience, func() {
		s.noteFailure(node)
		cancel(fmt.Errorf("node %q does not answer", node))
	})
	answer, err := s.Ask(asking, node, r)
	timer.Stop()
	if err != nil {
		cancel(nil)
		if ctx.Err() == nil {
			s.noteFailure(node)
		}
		return nil, err
	}
	body := &timedBody{ReadCloser: answer.Body, timer: timer, cancel: cancel}
	if answer.StatusCode == want {
		return body, nil
	}
	_ = body.Close()
	if answer.StatusCode == http.StatusNotFound {
		return nil, ErrLost
	}
	return nil, fmt.Errorf("node %q answers %s", node, answer.Status)
}

// timedBody ends its request when a read takes longer than readPatience.
type timedBody struct {
	io.ReadCloser
	timer  *time.Timer
	cancel context.CancelCauseFunc
}

func (b *timedBody) Read(p []byte) (int, error) {
	b.timer.Reset(readPatience)
	defer b.timer.Stop()
	return b.ReadCloser.Read(p)
}

func (b *timedBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}

// tryEach calls try for each node until it succeeds. It returns ErrLost if all nodes lack the bytes, and ErrNoQuorum if
// one that may have them failed.
func tryEach(ctx context.Context, nodes []string, try func(node string) error) error {
	result := ErrLost
	for _, node := range nodes {
		switch err := try(node); {
		case err == nil, errors.Is(err, ErrFull), errors.Is(err, errDropped):
			return err
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !errors.Is(err, ErrLost):
			result = fmt.Errorf("%w: %s: %w", ErrNoQuorum, node, err)
		}
	}
	return result
}

// openRemote finds another voter that has a part, and returns a reader of its copy.
func (s *Store) openRemote(ctx context.Context, p *part) (io.ReadSeekCloser, error) {
	r := &remoteReader{store: s, ctx: ctx, part: p}
	err := tryEach(ctx, s.sources(), func(node string) error {
		body, err := s.askBody(ctx, node, newBytesRequest(http.MethodHead, p), http.StatusOK)
		if err != nil {
			return err
		}
		r.used = []string{node}
		return body.Close()
	})
	if err != nil {
		return nil, err
	}
	return newVerifier(r, p, func(isGood bool) {
		if !isGood {
			r.reportDamage()
		}
	}), nil
}

// remoteReader reads a part from another voter in ranges. If that voter fails, it continues at another.
type remoteReader struct {
	store *Store
	ctx   context.Context
	part  *part
	used  []string // the voters that it has read from; the current one is last

	offset          int64
	body            io.ReadCloser // nil = no request is open
	bodyAt, bodyEnd int64         // what body has still to return, or where the last one ended
}

func (r *remoteReader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.offset
	case io.SeekEnd:
		offset += r.part.Size
	}
	if offset < 0 {
		return 0, fs.ErrInvalid
	}
	r.offset = offset
	return offset, nil
}

func (r *remoteReader) Read(p []byte) (n int, err error) {
	if r.offset >= r.part.Size {
		return 0, io.EOF
	}
	if len(p) == 0 {
		return 0, nil
	}
	if r.body != nil && r.bodyAt == r.offset {
		if n, _ = r.readBody(p); n > 0 { // after an error it asks again
			return n, nil
		}
	}
	err = tryEach(r.ctx, r.nextSources(), func(node string) (err error) {
		if err := r.request(node); err != nil {
			return err
		}
		n, err = r.readBody(p)
		return err
	})
	return n, err
}

// nextSources returns the voters to ask. The current one is first, unless its last answer broke off.
func (r *remoteReader) nextSources() []string {
	current := r.used[len(r.used)-1]
	others := slices.DeleteFunc(r.store.sources(), func(node string) bool { return node == current })
	if r.body == nil && r.bodyAt < r.bodyEnd {
		return append(others, current)
	}
	return append([]string{current}, others...)
}

// request asks a node for bytes from the offset on.
func (r *remoteReader) request(node string) (err error) {
	_ = r.Close()
	end := r.part.Size
	if isContinued := r.offset > 0 && r.offset == r.bodyAt; !isContinued {
		end = min(end, r.offset+firstRange)
	}
	request := newBytesRequest(http.MethodGet, r.part)
	request.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", r.offset, end-1))
	if r.body, err = r.store.askBody(r.ctx, node, request, http.StatusPartialContent); err != nil {
		return err
	}
	r.bodyAt, r.bodyEnd = r.offset, end
	r.used = append(slices.DeleteFunc(r.used, func(used string) bool { return used == node }), node)
	return nil
}

// readBody returns at least one byte of the open request, or an error. It closes a body that has ended.
func (r *remoteReader) readBody(p []byte) (int, error) {
	n, err := io.ReadAtLeast(r.body, p, 1)
	r.offset += int64(n)
	if r.bodyAt = r.offset; err != nil || r.bodyAt >= r.bodyEnd {
		_ = r.Close()
	}
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func (r *remoteReader) Close() error {
	body := r.body
	if r.body = nil; body == nil {
		return nil
	}
	return body.Close()
}

// reportDamage makes the voters that have sent bytes check their copies. They cannot notice damage in a range.
func (r *remoteReader) reportDamage() {
	for _, node := range r.used {
		r.store.spawn(func() {
			_ = r.store.askToFetch(r.store.ctx, node, r.part.key, func() {}) // that node logs what it finds
		})
	}
}
