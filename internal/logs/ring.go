package logs

import (
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	ringSize  = 10_000
	eraseTime = time.Minute // the last events of a deleted user come within it
)

type userKey struct{ ns, user string }

// ring has the newest events of users.
type ring struct {
	events []*Event // nil = erased
	oldest int      // index in events, once it has ringSize
	erased map[userKey]time.Time
}

// add returns a copy of an event. It keeps that copy if the event belongs to a user.
func (r *ring) add(event *Event) *Event {
	e := event.stored()
	e.Count, e.LastAt = 1, e.At
	if e.User == "" || r.isErased(e) {
		return e
	}
	if len(r.events) < ringSize {
		r.events = append(r.events, e)
	} else {
		r.events[r.oldest] = e
		r.oldest = (r.oldest + 1) % ringSize
	}
	return e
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
	for i := len(r.events) - 1; i >= 0 && len(found) < limit; i-- {
		if e := r.events[(r.oldest+i)%len(r.events)]; e != nil && e.User == user && e.NS == ns {
			found = append(found, *e)
		}
	}
	return found
}

// erase removes the events of a user, and the events of other users that name this one, as a direct room does.
func (r *ring) erase(ns, user string, now time.Time) {
	for i, e := range r.events {
		if e != nil && e.NS == ns && (e.User == user || hasName(e.Room, user) || hasName(e.Topic, user) || hasName(e.Detail, user)) {
			r.events[i] = nil
		}
	}
	if r.erased == nil {
		r.erased = map[userKey]time.Time{}
	}
	r.erased[userKey{ns, user}] = now
}

// hasName reports whether a room, a topic or a sentence has a name as one of its words.
func hasName(s, name string) bool {
	if !strings.Contains(s, name) {
		return false
	}
	words := strings.FieldsFunc(s, func(r rune) bool { return strings.ContainsRune(`/~ ",;:()`, r) })
	return slices.ContainsFunc(words, func(word string) bool { return word == name || word == name+"." })
}

func (r *ring) expire(now time.Time) {
	maps.DeleteFunc(r.erased, func(_ userKey, at time.Time) bool { return now.Sub(at) >= eraseTime })
}
