package beforesend

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/hooks/envelope"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Hook is the configuration of the before-send hook.
type Hook struct {
	Target      webhook.Target
	Closed      bool     // refuse a message if the hook does not answer
	Rooms       []string // globs; empty = all
	Concurrency int
	Message     int // maximal size of a message's data in bytes
}

// Rooms is the part of *storage.Store that an Client reads.
type Rooms interface {
	Room(k storage.RoomKey) (*storage.Room, error)
	HasCID(k storage.RoomKey, user, cid string) (bool, error)
}

const (
	maxWaiting  = 10_000   // questions in progress; above it readers are paused
	maxBytes    = 64 << 20 // total size of the messages in question
	maxFailures = 5        // consecutive failures after which the hook is not asked for a while
	pauseTime   = 5 * time.Second
	retryAfter  = 5 * time.Second
	aroundData  = 4 << 10 // size of an answer without its data
)

// Client asks the before-send hook about messages. It is safe for concurrent use. A nil Client asks about none.
type Client struct {
	rooms Rooms
	log   *slog.Logger
	stats counters

	now     atomic.Pointer[activeHook] // nil = no hook is set
	ctx     context.Context            // ends with Close
	cancel  context.CancelFunc
	mu      sync.Mutex // held by Set and Close
	running sync.WaitGroup
}

// activeHook is one configuration of the hook, with its open questions.
type activeHook struct {
	a    *Client
	hook Hook
	to   poster

	mu          sync.Mutex
	queue       []*question
	workers     int
	bytes       int64         // of all unanswered questions
	open        int           // number of unanswered questions
	space       chan struct{} // closed when there is space again; nil while there is
	failures    int           // consecutive failures
	pausedUntil time.Time     // the hook is not asked before this time, if failures is at least maxFailures
	probing     bool          // one question tests whether the hook answers again
}

// poster is implemented by *webhook.Endpoint.
type poster interface {
	Post(ctx context.Context, id string, body []byte) (webhook.Answer, error)
	Close()
}

type question struct {
	cmd    *command.Append
	size   int64 // counted until the question is answered
	closed bool
	done   func(bad *problem.Problem)
}

// New returns an Client that asks about no message until Set configures a hook.
func New(rooms Rooms, log *slog.Logger) *Client {
	a := &Client{rooms: rooms, log: log.With("component", "before_send")}
	a.ctx, a.cancel = context.WithCancel(context.Background())
	return a
}

// Set replaces the hook; nil removes it. On an error nothing changes.
func (a *Client) Set(h *Hook) error {
	if h == nil {
		a.replace(nil)
		return nil
	}
	h.Target.Conns, h.Target.Answer = h.Concurrency, h.Message+aroundData
	e, err := webhook.NewEndpoint(h.Target)
	if err != nil {
		return fmt.Errorf("hooks.before_send: %w", err)
	}
	a.replace(&activeHook{a: a, hook: *h, to: e})
	return nil
}

func (a *Client) replace(g *activeHook) {
	if old := a.now.Swap(g); old != nil {
		old.to.Close()
	}
}

// Close cancels all open questions, which then count as unanswered. It returns when all goroutines of the Client have
// ended.
func (a *Client) Close() {
	a.cancel()
	a.running.Wait()
	a.replace(nil)
}

// AppliesTo reports whether the hook must be asked about a message.
func (a *Client) AppliesTo(cmd *command.Append) bool {
	if a == nil {
		return false
	}
	g := a.now.Load()
	if g == nil {
		return false
	}
	asks, _ := g.policy(cmd)
	return asks
}

