package logs

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
)

// Events counts the events of a node, keeps the recent ones of its users, and logs them within limits. It is safe for
// concurrent use. A nil *Events records nothing.
type Events struct {
	// Limits learns whom each limit has rejected. It may be nil. Set it before the first Record.
	Limits *limit.Refusals

	handler  slog.Handler
	backlog  Backlog // nil = unknown
	refusals atomic.Uint64

	mu       sync.Mutex
	counts   map[Counter]uint64
	ring     ring
	folds    folds
	budget   budget
	dropped  int         // events above the budget that no line has reported
	timer    *time.Timer // runs tick; nil = nothing waits
	isClosed bool
}

// Counter names a number of events.
type Counter struct {
	Name     string
	Listener string // of ListenerRefused
	Cause    string // the code or the reason
}

// line is an event that must be logged. suppressed counts the repeats that it stands for.
type line struct {
	event      Event
	suppressed int
}

// NewEvents returns events that are logged to log. backlog is the queue behind log, or nil.
func NewEvents(log *slog.Logger, backlog Backlog) *Events {
	return &Events{handler: log.Handler(), backlog: backlog, counts: map[Counter]uint64{}}
}

// Record records an event. It does not wait for the output of a Logger.
func (e *Events) Record(event Event) {
	if e == nil {
		return
	}
	event.At = clock.Now()
	e.addVictim(&event)
	if l, ok := e.add(&event); ok {
		e.write(event.At, &l)
	}
}

// addVictim reports a rejection by a limit. One client can choose many names for a login, and a guest gets a new name
// with each request, so these count as unknown clients.
func (e *Events) addVictim(event *Event) {
	if event.Limit == "" || event.Name == ClientThrottled || event.Name == ClientThrottledEnd {
		return
	}
	addr, _ := netip.ParseAddr(event.Addr) // invalid if the address is unknown
	switch k := limit.Named(event.Limit); {
	case event.Name != RequestRefused:
		e.Limits.AddVictim(k, addr, "")
	case event.isOfGuest():
		e.Limits.AddGuestVictim(k, addr, "")
	default:
		e.Limits.AddVictim(k, addr, event.NS+"/"+event.User)
	}
}

// add stores an event. It returns its line, and whether that must be logged now.
func (e *Events) add(event *Event) (l line, ok bool) {
	k := event.kind()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.countLocked(event)
	var f *fold
	if k.folds {
		f = e.folds.find(event)
	}
	if f != nil {
		if f.event == nil {
			f.event = e.ring.add(event)
		} else {
			f.event.Count, f.event.LastAt = f.event.Count+1, event.At
		}
		f.suppressed++
		return l, false
	}
	stored := e.ring.add(event)
	if k.folds {
		f = e.folds.add(stored)
	}
	ok = e.isEnabled(event)
	switch {
	case !ok || e.budget.take(k.class, event.At):
	case f != nil:
		f.suppressed, ok = 1, false // the line at the end of the minute reports it
	default:
		e.dropped, ok = e.dropped+1, false
	}
	e.scheduleLocked()
	return line{event: *stored}, ok
}

func (e *Events) countLocked(event *Event) {
	switch event.Name {
	case LoginRefused, RequestRefused:
		e.refusals.Add(1)
		e.counts[Counter{Name: event.Name, Cause: event.Code}]++
	case ClientDisconnected:
		e.counts[Counter{Name: event.Name, Cause: event.Reason}]++
	case ListenerRefused:
		e.counts[Counter{event.Name, event.Listener, event.Reason}]++
	}
}

// isEnabled reports whether the level of the log includes an event. Every level includes audit events.
func (e *Events) isEnabled(event *Event) bool {
	return event.Name == Audit || e.handler.Enabled(context.Background(), event.kind().level)
}

func (e *Events) write(at time.Time, l *line) {
	k := l.event.kind()
	r := slog.NewRecord(at, k.level, cmp.Or(l.event.Message, k.message), 0)
	r.AddAttrs(l.event.attrs()...)
	if l.suppressed > 0 {
		r.AddAttrs(slog.Int("suppressed", l.suppressed))
	}
	_ = e.handler.Handle(context.Background(), r) // a log cannot report its own failure
}

// scheduleLocked makes tick run in a second if counts wait for their line.
func (e *Events) scheduleLocked() {
	if e.timer == nil && !e.isClosed && (e.dropped > 0 || len(e.folds.order) > 0 || len(e.ring.erased) > 0) {
		e.timer = time.AfterFunc(time.Second, func() { e.tick(false) })
	}
}

// tick logs the repeats whose minute is over, and how many events were above the budget. isLast logs all repeats.
func (e *Events) tick(isLast bool) {
	now := clock.Now()
	var lines []line
	e.mu.Lock()
	e.folds.expire(now, isLast, func(f *fold) bool {
		if !e.isEnabled(f.event) {
			return true
		}
		if !e.budget.take(f.event.kind().class, now) {
			if isLast {
				e.dropped += f.suppressed
			}
			return isLast
		}
		lines = append(lines, line{*f.event, f.suppressed})
		return true
	})
	e.ring.expire(now)
	dropped := e.dropped
	e.dropped, e.timer = 0, nil
	e.scheduleLocked()
	e.mu.Unlock()
	for i := range lines {
		e.write(now, &lines[i])
	}
	if dropped > 0 {
		slog.New(e.handler).Info("events of clients were not logged because there were too many in a second",
			"event", LogDropped, "reason", "rate", "suppressed", dropped)
	}
}

// Close logs the counts that wait for the end of their minute.
func (e *Events) Close() {
	if e == nil {
		return
	}
	e.mu.Lock()
	e.isClosed = true
	if e.timer != nil {
		e.timer.Stop()
	}
	e.mu.Unlock()
	e.tick(true)
}

// Of returns at most limit recent events of a user, newest first. The repeats of a minute are one event with a Count.
func (e *Events) Of(ns, user string, limit int) []Event {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.ring.of(ns, user, limit)
}

// Forget removes the events that name a deleted user. For a minute it keeps no new ones, since the user's connections end later.
func (e *Events) Forget(ns, user string) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ring.erase(ns, user, clock.Now())
	e.scheduleLocked()
}

// ForgetNamespace removes the events of a deleted namespace.
func (e *Events) ForgetNamespace(ns string) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ring.remove(ns, func(*Event) bool { return true })
}

// ForgetAll removes the events of all users.
func (e *Events) ForgetAll() {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.ring = ring{erased: e.ring.erased}
}

// Refusals returns how many logins and requests were refused since the start.
func (e *Events) Refusals() uint64 {
	if e == nil {
		return 0
	}
	return e.refusals.Load()
}

// Counts returns the numbers of refusals and disconnects since the start.
func (e *Events) Counts() map[Counter]uint64 {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.counts)
}

// OutputFault returns why the log takes no lines now, or nil.
func (e *Events) OutputFault() error {
	if e == nil || e.backlog == nil {
		return nil
	}
	return e.backlog.Fault()
}

// CanAudit reports whether the log has space for audit lines. If not, the caller must refuse what would cause one.
func (e *Events) CanAudit() bool { return e == nil || e.backlog == nil || !e.backlog.IsFull() }
