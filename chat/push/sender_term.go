package push

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	sweepTick    = time.Second           // between updates of the position and the lag, and between corrections
	readPause    = 10 * time.Millisecond // between reads of the feed, so that one read serves many batches
	pagesPerRead = 16
)

// term is the sender during one leadership. The loop of Run owns its state. Rounds and attempts read the store in
// goroutines of their own, and return their results to the loop.
//
//	feed ──> rooms ──> round ──> schedule: timers, then the host's queue ──> attempt ──> provider
//	                                ^                                           │
//	marks, edits, deletions ──> correction <──────── shown, badges <────────────┘
type term struct {
	*Sender

	began    time.Time
	next     uint64        // next feed item to read
	nextRead time.Duration // no read of the feed before this time
	rooms    roomQueue
	schedule *schedule
	shown    *shownPushes
	badges   sentBadges

	isCorrecting bool
	badgeJobs    map[storage.UserKey]time.Duration // when each user's last one is due; only the correction uses it

	position       atomic.Uint64
	working        sync.WaitGroup
	batches        chan batch
	roundEnds      chan roundEnd
	correctionEnds chan struct{}
	results        chan result
}

func (s *Sender) newTerm(position uint64) feed.Reader {
	t := &term{
		Sender: s, began: clock.Now(), next: position + 1, rooms: roomQueue{byKey: map[storage.RoomKey]*room{}},
		schedule: newSchedule(maxJobs), shown: newShownPushes(maxShown), badgeJobs: map[storage.UserKey]time.Duration{},
		batches: make(chan batch), roundEnds: make(chan roundEnd), correctionEnds: make(chan struct{}),
		results: make(chan result, maxInFlight),
	}
	t.position.Store(position)
	return t
}

// Progress implements feed.Reader.
func (t *term) Progress() command.HookPosition {
	return command.HookPosition{Name: feed.PushName, Pos: t.position.Load()}
}

// now returns the time since the term began. All times of rooms and jobs have this form.
func (t *term) now() time.Duration { return clock.Since(t.began) }

// Run implements feed.Reader. Before it returns, it waits for its rounds and attempts.
func (t *term) Run(ctx context.Context) {
	defer t.lag.Store(0)
	defer t.failures.clear()
	defer t.working.Wait()
	watch := t.cfg.Store.WatchFor(t.observe)
	defer watch.Close()
	tick := time.NewTicker(sweepTick)
	defer tick.Stop()
	timer := time.NewTimer(sweepTick)
	defer timer.Stop()
	for ctx.Err() == nil {
		now := t.now()
		t.readFeed(now)
		t.startRounds(ctx, now)
		t.startAttempts(ctx, now)
		timer.Reset(t.sleepTime(now))
		wake, batches := watch.Wake(), t.batches
		if now < t.nextRead || !t.mayRead() {
			wake = nil
		}
		if t.schedule.isFull() {
			batches = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-wake:
		case <-timer.C:
		case <-tick.C:
			t.sweep()
			t.startCorrecting(ctx)
		case b := <-batches:
			t.addBatch(b)
		case end := <-t.roundEnds:
			t.rooms.endRound(end)
		case <-t.correctionEnds:
			t.isCorrecting = false
		case r := <-t.results:
			t.schedule.endAttempt(&r, t.now())
		}
	}
}

// batch is a part of the jobs that a goroutine has made.
type batch struct {
	room   *room // whose round made them; nil for corrections
	drafts []draft
}

func (t *term) addBatch(b batch) {
	for i := range b.drafts {
		if isStuck := t.schedule.add(&b.drafts[i]); b.room != nil && !isStuck {
			b.room.isFutile = false
		}
	}
}

// observe sees each applied batch, and reports whether the loop must read the feed. Apply calls it.
func (t *term) observe(c *storage.Changes) bool {
	t.shown.observe(c)
	t.badges.observe(c)
	return len(c.Rooms) > 0
}

func (t *term) mayRead() bool { return !t.schedule.isFull() && len(t.rooms.byKey) < maxRooms }

// sleepTime returns how long the loop may sleep if nothing arrives.
func (t *term) sleepTime(now time.Duration) time.Duration {
	until := min(now+sweepTick, firstOrder(t.schedule.timers))
	if now < t.nextRead {
		until = min(until, t.nextRead)
	}
	if t.mayStartRound() {
		until = min(until, firstOrder(t.rooms.waiting))
	}
	return until - now
}

// readFeed passes new messages to their rooms.
func (t *term) readFeed(now time.Duration) {
	store := t.cfg.Store
	first, next, _ := store.Feed()
	if t.next = max(t.next, first); t.next >= next || now < t.nextRead || !t.mayRead() {
		return
	}
	t.nextRead = now + readPause
	for page := 0; page < pagesPerRead && t.next < next; page++ {
		items, err := store.FeedItems(t.next, feed.Page)
		if err != nil {
			t.cfg.Logger.Error("read the feed", "err", err)
			t.nextRead = now + sweepTick
			return
		}
		if len(items) == 0 { // trimmed since, or skipped by a restore
			t.next = next
		}
		for i := range items {
			it := &items[i]
			if t.next = it.ID + 1; t.mayNotify(it) {
				t.rooms.add(it, now)
			}
		}
	}
}

// sweep moves the position to the oldest message that still holds it, and measures the lag.
func (t *term) sweep() {
	now := t.now()
	b := backlog{item: t.next, due: now}
	t.rooms.addTo(&b)
	for name, n := range t.schedule.sweep(now, &b) {
		for range n {
			t.cfg.Service.Count(name, provider.Answer{Status: provider.Failed, Reason: "the push has waited for an hour, or too many pushes wait"})
		}
	}
	t.position.Store(max(t.position.Load(), b.item-1))
	t.lag.Store(int64(now - b.due))
}

// backlog is the oldest unfinished work.
type backlog struct {
	item uint64        // first feed item that a new leader must read again
	due  time.Duration // of the oldest round or first attempt
}

// hold keeps the position before a feed item; 0 = no item.
func (b *backlog) hold(item uint64) {
	if item != 0 {
		b.item = min(b.item, item)
	}
}

// deliver sends a value to the loop. It returns false if the term has ended.
func deliver[T any](ctx context.Context, to chan<- T, v T) bool {
	select {
	case to <- v:
		return true
	case <-ctx.Done():
		return false
	}
}
