package api

import (
	"container/list"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// Limits for the memory of all requests together.
const (
	maxBodies   = 64 << 20 // received bodies; their buffers take about twice as much
	maxAnswers  = 64 << 20 // large answers that are being sent
	largeAnswer = 64 << 10 // smaller answers are not counted, since they fit in the socket's buffer
	maxReads    = 16       // pages that are built at the same time; other requests wait
	readsOfUser = 12
	discardTime = 10 * time.Second // for reading and discarding the rest of a refused body
)

// budgets limit the memory that requests use, however many are open.
type budgets struct {
	bodies, answers transfers
	downloads       transfers // each counts as one
	readers         readers
	refusals        *limit.Refusals // nil = not recorded
	reads           *turns.Fair[quota.Name]
	exports         *turns.Fair[quota.Name]
}

func newBudgets() *budgets {
	return &budgets{
		bodies: transfers{limit: maxBodies}, answers: transfers{limit: maxAnswers},
		reads: turns.NewFair[quota.Name](maxReads, readsOfUser), exports: turns.NewFair[quota.Name](maxExports, exportsOfUser),
		downloads: transfers{limit: maxDownloads}, readers: readers{byName: map[quota.Name]*reader{}},
	}
}

// read waits for a turn to build a page. Without an error the caller must call done.
func (b *budgets) read(ctx context.Context) (done func(), err error) {
	return takeTurn(ctx, b.reads, holderOf(ctx))
}

// export is read for an export, but it does not wait. Admins and services can take all turns.
func (b *budgets) export(ctx context.Context) (done func(), err error) {
	holder := holderOf(ctx)
	if id := identityOf(ctx); id.Admin || id.Auditor || id.Service {
		holder = quota.Holder(auth.Identity{User: rand.Text()}, netip.Addr{})
	}
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	return takeTurn(ctx, b.exports, holder)
}

func takeTurn(ctx context.Context, of *turns.Fair[quota.Name], holder quota.Name) (done func(), err error) {
	if of.Acquire(ctx, holder) != nil {
		return nil, overloaded()
	}
	return func() { of.Release(holder) }, nil
}

func overloaded() *problem.Problem { return calls.Refused(calls.ErrOverloaded) }

// transfers are the bodies or answers in transit, oldest first. Normal clients finish quickly, so the oldest transfer
// belongs to the slowest client. When the limit is exceeded, that transfer is cut. An address with over half of the limit
// loses its transfers first.
type transfers struct {
	limit int64

	mu     sync.Mutex
	held   int64
	heldBy map[netip.Addr]int64
	order  list.List // of *inTransit
}

type inTransit struct {
	of     *transfers
	cut    func() // called at most once, with of.mu held; must not block
	place  *list.Element
	origin netip.Addr
	bytes  int64
}

// begin adds a transfer, which lasts until its end is called.
func (t *transfers) begin(origin netip.Addr, cut func()) *inTransit {
	t.mu.Lock()
	defer t.mu.Unlock()
	mine := &inTransit{of: t, cut: cut, origin: origin}
	mine.place = t.order.PushBack(mine)
	return mine
}

// grow adds bytes to a transfer. If the limit is then exceeded, it cuts the oldest transfers, which may include this
// one.
func (x *inTransit) grow(bytes int64) {
	x.of.mu.Lock()
	defer x.of.mu.Unlock()
	if x.place == nil {
		return
	}
	x.countLocked(bytes)
	for x.of.held > x.of.limit && x.of.order.Len() > 1 {
		oldest := x.of.nextToCutLocked()
		oldest.drop()
		oldest.cut()
	}
}

func (x *inTransit) countLocked(bytes int64) {
	t := x.of
	if t.heldBy == nil {
		t.heldBy = map[netip.Addr]int64{}
	}
	x.bytes, t.held = x.bytes+bytes, t.held+bytes
	if t.heldBy[x.origin] += bytes; t.heldBy[x.origin] == 0 {
		delete(t.heldBy, x.origin)
	}
}

func (t *transfers) nextToCutLocked() *inTransit {
	for e := t.order.Front(); e != nil; e = e.Next() {
		if x := e.Value.(*inTransit); t.heldBy[x.origin] > t.limit/2 {
			return x
		}
	}
	return t.order.Front().Value.(*inTransit)
}

// end removes the transfer. It may have been cut before.
func (x *inTransit) end() {
	x.of.mu.Lock()
	defer x.of.mu.Unlock()
	x.drop()
}

// drop is end for callers that hold of.mu.
func (x *inTransit) drop() {
	if x.place == nil {
		return
	}
	x.countLocked(-x.bytes)
	x.of.order.Remove(x.place)
	x.place = nil
}

// long is a deadline in the past, which interrupts a read or write at once.
var long = time.Unix(1, 0)

// send writes a large answer. It may be cut meanwhile.
func (t *transfers) send(w http.ResponseWriter, origin netip.Addr, b []byte) (int, error) {
	control := http.NewResponseController(w)
	x := t.begin(origin, func() { _ = control.SetWriteDeadline(long) })
	defer x.end()
	x.grow(int64(len(b)))
	return w.Write(b)
}

// errBodies is the error for a body that was cut because the memory limit was exceeded.
var errBodies = errors.New("request bodies use all of their memory budget")

// errLong is the error for a body that is longer than any message may be.
var errLong = errors.New("the body is too long")

// body counts the received bytes of a request against the limit, from the first read to the end of the request.
type body struct {
	io.ReadCloser
	sent    io.Reader // the same body as it arrives, before decompression
	of      *transfers
	origin  netip.Addr
	control *http.ResponseController
	mine    *inTransit // nil before the first Read
	cut     atomic.Bool
	left    int64 // bytes that may still follow; below 0 the announced length is too long, and the body is not read
	err     error // error that ended reading
}

// Read reads as long as the memory limit allows it.
func (b *body) Read(p []byte) (n int, err error) {
	if b.mine == nil {
		b.mine = b.of.begin(b.origin, func() {
			b.cut.Store(true)
			_ = b.control.SetReadDeadline(long)
		})
	}
	if b.left < 0 {
		return 0, errLong
	}
	n, err = b.ReadCloser.Read(p[:min(int64(len(p)), b.left+1)])
	b.mine.grow(int64(n))
	if b.cut.Load() {
		n, err = 0, errBodies
	}
	if err != nil {
		b.err = err
	}
	if b.left -= int64(n); b.left < 0 { // finish discards the rest
		return 0, errLong
	}
	return n, err
}

// Close does nothing. net/http closes the body itself, after finish.
func (b *body) Close() error { return nil }

// finish releases the memory of the request. It then reads and discards the rest of the body, up to most bytes.
// Otherwise a client that is still sending would get a reset connection and not see the refusal.
func (b *body) finish(r *http.Request, most int64) {
	if b.mine != nil {
		b.mine.end()
	}
	waits := b.mine == nil && r.Header.Get("Expect") != "" // the client waits for 100 Continue
	if b.err != nil || waits || r.ContentLength > most {
		return
	}
	_ = b.control.SetReadDeadline(clock.Now().Add(discardTime))
	_, _ = io.CopyN(io.Discard, b.sent, most) // a client that sends more gets a reset connection
}