// policy reports whether the hook is asked about a message, and whether the message is refused if the hook does not
// answer.
func (g *activeHook) policy(cmd *command.Append) (asks, closed bool) {
	if cmd.Type == envelope.TypeDelete || cmd.Type == envelope.TypeReaction {
		return false, false
	}
	// If the room cannot be read, the configuration decides. The log checks the room again later.
	if room, err := g.a.rooms.Room(cmd.Room); err == nil && room != nil {
		switch room.BeforeSend {
		case command.BeforeSendOff:
			return false, false
		case command.BeforeSendOpen:
			return true, false
		case command.BeforeSendClosed:
			return true, true
		case command.BeforeSendDefault:
		}
	}
	return webhook.Match(g.hook.Rooms, cmd.Room.Room), g.hook.Closed
}

// Space returns nil if there is space for questions. While too many are open, it returns a channel that is closed when
// there is space again.
func (a *Client) Space() <-chan struct{} {
	if a == nil {
		return nil
	}
	g := a.now.Load()
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.space
}

// Ask asks the hook about a message and does not block. It calls done once, from any goroutine. With nil the message
// may be proposed, and cmd then has the data that the hook may have replaced. Otherwise bad is the refusal. The caller
// must not use cmd until then.
func (a *Client) Ask(cmd *command.Append, done func(bad *problem.Problem)) {
	g := a.now.Load()
	if g == nil {
		done(nil)
		return
	}
	asks, closed := g.policy(cmd)
	if !asks { // the settings have changed meanwhile
		done(nil)
		return
	}
	q := &question{cmd: cmd, size: int64(len(cmd.Tail)), closed: closed, done: done}
	g.mu.Lock()
	g.open++
	g.bytes += q.size
	if g.space == nil && (g.open >= maxWaiting || g.bytes >= maxBytes) {
		g.space = make(chan struct{})
	}
	run := g.workers < g.hook.Concurrency
	if run {
		g.workers++
	} else {
		g.queue = append(g.queue, q)
	}
	g.mu.Unlock()
	if run {
		a.start(func() { g.work(q) }, func() { g.work(q) })
	}
}

// start runs f in a goroutine. If the Client is closed, it calls instead in the caller's goroutine. That does not
// block, since a closed Client sends no questions.
func (a *Client) start(f, instead func()) {
	a.mu.Lock()
	if a.ctx.Err() == nil {
		a.running.Go(f)
		a.mu.Unlock()
		return
	}
	a.mu.Unlock()
	instead()
}

// Wait is Ask for callers that may block.
func (a *Client) Wait(ctx context.Context, cmd *command.Append) *problem.Problem {
	got := make(chan *problem.Problem, 1)
	a.Ask(cmd, func(bad *problem.Problem) { got <- bad })
	select {
	case bad := <-got:
		return bad
	case <-ctx.Done():
		return noAnswer()
	}
}

// work answers a question, and then further ones from the queue.
func (g *activeHook) work(q *question) {
	for q != nil {
		g.answer(q)
		g.mu.Lock()
		g.open--
		g.bytes -= q.size
		g.mu.Unlock()
		q = g.next()
	}
}

// next returns the next question of the queue. For an empty queue it returns nil, which ends the worker.
func (g *activeHook) next() (q *question) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.space != nil && g.open < maxWaiting/2 && g.bytes < maxBytes/2 {
		close(g.space)
		g.space = nil
	}
	if len(g.queue) == 0 {
		g.workers--
		return nil
	}
	q, g.queue = g.queue[0], g.queue[1:]
	if len(g.queue) == 0 {
		g.queue = nil
	}
	return q
}

func (g *activeHook) answer(q *question) {
	c := q.cmd
	s := &g.a.stats
	if c.CID != "" {
		if known, err := g.a.rooms.HasCID(c.Room, c.From.User, c.CID); err == nil && known {
			q.done(nil)
			return
		}
	}
	if !g.mayAsk() {
		s.skipped.Add(1)
		q.done(g.fallback(q))
		return
	}
	s.asked.Add(1)
	ans, err := g.ask(c)
	g.record(err)
	if err != nil {
		s.failed.Add(1)
		q.done(g.fallback(q))
		return
	}
	switch ans.Action {
	case Deny:
		s.denied.Add(1)
		q.done(denied(ans.Reason))
	case Replace:
		s.replaced.Add(1)
		c.Tail = ans.Data
		q.done(nil)
	case Allow:
		s.allowed.Add(1)
		q.done(nil)
	}
}

