package topic

import (
	"strings"

	"github.com/madang-chat/madang/internal/wildcard"
)

// done marks a walk that has returned its last level. It cannot be part of a topic, because topics contain no NUL.
const done = "\x00"

// walk iterates over the levels of a topic or filter.
type walk struct{ rest string }

func (w *walk) next() (level string, ok bool) {
	if w.rest == done {
		return "", false
	}
	if i := strings.IndexByte(w.rest, '/'); i >= 0 {
		level, w.rest = w.rest[:i], w.rest[i+1:]
		return level, true
	}
	level, w.rest = w.rest, done
	return level, true
}

// Match reports whether the filter matches the topic by the rules of MQTT. + stands for one level, and # for its parent
// level and everything below. Neither matches a first level that begins with $.
func (f Filter) Match(topic string) bool { return wildcard.Match(f.pattern, topic) }

// matchLevels is Match for the levels of a topic that does not begin with $.
func matchLevels(pattern string, levels ...string) bool {
	p := walk{pattern}
	for _, level := range levels {
		want, more := p.next()
		if !more {
			return false
		}
		if want == "#" {
			return true
		}
		if want != "+" && want != level {
			return false
		}
	}
	want, more := p.next()
	return !more || want == "#"
}

// The matchers below are equal to Match with the topic of the corresponding builder function, without building the
// topic. Names must be valid. A wildcard for the namespace matches any, so callers must pass only the reader's own.

// MatchMsg reports whether the filter matches messages of that type in that room.
func (f Filter) MatchMsg(ns, room, typ string) bool {
	return f.reads&readsMsg != 0 && matchLevels(f.pattern, ns, "rooms", room, "msg", typ)
}

// ReadsOnlyMessages reports whether the filter can match nothing but messages of rooms.
func (f Filter) ReadsOnlyMessages() bool { return f.reads == readsMsg }

// MatchLive reports whether the filter matches that live value.
func (f Filter) MatchLive(ns, room, name, user string) bool {
	return f.reads&readsLive != 0 && matchLevels(f.pattern, ns, "rooms", room, "live", name, user)
}

// ReadsLive reports whether the filter can match live values.
func (f Filter) ReadsLive() bool { return f.reads&readsLive != 0 }

// MatchState reports whether the filter matches that state key.
func (f Filter) MatchState(ns, room, key string) bool {
	return f.reads&readsState != 0 && matchLevels(f.pattern, ns, "rooms", room, "state", key)
}

// ReadsState reports whether the filter can match state keys.
func (f Filter) ReadsState() bool { return f.reads&readsState != 0 }

// MatchRoom reports whether the filter matches Meta, Head, Presence, Receipts, Occupancy or Tally of that room.
func (f Filter) MatchRoom(ns, room, name string) bool {
	return f.reads&readsRoom != 0 && matchLevels(f.pattern, ns, "rooms", room, name)
}

// MatchUser reports whether the filter matches that user's Inbox or Presence.
func (f Filter) MatchUser(ns, user, name string) bool {
	return f.reads&(readsInbox|readsPresence) != 0 && matchLevels(f.pattern, ns, "users", user, name)
}

// MatchBroadcast reports whether the filter matches broadcasts of that type.
func (f Filter) MatchBroadcast(ns, typ string) bool {
	return f.reads&readsBroadcast != 0 && matchLevels(f.pattern, ns, "broadcast", typ)
}

// ReadsBroadcasts reports whether the filter can match broadcasts.
func (f Filter) ReadsBroadcasts() bool { return f.reads&readsBroadcast != 0 }

// MatchMe reports whether the filter matches a topic of its reader, such as MeReply. It does not check the namespace,
// since a filter for another namespace is never granted.
func (f Filter) MatchMe(name string) bool {
	if name == MeChanges { // released clients subscribe to me/#, and must not get it
		return f.reads == readsMe && f.place == MeChanges && !f.All
	}
	return f.reads&readsMe != 0 && matchLevels(f.pattern, f.Namespace, "me", name)
}
