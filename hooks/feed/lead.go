package feed

import (
	"context"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	positionTick = time.Second        // between commits of the readers' positions
	listTick     = time.Hour          // between commits of the list of names
	keepUnlisted = 3 * 24 * time.Hour // how long a position is kept that no configuration names
	keepItems    = 2_000_000          // feed items kept for a reader that does not advance; a restore skips a million ids
	keepAge      = 3 * 24 * time.Hour // age of items kept for such a reader
	ageTick      = time.Minute        // between checks for items that are too old
)

// running is a reader that the leader has started.
type running struct {
	Reader

	cancel    context.CancelFunc
	done      chan struct{}
	committed command.HookPosition
}

// lead runs the readers until ctx ends.
func (f *Follower) lead(ctx context.Context) {
	defer f.stopReaders(nil)
	for ctx.Err() == nil {
		list, changed := f.subscriptions()
		f.stopReaders(list)
		if f.commitList(ctx, list) && f.startReaders(ctx, list) {
			f.maintain(ctx, list, changed)
			continue
		}
		select {
		case <-ctx.Done():
		case <-time.After(positionTick):
		}
	}
}

// stopReaders stops all readers except those of the subscriptions in keep, and commits the positions.
func (f *Follower) stopReaders(keep []*Subscription) {
	var stopped []*Subscription
	for s, r := range f.running {
		if !slices.Contains(keep, s) {
			r.cancel()
			stopped = append(stopped, s)
		}
	}
	f.commitPositions()
	for _, s := range stopped {
		<-f.running[s].done
		f.mu.Lock()
		delete(f.running, s)
		f.mu.Unlock()
	}
}

// startReaders starts the readers that do not run yet, each at its committed position.
func (f *Follower) startReaders(ctx context.Context, list []*Subscription) (ok bool) {
	known, err := f.cfg.Store.Webhooks()
	if err != nil {
		f.log.Error("read the webhooks", "err", err)
		return false
	}
	for _, s := range list {
		i := slices.IndexFunc(known, func(w storage.Webhook) bool { return w.Name == s.Name })
		if i < 0 {
			return false // committed, but not yet applied here
		}
		if f.running[s] == nil {
			f.startReader(ctx, s, known[i].Pos)
		}
	}
	return true
}

func (f *Follower) startReader(ctx context.Context, s *Subscription, position uint64) {
	ctx, cancel := context.WithCancel(ctx)
	r := &running{Reader: s.Open(position), cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(r.done)
		r.Run(ctx)
	}()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.running[s] = r
}

// commitList commits the list of names. It does nothing if the list is empty and the feed is off.
func (f *Follower) commitList(ctx context.Context, list []*Subscription) bool {
	if _, _, on := f.cfg.Store.Feed(); !on && len(list) == 0 {
		return true
	}
	c := &command.FeedHooks{Keep: keepUnlisted.Milliseconds()}
	for _, s := range list {
		c.Names = append(c.Names, s.Name)
	}
	r, ok := f.Propose(ctx, c)
	if ok && r.Outcome != command.Done {
		f.log.Error("cannot store the list of webhooks", "why", r.Detail)
	}
	return ok
}

// maintain commits the positions, and removes feed items that were kept for too long. It returns when the list changes.
func (f *Follower) maintain(ctx context.Context, list []*Subscription, changed <-chan struct{}) {
	tick := time.NewTicker(positionTick)
	defer tick.Stop()
	if _, _, on := f.cfg.Store.Feed(); !on && len(list) == 0 { // otherwise the log may know an old name
		tick.Stop()
	}
	seen, aged := clock.Now(), time.Time{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			return
		case <-tick.C:
		}
		f.commitPositions()
		now := clock.Now()
		if now.Sub(seen) >= listTick {
			seen = now
			f.commitList(ctx, list)
		}
		if f.cfg.Leader.DestructionHeld() {
			continue
		}
		first, next, _ := f.cfg.Store.Feed()
		upto := uint64(0)
		if next-first > keepItems {
			upto = next - 1 - keepItems
		}
		if now.Sub(aged) >= ageTick {
			aged = now
			upto = max(upto, f.tooOld(first))
		}
		if upto >= first {
			f.Propose(ctx, &command.FeedTrim{Upto: upto, MaxAge: keepAge.Milliseconds(), MaxCount: keepItems})
		}
	}
}

// tooOld returns the last item in the oldest page that is older than keepAge, 0 = none.
func (f *Follower) tooOld(first uint64) (upto uint64) {
	items, err := f.cfg.Store.FeedItems(first, Page)
	if err != nil {
		f.log.Error("read the feed", "err", err)
		return 0
	}
	oldest := f.cfg.Leader.LogTime() - keepAge.Milliseconds()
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
func (f *Follower) commitPositions() {
	c := &command.SaveHookPositions{}
	for _, r := range f.running {
		if p := r.Progress(); p != r.committed {
			r.committed = p
			c.Positions = append(c.Positions, p)
		}
	}
	if len(c.Positions) > 0 {
		f.cfg.Log.Propose(c, command.Ignore)
	}
}
