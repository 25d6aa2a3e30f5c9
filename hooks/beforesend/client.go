package beforesend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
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
	File(k command.FileKey) (storage.File, bool, error)
}

const (
	maxWaiting = 10_000   // questions in progress; above it readers are paused
	maxBytes   = 64 << 20 // total size of the messages in question
	retryAfter = 5 * time.Second
	aroundData = envelope.MaxMeta + 4<<10 // size of an answer without its data
)

// Client asks the before-send hook about messages. It is safe for concurrent use. A nil Client asks about none.
type Client struct {
	rooms Rooms
	log   *slog.Logger
	stats counters

	onlyAdminsOverride atomic.Bool

	program         *activeHook    // the hook of a Go program, asked first; nil = none
	programFailures rate.Sometimes // limits their warnings

	now     atomic.Pointer[activeHook] // the hook of the configuration; nil = none
	ctx     context.Context            // ends with Close
	cancel  context.CancelFunc
	mu      sync.Mutex // held by Set and Close
	running sync.WaitGroup
}

// activeHook is one configuration of the hook, with its open questions.
type activeHook struct {
	rejections rate.Sometimes // only the first is logged

	a          *Client
	hook       Hook
	to         Program    // the hook of the configuration has only Message
	disconnect func()     // closes idle connections; nil for the hook of a program
	limit      func() int // returns the maximal size of a message's data in bytes

	mu      sync.Mutex
	queue   turns.Backlog[storage.UserKey, *question] // by sender
	workers int
	bytes   int64         // of all unanswered questions
	open    int           // number of unanswered questions
	space   chan struct{} // closed when there is space again; nil while there is

	breaker outbound.Breaker
	failing map[string]bool // namespaces with a failure since the last answer; mu guards it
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

// SetProgram sets the hooks of a Go program, before the first use of the Client. limit returns the maximal size of a
// message's data.
//
// They check every room, and a message is refused if one fails. They have no circuit breaker and no queue for workers,
// so messages that make them fail or hang do not affect other clients.
func (a *Client) SetProgram(p Program, limit func() int) {
	if p == (Program{}) {
		return
	}
	a.program = &activeHook{a: a, hook: Hook{Concurrency: math.MaxInt}, to: p, limit: limit}
	a.programFailures.Interval = time.Minute
}

// Set replaces the hook of the configuration; nil removes it. On an error nothing changes.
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
	a.replace(a.activate(*h, e))
	return nil
}

// RestrictOverrides sets whether only admins may override the hook in a room. That holds without a hook too, so that
// no owner turns a later hook off in advance.
func (a *Client) RestrictOverrides(toAdmins bool) { a.onlyAdminsOverride.Store(toAdmins) }

// OnlyAdminsOverride returns what RestrictOverrides has set.
func (a *Client) OnlyAdminsOverride() bool { return a != nil && a.onlyAdminsOverride.Load() }

// OverrideOf returns the room's setting that is in force. While only admins may override the hook, a setting of
// somebody else can add a check, but cannot remove one. A managed room has no owner, so only admins can have set it.
func (a *Client) OverrideOf(room *storage.Room) command.BeforeSend {
	if room.BeforeSend.Loosens() && !room.BeforeSendByAdmin && !room.IsManaged && a.OnlyAdminsOverride() {
		return command.BeforeSendDefault
	}
	return room.BeforeSend
}

func (a *Client) activate(h Hook, to poster) *activeHook {
	limit := func() int { return h.Message }
	return &activeHook{a: a, hook: h, to: Program{Message: httpHook{to}}, limit: limit, disconnect: to.Close}
}

