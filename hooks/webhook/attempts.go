package webhook

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// startAttempts starts as many attempts as are allowed. While the receiver is down, it retries only the oldest event
// when that is due. It probes every ten minutes, since that may be hours away.
func (s *sender) startAttempts(ctx context.Context) {
	now := clock.Now()
	for l := range s.waiting {
		if !l.due.After(now) {
			delete(s.waiting, l)
			s.ready = append(s.ready, l)
		}
	}
	if s.pause.After(now) {
		return
	}
	if s.isDown() {
		if s.inFlight > 0 || len(s.order) == 0 {
			return
		}
		s.attemptOldest(ctx)
		if s.inFlight == 0 && !s.probe.After(now) {
			s.probeReceiver(ctx, s.takeProbeLane(s.oldestLane()))
		}
		return
	}
	for s.inFlight < s.hook.Concurrency && len(s.ready) > 0 {
		if s.isFarAhead() {
			s.attemptOldest(ctx)
			return
		}
		l := s.ready[0]
		s.ready = s.ready[1:]
		s.attempt(ctx, l)
	}
}

// isFarAhead reports whether a failover would repeat a whole window. Then only the oldest event is sent.
func (s *sender) isFarAhead() bool { return s.ahead >= window }

func (s *sender) oldestLane() *lane { return s.lanes[s.laneKey(s.order[0])] }

// attemptOldest tries the oldest event, unless it is in flight or waits for its next attempt.
func (s *sender) attemptOldest(ctx context.Context) {
	if i := slices.Index(s.ready, s.oldestLane()); i >= 0 {
		s.ready = slices.Delete(s.ready, i, i+1)
		s.attempt(ctx, s.oldestLane())
	}
}

func (s *sender) attempt(ctx context.Context, l *lane) {
	s.inFlight++
	p := l.queue[0]
	if p.attempts++; p.attempts == 1 {
		p.first = clock.Now()
	}
	last := p.attempts > len(s.hook.Retries) || s.failures == 0 && p.attempts > 1 && s.blocksOthers(l, p)
	go func() { s.results <- s.send(ctx, l, p, p.attempts, last && !s.hook.isStrict) }()
}

// blocksOthers reports whether an event has delayed others for too long. It is called only while the receiver accepts
// other events.
func (s *sender) blocksOthers(l *lane, p *pending) bool {
	return len(s.order) >= window && p == s.order[0] ||
		s.hook.HoldUp > 0 && len(l.queue) > 1 && clock.Since(p.first) >= s.hook.HoldUp
}

// takeProbeLane prefers the ready lane with the fewest attempts. The receiver may reject only the events that were tried.
func (s *sender) takeProbeLane(oldest *lane) *lane {
	if len(s.ready) == 0 {
		return oldest
	}
	l := slices.MinFunc(s.ready, func(a, b *lane) int { return cmp.Compare(a.queue[0].attempts, b.queue[0].attempts) })
	s.ready = slices.DeleteFunc(s.ready, func(other *lane) bool { return other == l })
	return l
}

// probeReceiver tries the first event of a lane without counting the attempt.
func (s *sender) probeReceiver(ctx context.Context, l *lane) {
	s.inFlight++
	delete(s.waiting, l)
	p := l.queue[0]
	tries := p.attempts
	go func() {
		r := s.send(ctx, l, p, tries, false)
		r.probe = true
		s.results <- r
	}()
}

// send makes one attempt.
func (s *sender) send(ctx context.Context, l *lane, p *pending, tries int, last bool) (r result) {
	r.lane = l
	ev, err := s.event(ctx, p)
	place := s.feed.Placement(p.item.Room.NS)
	isOfFormerOwner := place.IsServed() && place.Creation != 0 && p.item.At < place.CreatedAt()
	switch {
	case p.gap == 0 && place.IsDropped: // a gap in its place could hide the event of the namespace's new cluster
		r.done = true
		return r
	case p.gap == 0 && isOfFormerOwner: // it has waited in memory while its namespace was deleted
		r.done = true
		return r
	case err != nil:
		r.reason = "the event cannot be read: " + err.Error()
		return r
	case !s.hook.Filter.Wants(&ev) || (ev.Type == TypeUserUnread && ev.Data == nil):
		r.done = true
		return r
	}
	err = s.hook.to.HandleEvent(ctx, ev)
	switch {
	case err == nil:
		r.done, r.accepted = true, true
		s.stats.sent.Add(1)
		return r
	case ctx.Err() != nil:
		return r // the sender stops; not the receiver's fault
	}
	r.reason = cmp.Or(shorten(err.Error()), "an error without a text")
	if answer, ok := errors.AsType[*statusError](err); ok {
		if r.gone = answer.status == http.StatusGone; !r.gone {
			r.after, r.overloaded = min(answer.retryAfter, maxRetryAfter), answer.isOverload()
		}
	}
	s.stats.failed.Add(1)
	switch {
	case !last || r.gone:
	case p.gap != 0: // a gap only reports missing events; it must not block later ones for ever
		s.log.Warn("the receiver did not accept a gap notice", "from", p.gap, "to", p.item.ID, "why", r.reason)
		r.done = true
	default:
		r.dead = s.commitDead(ctx, &command.FeedDead{Hook: s.hook.Name, ID: p.item.ID, Tries: tries, Error: r.reason, Max: maxDead})
		r.done = r.dead
	}
	return r
}

// shorten returns the start of an error's text as valid UTF-8, which the log requires.
func shorten(s string) string { return text.FirstBytes(strings.ToValidUTF8(s, ""), maxErrorText) }

func (s *sender) event(ctx context.Context, p *pending) (Event, error) {
	if p.gap != 0 {
		return gapEvent(p.gap, p.item.ID, clock.Now()), nil
	}
	if p.item.Event == storage.FeedUnread {
		data, err := s.hook.Reminders.Data(ctx, &p.item)
		return unreadEvent(&p.item, data), err
	}
	if p.item.Seq == 0 {
		return eventOf(&p.item, nil), nil
	}
	e, err := s.feed.FeedEntry(&p.item)
	return eventOf(&p.item, e), err
}
