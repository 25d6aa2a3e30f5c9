package feed

import (
	"context"
	"math"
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
	keepAge      = 3 * 24 * time.Hour // age of items kept for a reader that does not advance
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
		if !f.serveList(ctx) {
			clock.Sleep(ctx, positionTick)
		}
	}
}

// serveList runs the readers until the subscriptions change, or a waiting subscription is ready. It returns false if the readers
// cannot start yet.
func (f *Follower) serveList(ctx context.Context) bool {
	all, changed := f.subscriptions()
	var list, waiting []*Subscription
	for _, s := range all {
		if s.isWaiting() {
			waiting = append(waiting, s)
		} else {
			list = append(list, s)
		}
	}
	isOutdated := func(*storage.Changes) bool {
		return slices.ContainsFunc(waiting, func(s *Subscription) bool { return !s.isWaiting() })
	}
	var outdated <-chan struct{}
	if len(waiting) > 0 {
		watch := f.cfg.Store.WatchFor(isOutdated)
		defer watch.Close()
		outdated = watch.Wake()
	}
	f.stopReaders(list)
	if !f.commitList(ctx, list) {
		return false
	}
	known, err := f.cfg.Store.Webhooks()
	if err != nil {
		f.log.Error("read the webhooks", "err", err)
		return false
	}
	if isOutdated(nil) { // the store of a new leader can be behind until its first command is applied
		return true
	}
	if !f.startReaders(ctx, list, known) || !f.removeUnusedPush(ctx, list, known) {
		return false
	}
	f.maintain(ctx, list, changed, outdated)
	return true
}

// removeUnusedPush removes the position of push if it has no reader. It names all other positions, so that they stay.
func (f *Follower) removeUnusedPush(ctx context.Context, list []*Subscription, known []storage.Webhook) (ok bool) {
	c := &command.FeedHooks{}
	for _, w := range known {
		if w.Name != PushName {
			c.Names = append(c.Names, w.Name)
		}
	}
	if len(c.Names) == len(known) || slices.ContainsFunc(list, func(s *Subscription) bool { return s.Name == PushName }) {
		return true
	}
	_, ok = f.Propose(ctx, c)
	return ok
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
func (f *Follower) startReaders(ctx context.Context, list []*Subscription, known []storage.Webhook) (ok bool) {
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
	if f.cfg.Leader.DestructionHeld() {
		c.Keep = math.MaxInt64 / 2
	}
	for _, s := range list {
		c.Names = append(c.Names, s.Name)
	}
	r, ok := f.Propose(ctx, c)
	if ok && r.Outcome != command.Done {
		f.log.Error("cannot store the list of webhooks", "why", r.Detail)
	}
	return ok
}

// maintain commits the positions, and removes feed items that were kept for too long. It returns when the list must be
// committed again.
func (f *Follower) maintain(ctx context.Context, list []*Subscription, changed, outdated <-chan struct{}) {
	tick := time.NewTicker(positionTick)
	defer tick.Stop()
	_, _, wasOn := f.cfg.Store.Feed()
	seen, aged := clock.Now(), time.Time{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-changed:
			return
		case <-outdated:
			return
		case <-tick.C:
		}
		if _, _, on := f.cfg.Store.Feed(); on && !wasOn { // the log knows a name that the store had not applied yet
			return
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
		if next-first > KeepItems {
			upto = next - 1 - KeepItems
		}
		if now.Sub(aged) >= ageTick {
			aged = now
			upto = max(upto, f.tooOld(first))
		}
		if upto >= first {
			f.Propose(ctx, &command.FeedTrim{Upto: upto, MaxAge: keepAge.Milliseconds(), MaxCount: KeepItems})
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
