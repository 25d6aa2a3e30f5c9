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

// erase removes the events of a user, and those of other users about this one. Other events lose a detail that quotes the name.
func (r *ring) erase(ns, user string, now time.Time) {
	quoted := strconv.Quote(user)
	for i, e := range r.events {
		switch {
		case e == nil || e.NS != ns:
		case e.User == user || isAbout(e.Room, user) || isAbout(e.Topic, user):
			r.events[i] = nil
		case strings.Contains(e.Detail, quoted) || strings.Contains(e.Detail, "~"+user):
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
