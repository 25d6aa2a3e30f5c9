package webhook

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxDead is the number of dead letters kept per webhook.
const maxDead = 1000

// Groups of subscriptions to the feed.
const (
	group          = "webhooks"
	remindersGroup = "reminders"
)

// Store is the part of *storage.Store that Hooks needs.
type Store interface {
	Feed
	Watch() *storage.Watcher
}

// Config configures New. Store, Follower and Logger are required.
type Config struct {
	Store    Store
	Follower *feed.Follower
	Logger   *slog.Logger
	Program  hooks.EventHook // of a Go program; it gets the events of the feed in their order. nil = none

	ProgramForUsers hooks.UserEventHook // of a Go program that has Program too; nil = none
}

// Hooks sends events to the webhooks of a node's configuration. Only the leader sends events from the log; every node
// sends the events that are passed to its Notify.
type Hooks struct {
	cfg Config
	log *slog.Logger

	hasNotifiers atomic.Bool

	mu        sync.Mutex
	changed   chan struct{} // closed and replaced by Set
	endpoints []*Endpoint
	notifiers map[string]*notifier
	stats     map[string]*counters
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
	h.endpoints, h.notifiers = endpoints, map[string]*notifier{}
	var subscriptions, reminders []*feed.Subscription
	for _, w := range list {
		if h.stats[w.Name] == nil {
			h.stats[w.Name] = &counters{}
		}
		subscriptions = append(subscriptions, h.subscription(w, h.stats[w.Name]))
		if w.Reminders != nil {
			reminders = append(reminders, w.Reminders.Subscription())
		}
		if !w.isStrict && !w.onlyReminds() { // events outside the log have no order and can be lost
			h.notifiers[w.Name] = newNotifier(w, h.log, h.stats[w.Name])
		}
	}
	if to := h.cfg.ProgramForUsers; to != nil {
		h.notifiers[programName] = programNotifier(to, h.log, h.stats[programName])
	}
	h.hasNotifiers.Store(len(h.notifiers) > 0)
	h.cfg.Follower.Set(group, subscriptions)
	h.cfg.Follower.Set(remindersGroup, reminders)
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

// isBusy reports whether a quarter of the queue is taken, for a webhook that wants events of this type.
func (h *Hooks) isBusy(typ string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, n := range h.notifiers {
		if Match(n.hook.Filter.Events, typ) && n.isBusy() {
			return true
		}
	}
	return false
}

// GetsTokens reports whether a webhook gets message.offline for a room, which has tokens of other providers.
func (h *Hooks) GetsTokens(k storage.RoomKey) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, n := range h.notifiers {
		if n.hook.Filter.Wants(&Event{Type: TypeMessageOffline, Namespace: k.NS, Room: k.Room}) {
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

// Run sends the events that are not in the log, until ctx ends. The follower runs the senders of the others.
func (h *Hooks) Run(ctx context.Context) {
	for ctx.Err() == nil {
		h.notify(ctx)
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

// subscription returns how the leader starts the sender of a webhook.
func (h *Hooks) subscription(w Hook, stats *counters) *feed.Subscription {
	return &feed.Subscription{Name: w.Name, Open: func(position uint64) feed.Reader {
		s := newSender(w, h.cfg.Store, func() watcher { return h.cfg.Store.Watch() }, position, h.log, stats)
		s.commitDead = func(ctx context.Context, c *command.FeedDead) bool {
			r, ok := h.cfg.Follower.Propose(ctx, c)
			return ok && (r.Outcome == command.Done || r.Outcome == command.NotFound)
		}
		return s
	}}
}
