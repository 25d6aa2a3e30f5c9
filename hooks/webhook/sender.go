package webhook

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Hook is the configuration of one webhook.
type Hook struct {
	Name        string
	Target      Target
	Filter      Filter
	Concurrency int             // rooms whose events are sent at the same time
	Retries     []time.Duration // delays between attempts at one event; after the last one it becomes a dead letter
	// HoldUp limits how long a failing event delays its room while the receiver accepts events of other rooms. 0 =
	// until the last attempt.
	HoldUp time.Duration
	// Reminders is nil unless the webhook lists user.unread.
	Reminders Reminders

	to       hooks.EventHook // gets the events
	isStrict bool            // all rooms share one lane, and no event becomes a dead letter; the last of Retries repeats
}

// Reminders is implemented by *unread.Reminders.
type Reminders interface {
	// Subscription returns the reader that appends the reminders to the feed.
	Subscription() *feed.Subscription
	// Data returns the data of a reminder as it is now, or nil if it is no longer due.
	Data(ctx context.Context, it *storage.FeedItem) ([]byte, error)
}

// onlyReminds reports whether user.unread is the webhook's only event. Then a new message need not wake anything.
func (h *Hook) onlyReminds() bool { return h.Reminders != nil && len(h.Filter.Events) == 1 }

const (
	window        = 4096    // limits the events after the position, sent ones too; the overflow comes on top
	laneShare     = 64      // waiting events of one room that count for the window, so that its burst does not fill it
	maxOverflow   = 100_000 // further events of all rooms
	maxFailures   = 5       // consecutive failures after which only the oldest event is tried
	jitter        = 0.2
	probeEvery    = 10 * time.Minute // between extra attempts at a receiver that is down, beside those of Retries
	maxRetryAfter = time.Hour        // limit for Retry-After
	minBackoff    = time.Second      // first pause for an overloaded receiver; it doubles with each such answer,
	maxBackoff    = 5 * time.Minute  // up to this
	maxErrorText  = 200              // bytes of an error that are kept
	storeRetry    = time.Second
	reminderTick  = time.Second // between reads of the feed for a webhook that only reminds
)

// Feed is the part of *storage.Store that a sender reads.
type Feed interface {
	Feed() (first, next uint64, on bool)
	FeedItems(from uint64, limit int) ([]storage.FeedItem, error)
	FeedEntry(it *storage.FeedItem) (*storage.Entry, error)
	Now() int64 // log time
	Placement(ns string) storage.Placement
}

// watcher is implemented by *storage.Watcher.
type watcher interface {
	Wake() <-chan struct{}
	Take() storage.Changes
	Close()
}

// sender sends the events of the feed to one webhook, beginning after its position. Its loop owns all fields except
// state. Attempts run in goroutines and return their results to the loop. Each room has at most one event in flight.
//
//	order:  [done] [     ] [done] [     ]      by id; the position moves over done items at the front
//	                 |              |
//	lanes:         room a         room b       a lane is ready, in flight, or waits for its next attempt
type sender struct {
	hook       Hook
	feed       Feed
	watch      func() watcher
	log        *slog.Logger
	stats      *counters
	commitDead func(ctx context.Context, c *command.FeedDead) bool // commits a dead letter; false if the commit failed

	next      uint64 // next feed id to read
	order     []*pending
	overflow  int // events of order that wait in their lanes beyond laneShare
	ahead     int // events of order that are done
	lanes     map[storage.RoomKey]*lane
	ready     []*lane
	waiting   map[*lane]struct{} // for their next attempt
	inFlight  int
	failures  int       // consecutive failed attempts
	pause     time.Time // no attempts before this time
	overloads int       // consecutive pauses for an overloaded receiver
	probe     time.Time // next extra attempt while the receiver is down
	results   chan result

	mu    sync.Mutex
	state command.HookPosition // read by other goroutines
}

type pending struct {
	item     storage.FeedItem
	gap      uint64 // first missing id; 0 = not a gap
	attempts int
	first    time.Time // of the first attempt
	done     bool
}

