package webhook

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	maxDead      = 1000               // dead letters kept per webhook
	positionTick = time.Second        // between commits of the webhooks' positions
	listTick     = time.Hour          // between commits of the list of configured webhooks
	keepUnlisted = 3 * 24 * time.Hour // how long a webhook is kept that no configuration names
	keepItems    = 2_000_000          // feed items kept for a webhook that accepts none; a restore skips a million ids
	keepAge      = 3 * 24 * time.Hour // age of items kept for such a webhook
	ageTick      = time.Minute        // between checks for items that are too old
	commitWait   = 10 * time.Second   // how long a command may take to commit
)

// Store is the part of *storage.Store that Hooks needs.
type Store interface {
	Feed
	Webhooks() ([]storage.Webhook, error)
	Watch() *storage.Watcher
}

// Leader is the part of the cluster that the webhooks need.
type Leader interface {
	IsLeader() bool
	LeaderChanges() <-chan struct{}
	LogTime() int64        // ms
	DestructionHeld() bool // the clock jumped: nothing may be removed for now
}

// Config configures New. All fields but Program are required.
type Config struct {
	Store   Store
	Log     command.Log
	Leader  Leader
	Logger  *slog.Logger
	Program hooks.EventHook // of a Go program; it gets the events of the feed in their order. nil = none
}

// Hooks sends events to the webhooks of a node's configuration. Only the leader sends events from the log; every node
// sends the events that are passed to its Notify.
type Hooks struct {
	cfg Config
	log *slog.Logger

	mu        sync.Mutex
	changed   chan struct{} // closed and replaced by Set
	hooks     []Hook
	endpoints []*Endpoint
	notifiers map[string]*notifier
	stats     map[string]*counters
	senders   []*sender // nil unless this node leads
}

// New returns Hooks without any webhooks. Run does the work.
func New(cfg Config) *Hooks {
	return &Hooks{
		cfg: cfg, log: cfg.Logger.With("component", "webhooks"), changed: make(chan struct{}), stats: map[string]*counters{},
		notifiers: map[string]*notifier{},
	}
}

