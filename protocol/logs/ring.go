package logs

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	ringSize  = 10_000
	userShare = 200         // as many as a call returns
	eraseTime = time.Minute // the last events of a deleted user come within it
)

type userKey struct{ ns, user string }

// ring has the newest events of users. A busy user or namespace replaces its own events.
type ring struct {
	events map[string][]*Event // by namespace, oldest first
	counts map[userKey]int
	total  int
	erased map[userKey]time.Time
}

// add returns a copy of an event. It keeps that copy if the event belongs to a user.
func (r *ring) add(event *Event) *Event {
	e := event.stored()
	e.Count, e.LastAt = 1, e.At
	if e.User == "" || r.isErased(e) {
		return e
	}
	if r.events == nil {
		r.events, r.counts = map[string][]*Event{}, map[userKey]int{}
	}
	if r.total == ringSize || r.counts[userKey{e.NS, e.User}] == userShare {
		r.makeRoomFor(e)
	}
	r.events[e.NS] = append(r.events[e.NS], e)
	r.count(e, 1)
	return e
}

// makeRoomFor removes the oldest event of e's user if they have their share. Otherwise it removes the oldest event of a
// namespace that has its share.
func (r *ring) makeRoomFor(e *Event) {
	ns, at := e.NS, 0
	if r.counts[userKey{e.NS, e.User}] >= userShare {
		at = slices.IndexFunc(r.events[ns], func(old *Event) bool { return old.User == e.User })
	} else if share := ringSize / len(r.events); len(r.events[ns]) < share {
		for ns = range r.events {
			if len(r.events[ns]) >= share {
				break
			}
		}
	}
	events := r.events[ns]
	r.count(events[at], -1)
	copy(events[1:], events[:at])
	events[0] = nil
	r.set(ns, events[1:])
}

func (r *ring) count(e *Event, n int) {
	key := userKey{e.NS, e.User}
	r.total += n
	r.counts[key] += n
	if r.counts[key] == 0 {
		delete(r.counts, key)
	}
}

func (r *ring) set(ns string, events []*Event) {
	r.events[ns] = events
	if len(events) == 0 {
		delete(r.events, ns)
	}
}

// remove removes the events of a namespace for which isGone is true.
func (r *ring) remove(ns string, isGone func(*Event) bool) {
	if len(r.events[ns]) == 0 {
		return
	}
	r.set(ns, slices.DeleteFunc(r.events[ns], func(e *Event) bool {
		if !isGone(e) {
			return false
		}
		r.count(e, -1)
		return true
	}))
}

// isErased reports whether an event belongs to a user who was just deleted. A new connection shows that the name has a new user.
func (r *ring) isErased(e *Event) bool {
	key := userKey{e.NS, e.User}
	if e.Name == ClientConnected {
		delete(r.erased, key)
	}
	_, isErased := r.erased[key]
	return isErased
}

func (r *ring) of(ns, user string, limit int) (found []Event) {
	for _, e := range slices.Backward(r.events[ns]) {
		if e.User == user && len(found) < limit {
			found = append(found, *e)
		}
	}
	return found
}

// erase removes the events of a user, and those of other users about this one. Other events lose a detail that quotes the name.
func (r *ring) erase(ns, user string, now time.Time) {
	quoted := strconv.Quote(user)
	r.remove(ns, func(e *Event) bool { return e.User == user || isAbout(e.Room, user) || isAbout(e.Topic, user) })
	for _, e := range r.events[ns] {
		if strings.Contains(e.Detail, quoted) || strings.Contains(e.Detail, "~"+user) {
			e.Detail = ""
		}
	}
	if r.erased == nil {
		r.erased = map[userKey]time.Time{}
	}
	r.erased[userKey{ns, user}] = now
}

// isAbout reports whether a room or a topic has the name of a user in a place for one: in a direct room, or after "users".
func isAbout(path, user string) bool {
	if !strings.Contains(path, user) {
		return false
	}
	levels := strings.Split(path, "/")
	for i, level := range levels {
		pair, isDirect := strings.CutPrefix(level, "dm~")
		if isDirect && slices.Contains(strings.Split(pair, "~"), user) || level == user && i > 0 && levels[i-1] == "users" {
			return true
		}
	}
	return false
}

func (r *ring) expire(now time.Time) {
	maps.DeleteFunc(r.erased, func(_ userKey, at time.Time) bool { return now.Sub(at) >= eraseTime })
}
