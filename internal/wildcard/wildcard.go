// Package wildcard matches MQTT topics with filters (MQTT 5, 4.7). + stands for one level, and # for its parent level
// and everything below. Neither matches a first level that begins with $.
package wildcard

import (
	"strings"
	"unicode/utf8"
)

// ValidTopic reports whether a message can have this topic.
func ValidTopic(topic string) bool {
	return topic != "" && !strings.ContainsAny(topic, "+#\x00") && utf8.ValidString(topic)
}

// ValidFilter reports whether each wildcard stands alone in its level, and # only in the last one.
func ValidFilter(filter string) bool {
	if filter == "" || strings.IndexByte(filter, 0) >= 0 || !utf8.ValidString(filter) {
		return false
	}
	for more := true; more; {
		var level string
		level, filter, more = strings.Cut(filter, "/")
		if len(level) > 1 && strings.ContainsAny(level, "+#") || level == "#" && more {
			return false
		}
	}
	return true
}

// CutShare returns the filter of a shared subscription, $share/{group}/{filter}. The filter is empty if the group's name
// is invalid. For other subscriptions it returns s.
func CutShare(s string) (filter string, shared bool) {
	rest, shared := strings.CutPrefix(s, "$share/")
	if !shared {
		return s, false
	}
	if group, filter, _ := strings.Cut(rest, "/"); ValidTopic(group) {
		return filter, true
	}
	return "", true
}

// ExpandQueue returns the shared subscription for which EMQX's short form $queue/{filter} stands. Other filters stay.
func ExpandQueue(filter string) string {
	if strings.HasPrefix(filter, "$queue/") {
		return "$share/" + filter
	}
	return filter
}

// IsShared reports whether a filter is that of a shared subscription.
func IsShared(filter string) bool {
	_, shared := CutShare(filter)
	return shared
}

// Match reports whether the filter matches the topic. For a filter in place of the topic, it reports whether the first
// one matches all topics of the second.
func Match(filter, topic string) bool {
	if excludes(filter, topic) {
		return false
	}
	for filter != "#" {
		want, wantRest, wantMore := strings.Cut(filter, "/")
		level, rest, more := strings.Cut(topic, "/")
		if want != level && (want != "+" || level == "#") {
			return false
		}
		if !wantMore || !more {
			return wantMore == more || wantRest == "#"
		}
		filter, topic = wantRest, rest
	}
	return true
}

// Intersect returns the filter of the topics that a and b both match. ok is false if there is no such topic.
func Intersect(a, b string) (both string, ok bool) {
	if excludes(a, b) || excludes(b, a) {
		return "", false
	}
	for {
		switch {
		case a == "#":
			return both + b, true
		case b == "#":
			return both + a, true
		}
		levelA, restA, moreA := strings.Cut(a, "/")
		levelB, restB, moreB := strings.Cut(b, "/")
		if levelA == "+" {
			levelA = levelB
		} else if levelB != "+" && levelA != levelB {
			return "", false
		}
		if !moreA || !moreB {
			return both + levelA, moreA == moreB || restA == "#" || restB == "#"
		}
		both, a, b = both+levelA+"/", restA, restB
	}
}

// excludes reports whether the filter begins with a wildcard and the topic with $.
func excludes(filter, topic string) bool {
	return strings.HasPrefix(topic, "$") && filter != "" && (filter[0] == '+' || filter[0] == '#')
}

// Prefix returns the levels of a filter before its first wildcard. All topics that it matches begin with them.
func Prefix(filter string) string {
	if i := strings.IndexAny(filter, "+#"); i >= 0 {
		return filter[:max(i-1, 0)]
	}
	return filter
}