func (a *Client) replace(g *activeHook) {
	if old := a.now.Swap(g); old != nil {
		old.disconnect()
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
	if asks, _ := a.program.policy(cmd); asks {
		return true
	}
	asks, _ := a.now.Load().policy(cmd)
	return asks
}

// policy reports whether the hook is asked about a message, and whether the message is refused if the hook does not
// answer. g may be nil.
func (g *activeHook) policy(cmd *command.Append) (asks, closed bool) {
	if g == nil || !g.to.checks(cmd) {
		return false, false
	}
	if g == g.a.program {
		return true, true
	}
	// If the room cannot be read, the configuration decides. The log checks the room again later.
	if room, err := g.a.rooms.Room(cmd.Room); err == nil && room != nil {
		switch g.a.OverrideOf(room) {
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
	return cmp.Or(a.program.waitForSpace(), a.now.Load().waitForSpace())
}

// waitForSpace is Space for one hook, which may be nil.
func (g *activeHook) waitForSpace() <-chan struct{} {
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
	if !a.lacksFiles(cmd) {
		a.askHooks(cmd, done)
		return
	}
	waitAndAsk := func() { // outside the workers, so that unknown ids delay no other sender
		a.awaitFiles(cmd)
		a.askHooks(cmd, done)
	}
	a.start(waitAndAsk, waitAndAsk)
}

func (a *Client) askHooks(cmd *command.Append, done func(bad *problem.Problem)) {
	if a.program == nil {
		a.now.Load().ask(cmd, done)
		return
	}
	a.program.ask(cmd, func(bad *problem.Problem) {
		if bad != nil {
			done(bad)
			return
		}
		a.now.Load().ask(cmd, done)
	})
}

// ask is Ask for one hook, which may be nil.
func (g *activeHook) ask(cmd *command.Append, done func(bad *problem.Problem)) {
	asks, closed := g.policy(cmd)
	if !asks { // the settings have changed meanwhile, or only the other hook applies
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
		g.queue.Push(storage.UserKey{NS: cmd.Room.NS, User: cmd.From.User}, q)
	}
	g.mu.Unlock()
	if run {
		g.a.start(func() { g.work(q) }, func() { g.work(q) })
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
	if q = g.queue.Pop(); q == nil {
		g.workers--
	}
	return q
}

func (g *activeHook) answer(q *question) {
	c := q.cmd
	s := &g.a.stats
	if g.a.isRepeat(c) {
		q.done(nil)
		return
	}
	files, bad := g.a.filesOf(c)
	if bad != nil {
		q.done(bad)
		return
	}
	if !g.mayAsk(c.Room.NS) {
		s.skipped.Add(1)
		q.done(g.fallback(q))
		return
	}
	s.asked.Add(1)
	tail, err := g.to.check(g.a.ctx, c, files, g.limit())
	if refusal, ok := errors.AsType[*hooks.Refusal](err); ok {
		g.record(c.Room.NS, nil)
		s.denied.Add(1)
		q.done(denied(refusal.Reason))
		return
	}
	g.record(c.Room.NS, err)
	switch {
	case err != nil:
		s.failed.Add(1)
		q.done(g.fallback(q))
	case tail != nil:
		s.replaced.Add(1)
		c.Tail = tail
		q.done(nil)
	default:
		s.allowed.Add(1)
		q.done(nil)
	}
}

// mayAsk reports whether the hook may be asked now. The breaker stops only the namespaces that have had a failure.
// Otherwise the messages of one could turn off the check for all.
func (g *activeHook) mayAsk(ns string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.a.ctx.Err() == nil && (!g.failing[ns] || g.breaker.Allow())
}

func (g *activeHook) recordFailing(ns string, hasFailed bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case !hasFailed:
		g.failing = nil
	case g.failing == nil:
		g.failing = map[string]bool{ns: true}
	default:
		g.failing[ns] = true
	}
}

// record records whether a question was answered.
func (g *activeHook) record(ns string, err error) {
	if a := g.a; g == a.program {
		if err != nil && a.ctx.Err() == nil {
			a.programFailures.Do(func() { a.log.Warn("a hook of the program failed; the request is refused", "err", err) })
		}
		return
	}
	if errors.Is(err, errOfMessage) {
		g.rejections.Do(func() { g.a.log.Warn("the hook has rejected a request; on_failure decides", "err", err) })
		err = nil
	}
	g.recordFailing(ns, err != nil)
	switch hasChanged := g.breaker.Record(err == nil); {
	case hasChanged && err == nil:
		g.a.log.Info("the hook answers again")
	case hasChanged:
		g.a.log.Warn("the hook does not answer; it is not asked for a while", "err", err)
	}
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
	return p.NotByClient().After(retryAfter)
}

func denied(reason string) *problem.Problem {
	if reason == "" {
		reason = "The before-send check refused this message."
	}
	return problem.New(problem.Forbidden, "%s", reason)
}