// ask sends a question to the hook. For a replacement, Data of the answer is the complete new tail of the message.
func (g *activeHook) ask(c *command.Append) (Answer, error) {
	resp, err := g.to.Post(g.a.ctx, "msg_"+rand.Text(), g.body(c))
	switch {
	case err != nil:
		return Answer{}, err
	case resp.Cut:
		return Answer{}, errors.New("its answer is too long")
	case resp.Status != http.StatusOK:
		return Answer{}, fmt.Errorf("it answered %d", resp.Status)
	}
	// The data of an answer may be as large as a message.
	ans, err := ParseAnswer(resp.Body)
	if err != nil || ans.Action != Replace {
		return ans, err
	}
	if len(ans.Data) > g.hook.Message {
		return Answer{}, fmt.Errorf("its data has %d bytes; the limit is %d", len(ans.Data), g.hook.Message)
	}
	tail, bad := envelope.ReplaceData(c.Type, c.Tail, ans.Data)
	if bad != nil {
		return Answer{}, fmt.Errorf("its data cannot be used: %s", bad.Sentence())
	}
	ans.Data = tail
	return ans, nil
}

// body returns the question as JSON: the complete message as it would be delivered.
func (g *activeHook) body(c *command.Append) []byte {
	e := webhook.Event{Type: "message.before_send", At: clock.UnixMilli(), Namespace: c.Room.NS}
	b := envelope.AppendString([]byte(`{"room":`), c.Room.Room)
	b = envelope.AppendString(append(b, `,"from":{"user":`...), c.From.User)
	if c.From.Name != "" {
		b = envelope.AppendString(append(b, `,"name":`...), c.From.Name)
	}
	if c.From.Guest {
		b = append(b, `,"guest":true`...)
	}
	if c.Device != "" {
		b = envelope.AppendString(append(b, `,"device":`...), c.Device)
	}
	b = envelope.AppendString(append(b, `},"type":`...), c.Type)
	e.Data = append(append(b, c.Tail...), '}')
	return e.Body()
}

// mayAsk reports whether the hook may be asked now. After repeated failures, only one question at a time tests whether
// the hook answers again.
func (g *activeHook) mayAsk() bool {
	if g.a.ctx.Err() != nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failures < maxFailures {
		return true
	}
	if g.probing || clock.Now().Before(g.pausedUntil) {
		return false
	}
	g.probing = true
	return true
}

// record records whether a question was answered.
func (g *activeHook) record(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.probing = false
	if err == nil {
		if g.failures >= maxFailures {
			g.a.log.Info("the hook answers again")
		}
		g.failures = 0
		return
	}
	if g.failures++; g.failures >= maxFailures {
		if g.failures == maxFailures {
			g.a.log.Warn("the hook does not answer; it is not asked for a while", "err", err)
		}
		g.pausedUntil = clock.Now().Add(pauseTime)
	}
}

// isSuspended reports whether the hook is currently not asked because of repeated failures.
func (g *activeHook) isSuspended() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.failures >= maxFailures
}

// fallback returns the outcome for a message if the hook does not answer.
func (g *activeHook) fallback(q *question) *problem.Problem {
	if q.closed {
		return noAnswer()
	}
	return nil
}

// noAnswer returns the refusal for a message about which the hook did not answer. It has status 503, like that of an
// overloaded node, since the client did not cause it and may try again.
func noAnswer() *problem.Problem {
	p := problem.New(problem.RateLimited, "The service that checks the messages of this room does not answer; try again.")
	p.Status = http.StatusServiceUnavailable
	return p.After(retryAfter)
}

func denied(reason string) *problem.Problem {
	if reason == "" {
		reason = "The before-send check refused this message."
	}
	return problem.New(problem.Forbidden, "%s", reason)
}