// Set replaces the webhooks. On an error the old ones stay.
func (h *Hooks) Set(list []Hook) error {
	var endpoints []*Endpoint
	var errs []error
	for i := range list {
		w := &list[i]
		w.Target.Conns = w.Concurrency
		e, err := NewEndpoint(w.Target)
		if err != nil {
			errs = append(errs, fmt.Errorf("webhook %s: %w", w.Name, err))
			continue
		}
		w.to, endpoints = httpHook{e}, append(endpoints, e)
	}
	if h.cfg.Program != nil {
		if list = append(list, programHook(h.cfg.Program)); len(list) > storage.MaxWebhooks {
			errs = append(errs, fmt.Errorf("a program with an event hook may have at most %d webhooks", storage.MaxWebhooks-1))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.endpoints {
		e.Close()
	}
	h.hooks, h.endpoints, h.notifiers = list, endpoints, map[string]*notifier{}
	for _, w := range list {
		if h.stats[w.Name] == nil {
			h.stats[w.Name] = &counters{}
		}
		if !w.isStrict { // events outside the log have no order and can be lost
			h.notifiers[w.Name] = newNotifier(w, h.log, h.stats[w.Name])
		}
	}
	close(h.changed)
	h.changed = make(chan struct{})
	return nil
}

// Notify queues an event that is not in the log for the webhooks that want it. It is sent at most once, in order per
// user. Notify does not block; when a queue is full, its oldest event is dropped and counted.
func (h *Hooks) Notify(user string, e Event) { h.notifyWith(user, e, nil) }

// notifyWith is Notify for an event whose data is made when it is sent; see notice.
func (h *Hooks) notifyWith(user string, e Event, data func() []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, n := range h.notifiers {
		n.add(user, &e, data)
	}
}

// wants reports whether any webhook wants events of this type, whatever the room.
func (h *Hooks) wants(typ string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, n := range h.notifiers {
		if Match(n.hook.Filter.Events, typ) {
			return true
		}
	}
	return false
}

// dropped counts an event that was dropped because too many waited. It counts for each webhook that wants this type.
func (h *Hooks) dropped(typ string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for name, n := range h.notifiers {
		if Match(n.hook.Filter.Events, typ) {
			h.stats[name].dropped.Add(1)
		}
	}
}

// Run sends events until ctx ends.
func (h *Hooks) Run(ctx context.Context) {
	var notifying sync.WaitGroup
	defer notifying.Wait()
	notifying.Go(func() {
		for ctx.Err() == nil {
			h.notify(ctx)
		}
	})
	for ctx.Err() == nil {
		h.round(ctx)
	}
}

// notify runs the notifiers of one configuration until Set replaces it or ctx ends.
func (h *Hooks) notify(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	h.mu.Lock()
	changed := h.changed
	for _, n := range h.notifiers {
		all.Go(func() { n.run(ctx) })
	}
	h.mu.Unlock()
	select {
	case <-ctx.Done():
	case <-changed:
	}
}

// round runs until the configuration or the leadership of this node changes. On the leader it runs the senders.
func (h *Hooks) round(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	changes := h.cfg.Leader.LeaderChanges()
	leads := h.cfg.Leader.IsLeader()
	h.mu.Lock()
	list, changed := h.hooks, h.changed
	h.mu.Unlock()
	if leads {
		senders, ok := h.newSenders(ctx, list)
		if !ok {
			select {
			case <-ctx.Done():
			case <-time.After(positionTick):
			}
			return
		}
		for _, s := range senders {
			all.Go(func() { s.run(ctx) })
		}
		h.mu.Lock()
		h.senders = senders
		h.mu.Unlock()
		defer func() {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.senders = nil
		}()
		if _, _, on := h.cfg.Store.Feed(); on || len(senders) > 0 { // the log may know an old webhook
			all.Go(func() { h.maintain(ctx, list, senders) })
		}
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			return
		case <-changes:
			changes = h.cfg.Leader.LeaderChanges() // before the check, so that no change falls between the two
			if h.cfg.Leader.IsLeader() != leads {
				return
			}
		}
	}
}

// newSenders commits the list of webhooks and makes their senders, each at its committed position.
func (h *Hooks) newSenders(ctx context.Context, list []Hook) (out []*sender, ok bool) {
	if ok := h.commitList(ctx, list); !ok {
		return nil, false
	}
	known, err := h.cfg.Store.Webhooks()
	if err != nil {
		h.log.Error("read the webhooks", "err", err)
		return nil, false
	}
	positions := map[string]uint64{}
	for _, w := range known {
		positions[w.Name] = w.Pos
	}
	for _, w := range list {
		position, known := positions[w.Name]
		if !known {
			return nil, false // committed, but not yet applied here
		}
		out = append(out, h.sender(w, position))
	}
	return out, true
}

func (h *Hooks) sender(w Hook, position uint64) *sender {
	h.mu.Lock()
	stats := h.stats[w.Name]
	h.mu.Unlock()
	s := newSender(w, h.cfg.Store, func() watcher { return h.cfg.Store.Watch() }, position, h.log, stats)
	s.commitDead = func(ctx context.Context, c *command.FeedDead) bool {
		r, ok := h.propose(ctx, c)
		return ok && (r.Outcome == command.Done || r.Outcome == command.NotFound)
	}
	return s
}

// commitList commits the list of webhooks. It does nothing if the list is empty and the feed is off.
func (h *Hooks) commitList(ctx context.Context, list []Hook) bool {
	if _, _, on := h.cfg.Store.Feed(); !on && len(list) == 0 {
		return true
	}
	c := &command.FeedHooks{Keep: keepUnlisted.Milliseconds()}
	for _, w := range list {
		c.Names = append(c.Names, w.Name)
	}
	r, ok := h.propose(ctx, c)
	if ok && r.Outcome != command.Done {
		h.log.Error("cannot store the list of webhooks", "why", r.Detail)
	}
	return ok
}

// maintain commits the positions of the webhooks, and removes feed items that were kept for too long.
func (h *Hooks) maintain(ctx context.Context, list []Hook, senders []*sender) {
	tick := time.NewTicker(positionTick)
	defer tick.Stop()
	committed := map[string]command.HookPosition{}
	seen, aged := clock.Now(), time.Time{}
	for {
		select {
		case <-ctx.Done():
			h.commitPositions(senders, committed)
			return
		case <-tick.C:
		}
		h.commitPositions(senders, committed)
		now := clock.Now()
		if now.Sub(seen) >= listTick {
			seen = now
			h.commitList(ctx, list)
		}
		if h.cfg.Leader.DestructionHeld() {
			continue
		}
		first, next, _ := h.cfg.Store.Feed()
		upto := uint64(0)
		if next-first > keepItems {
			upto = next - 1 - keepItems
		}
		if now.Sub(aged) >= ageTick {
			aged = now
			upto = max(upto, h.tooOld(first))
		}
		if upto >= first {
			h.propose(ctx, &command.FeedTrim{Upto: upto, MaxAge: keepAge.Milliseconds(), MaxCount: keepItems})
		}
	}
}

// tooOld returns the last item in the oldest page that is older than keepAge, 0 = none.
func (h *Hooks) tooOld(first uint64) (upto uint64) {
	items, err := h.cfg.Store.FeedItems(first, feedPage)
	if err != nil {
		h.log.Error("read the feed", "err", err)
		return 0
	}
	oldest := h.cfg.Leader.LogTime() - keepAge.Milliseconds()
	for i := range items {
		if items[i].At >= oldest {
			break
		}
		upto = items[i].ID
	}
	return upto
}

// commitPositions proposes the positions that have changed. It does not wait for the result, because the next proposal
// carries newer positions.
func (h *Hooks) commitPositions(senders []*sender, committed map[string]command.HookPosition) {
	c := &command.SaveHookPositions{}
	for _, s := range senders {
		if w := s.progress(); w != committed[w.Name] {
			committed[w.Name] = w
			c.Positions = append(c.Positions, w)
		}
	}
	if len(c.Positions) > 0 {
		h.cfg.Log.Propose(c, command.Ignore)
	}
}

// propose commits a command and waits for its result. ok is false if it failed or took too long.
func (h *Hooks) propose(ctx context.Context, cmd command.Command) (r command.Result, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, commitWait)
	defer cancel()
	r, err := command.Wait(ctx, h.cfg.Log, cmd)
	return r, err == nil
}
