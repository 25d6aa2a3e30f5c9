package logs

import (
	"strings"
	"time"
)

// linesPerSecond limits the lines about clients. shares limits the classes, so that a storm of connects or of wrong
// passwords leaves lines for refused requests.
const linesPerSecond = 200

var shares = [classes]int{connectionLines: 100, loginLines: 50, troubleLines: linesPerSecond}

// budget counts the lines of the current second of the wall clock, which is the second that the lines show.
type budget struct {
	second int64
	total  int
	used   [classes]int
}

// take reports whether a line may be written, and counts it if so.
func (b *budget) take(c class, now time.Time) bool {
	if c == unlimitedLines {
		return true
	}
	// Callers read the clock before they get the lock, so a time can be in the second before.
	if second := now.Unix(); second != b.second && second != b.second-1 {
		*b = budget{second: second}
	}
	if b.total >= linesPerSecond || b.used[c] >= shares[c] {
		return false
	}
	b.total++
	b.used[c]++
	return true
}

const (
	foldTime = time.Minute
	maxFolds = 10_000 // above it, new refusals of clients are limited only by the budget
)

// foldKey has what repeats of an event have in common.
type foldKey struct{ name, ns, who, what, cause string }

func keyOf(e *Event) foldKey {
	switch e.Name {
	case ListenerRefused:
		return foldKey{name: e.Name, what: e.Listener, cause: e.Reason}
	case Audit:
		if e.isTooFrequent() { // It has had no effect, so its targets need no lines of their own.
			return foldKey{name: e.Name, who: e.By, what: e.Action, cause: e.Code}
		}
		return foldKey{name: e.Name, who: e.By, what: e.Target, cause: e.As}
	}
	if e.isOfGuest() { // a guest gets a new name with each connection
		return foldKey{name: e.Name, who: e.Addr, what: e.Op, cause: e.Code}
	}
	return foldKey{e.Name, e.NS, e.User, e.Op, e.Code}
}

// isOfGuest reports whether an event names a guest or no user.
func (e *Event) isOfGuest() bool { return e.User == "" || strings.HasPrefix(e.User, "guest~") }

// fold counts the repeats of an event in one minute.
type fold struct {
	key        foldKey
	began      time.Time
	event      *Event // the first one of the minute; nil = none yet
	suppressed int    // events that no line has reported
}

// folds has the events that were seen in the last minute.
type folds struct {
	byKey map[foldKey]*fold
	order []*fold // the oldest minute first
}

func (s *folds) find(e *Event) *fold { return s.byKey[keyOf(e)] }

// add begins to count the repeats of an event. It returns nil if too many are counted. Listeners have few keys and no
// budget, so their events always get a fold.
func (s *folds) add(e *Event) *fold {
	if len(s.order) >= maxFolds && e.Name != ListenerRefused {
		return nil
	}
	if s.byKey == nil {
		s.byKey = map[foldKey]*fold{}
	}
	f := &fold{key: keyOf(e), began: e.At, event: e}
	s.byKey[f.key] = f
	s.order = append(s.order, f)
	return f
}

// expire ends the minutes that are over, or all. It passes a fold with repeats to report and begins its next minute. If
// report returns false, the fold waits for the next call.
func (s *folds) expire(now time.Time, all bool, report func(*fold) bool) {
	var waiting, next []*fold
	due := 0
	for _, f := range s.order {
		if !all && now.Sub(f.began) < foldTime {
			break
		}
		due++
		switch {
		case f.suppressed == 0:
			delete(s.byKey, f.key)
		case report(f):
			f.began, f.event, f.suppressed = now, nil, 0
			next = append(next, f)
		default:
			waiting = append(waiting, f)
		}
	}
	ended := due - len(waiting)
	clear(s.order[:ended])
	copy(s.order[ended:], waiting)
	s.order = append(s.order[ended:], next...)
}