// lane is a room with events that are not done yet.
type lane struct {
	room  storage.RoomKey
	queue []*pending
	due   time.Time
}

// result is the outcome of an attempt.
type result struct {
	lane       *lane
	done       bool // sent, given up, or not wanted
	accepted   bool
	dead       bool   // the event became a dead letter
	gone       bool   // the receiver answered 410: it wants no more events
	reason     string // cause of the failure; "" = none
	after      time.Duration
	overloaded bool // the receiver
	probe      bool // an extra attempt, which does not count for Retries
}

func newSender(h Hook, feed Feed, watch func() watcher, position uint64, log *slog.Logger, stats *counters) *sender {
	return &sender{
		hook: h, feed: feed, watch: watch, log: log.With("webhook", h.Name), stats: stats, next: position + 1,
		lanes: map[storage.RoomKey]*lane{}, waiting: map[*lane]struct{}{}, results: make(chan result, max(h.Concurrency, 1)),
		state: command.HookPosition{Name: h.Name, Pos: position},
	}
}

// Progress returns the position and the last error.
func (s *sender) Progress() command.HookPosition {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

func (s *sender) update(f func(*command.HookPosition)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(&s.state)
}

// Run sends until ctx ends or the receiver answers 410. Before it returns, it waits for the attempts in flight.
func (s *sender) Run(ctx context.Context) {
	var watch watcher
	var wake <-chan struct{}
	maxSleep := reminderTick
	if !s.hook.onlyReminds() {
		watch = s.watch()
		defer watch.Close()
		wake, maxSleep = watch.Wake(), time.Hour
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	defer func() {
		for ; s.inFlight > 0; s.inFlight-- {
			<-s.results
		}
	}()
	for {
		if err := s.readFeed(); err != nil {
			s.log.Error("read the feed", "err", err)
			s.pause = later(s.pause, clock.Now().Add(storeRetry))
		}
		s.startAttempts(ctx)
		timer.Reset(min(s.sleepTime(), maxSleep))
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-wake:
			watch.Take()
		case r := <-s.results:
			if s.handle(r); r.gone {
				return
			}
		}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// readFeed reads new feed items until the window is full.
func (s *sender) readFeed() error {
	first, next, _ := s.feed.Feed()
	if s.next < first {
		s.add(&pending{item: storage.FeedItem{ID: first - 1}, gap: s.next})
		s.next = first
	}
	for len(s.order) < window+min(s.overflow, maxOverflow) && s.next < next {
		items, err := s.feed.FeedItems(s.next, feed.Page)
		if err != nil {
			return err
		}
		if len(items) == 0 { // trimmed since, or skipped by a restore
			if s.next, _, _ = s.feed.Feed(); s.next < next {
				s.next = next
			}
			break
		}
		for _, it := range items {
			if s.mayWant(&it) {
				s.add(&pending{item: it})
			}
			s.next = it.ID + 1
		}
	}
	s.advance()
	return nil
}

// mayWant reports whether the webhook may want an item. It does not read the entry.
func (s *sender) mayWant(it *storage.FeedItem) bool {
	f := &s.hook.Filter
	if it.Event == storage.FeedUnread {
		return it.Only == s.hook.Name && s.hook.Reminders != nil
	}
	if (it.Only != "" && it.Only != s.hook.Name) || !f.WantsRoom(it.Room.NS, it.Room.Room) {
		return false
	}
	if it.Seq == 0 {
		return Match(f.Events, typeOfChange(it))
	}
	t := typeOfMessage(it.Type)
	return t == "" || Match(f.Events, t)
}

// laneKey returns the key of an event's lane.
func (s *sender) laneKey(p *pending) storage.RoomKey {
	if s.hook.isStrict {
		return storage.RoomKey{}
	}
	return p.item.Room
}

func (s *sender) add(p *pending) {
	s.order = append(s.order, p)
	l := s.lanes[s.laneKey(p)]
	if l == nil {
		l = &lane{room: s.laneKey(p)}
		s.lanes[l.room] = l
		s.ready = append(s.ready, l)
	}
	if l.queue = append(l.queue, p); s.overflows(l) {
		s.overflow++
	}
}

func (s *sender) overflows(l *lane) bool { return len(l.queue) > laneShare && !s.hook.isStrict }

// advance moves the position over items that are done.
func (s *sender) advance() {
	n := 0
	for n < len(s.order) && s.order[n].done {
		n++
	}
	clear(s.order[:n])
	s.order, s.ahead = s.order[n:], s.ahead-n
	position := s.next - 1
	if len(s.order) > 0 {
		position = s.order[0].item.ID - 1
		if g := s.order[0].gap; g != 0 {
			position = g - 1
		}
	}
	s.update(func(p *command.HookPosition) { p.Pos = max(p.Pos, position) })
}

func (s *sender) isDown() bool { return s.failures >= maxFailures }

// handle processes the result of an attempt.
func (s *sender) handle(r result) {
	s.inFlight--
	l := r.lane
	p := l.queue[0]
	now := clock.Now()
	if r.overloaded {
		if !s.pause.After(now) { // of several answers in flight, only the first doubles the pause
			s.overloads++
		}
		if s.overloads > 0 {
			r.after = max(r.after, backoff.Pause(minBackoff, maxBackoff, s.overloads-1))
		}
	}
	switch {
	case r.done:
		if p.done, s.ahead = true, s.ahead+1; s.overflows(l) {
			s.overflow--
		}
		l.queue[0] = nil
		if l.queue = l.queue[1:]; len(l.queue) == 0 {
			delete(s.lanes, l.room)
		} else {
			s.ready = append(s.ready, l)
		}
		if r.dead {
			s.stats.dead.Add(1)
			s.log.Warn("an event becomes a dead letter after its last attempt", "room", l.room.Room, "tries", p.attempts, "why", r.reason)
		}
		s.advance()
	case r.probe:
		l.due = later(l.due, now.Add(r.after))
		s.waiting[l] = struct{}{}
	default:
		l.due = now.Add(max(s.delay(p.attempts), r.after))
		s.waiting[l] = struct{}{}
	}
	if r.accepted {
		if s.isDown() {
			s.log.Info("the receiver accepts events again")
			for w := range s.waiting { // retry them all now
				w.due = now
			}
		}
		if s.failures = 0; !s.pause.After(now) {
			s.overloads = 0
		}
		s.update(func(p *command.HookPosition) { p.Error = "" })
		return
	}
	if r.reason == "" {
		return
	}
	s.probe = now.Add(probeEvery)
	if s.failures++; s.failures == maxFailures {
		s.log.Warn("the receiver accepts no events; they stay queued", "why", r.reason)
	}
	if r.after > 0 {
		s.pause = later(s.pause, now.Add(r.after))
	}
	s.update(func(p *command.HookPosition) { p.Error, p.Off = r.reason, r.gone })
	if r.gone {
		s.log.Warn("the receiver wants no more events; they wait for the next reload of the configuration")
	}
}

// delay returns how long an event waits for its next attempt.
func (s *sender) delay(tries int) time.Duration {
	r := s.hook.Retries
	if len(r) == 0 {
		return storeRetry
	}
	d := float64(r[min(max(tries, 1), len(r))-1])
	return time.Duration(d * (1 - jitter + 2*jitter*rand.Float64()))
}

// sleepTime returns how long the loop may sleep if nothing new arrives.
func (s *sender) sleepTime() time.Duration {
	next := clock.Now().Add(time.Hour)
	for l := range s.waiting {
		if l.due.Before(next) {
			next = l.due
		}
	}
	if s.isDown() && s.inFlight == 0 && len(s.order) > 0 && s.probe.Before(next) {
		next = s.probe
	}
	if s.pause.After(clock.Now()) {
		next = s.pause
	}
	return max(clock.Until(next), time.Millisecond)
}
