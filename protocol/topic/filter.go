package topic

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/protocol/problem"
)

// Prefixes of a filter that request a replay or special rights. They are not levels of a topic.
const (
	lastPrefix  = "$last/"
	sincePrefix = "$since/"
	allPrefix   = "$all/"
)

// Limits of replay.
const (
	MaxLast = 1000
	MaxSeq  = 1<<53 - 1 // also for n and ts: the largest integer that every JSON parser reads exactly
)

// ReplayMode is the kind of replay that a SUBSCRIBE requests.
type ReplayMode uint8

// Values of ReplayMode.
const (
	ReplayNone  ReplayMode = iota
	ReplayLast             // the last Replay.Last entries of each room
	ReplaySince            // all entries after Replay.Since
)

// Replay is a request in one SUBSCRIBE. It is not part of the subscription.
type Replay struct {
	Mode  ReplayMode
	Last  int    // 1..MaxLast
	Since uint64 // 0..MaxSeq
	Token string // in place of Since, for me/changes
}

// SyncTokenPrefix begins each sync token of me/changes.
const SyncTokenPrefix = "s-"

// Filter is a parsed subscription filter. Two filters are the same subscription if their Raw is equal. Filters may be
// compared and copied.
type Filter struct {
	Raw       string // the filter without replay prefix, but with $all/; identifies the subscription
	Replay    Replay
	All       bool   // $all/: everything that admins and auditors of the namespace may read
	Namespace string // empty = a wildcard, which stands for the reader's own namespace

	pattern string // Raw without $all/
	place   string // level 2, a room or user; empty = a wildcard or absent
	reads   reads
}

// ParseFilter parses the filter of a SUBSCRIBE: a plain MQTT filter, $last/{n}/F, $since/{seq}/F or $all/F. The
// prefixes cannot be combined. ParseFilter checks only the syntax; Grant checks whether the filter can match anything.
func ParseFilter(s string) (Filter, *problem.Problem) {
	switch {
	case s == "":
		return Filter{}, problem.New(problem.BadPayload, "The filter is empty; subscribe to {ns}/rooms/{room}/#.")
	case len(s) > maxBytes:
		return Filter{}, problem.New(problem.BadPayload, "The filter is longer than %d bytes.", maxBytes)
	case strings.IndexByte(s, 0) >= 0 || !utf8.ValidString(s):
		return Filter{}, problem.New(problem.BadPayload, "The filter is not valid UTF-8 without NUL.")
	}
	f := Filter{Raw: s}
	if s[0] == '$' {
		if p := f.prefix(s); p != nil {
			return Filter{}, p
		}
	}
	f.pattern = f.Raw
	if f.All {
		f.pattern = f.Raw[len(allPrefix):]
	}
	if p := f.levels(); p != nil {
		return Filter{}, p
	}
	if p := f.checkSince(f.Replay); p != nil {
		return Filter{}, p
	}
	return f, nil
}

// prefix removes a leading $last, $since or $all and sets Raw, Replay and All.
func (f *Filter) prefix(s string) *problem.Problem {
	if p := refuseDollar(s); p != nil {
		return p
	}
	rest := ""
	switch {
	case strings.HasPrefix(s, allPrefix):
		f.All, rest = true, s[len(allPrefix):]
	case strings.HasPrefix(s, lastPrefix), strings.HasPrefix(s, sincePrefix):
		name, after, _ := strings.Cut(s[1:], "/")
		value, filter, ok := strings.Cut(after, "/")
		if !ok || filter == "" {
			return problem.New(problem.BadPayload, "A replay is $last/{n}/{filter} or $since/{seq}/{filter}.")
		}
		r, p := ParseReplay(name, value)
		if p != nil {
			return p
		}
		f.Replay, f.Raw, rest = r, filter, filter
	default: // $SYS
		return nil
	}
	switch {
	case rest == "":
		return problem.New(problem.BadPayload, "$all/ must be followed by a filter, as in $all/#.")
	case strings.HasPrefix(rest, lastPrefix), strings.HasPrefix(rest, sincePrefix), strings.HasPrefix(rest, allPrefix):
		return problem.New(problem.Unsupported, "$last, $since and $all do not combine; use one of them.")
	case rest[0] == '$':
		return refuseDollar(rest)
	}
	return nil
}

// refuseDollar refuses filters that begin with an unsupported $ level.
func refuseDollar(s string) *problem.Problem {
	first, _, _ := strings.Cut(s, "/")
	switch first {
	case "$SYS", "$last", "$since", "$all":
		return nil
	}
	if strings.EqualFold(first, "$share") {
		return problem.SharedSubscription()
	}
	return problem.New(problem.Unsupported, "%q is not known; filters may begin with $last, $since, $all or $SYS.", cut(first))
}

// levels checks the positions of the wildcards and determines which topics the filter can match.
func (f *Filter) levels() *problem.Problem {
	if n := strings.Count(f.pattern, "/") + 1; n > maxLevels {
		return problem.New(problem.Limit, "The filter has %d levels, and no topic of chat has that many.", n)
	}
	w := walk{f.pattern}
	for i := 0; ; i++ {
		level, ok := w.next()
		if !ok {
			break
		}
		if len(level) > 1 && strings.ContainsAny(level, "+#") {
			return problem.New(problem.BadPayload, "A wildcard must fill a whole level: %q is neither + nor #.", cut(level))
		}
		if level == "#" && w.rest != done {
			return problem.New(problem.BadPayload, "# must be the last level of a filter; use + for other levels.")
		}
		if wild := level == "+" || level == "#"; !wild {
			switch i {
			case 0:
				f.Namespace = level
			case 2:
				f.place = level
			}
		}
	}
	f.reads = readable(f.pattern)
	return nil
}

// ParseReplay parses a request for a replay, from the v5 user property of a SUBSCRIBE or a prefix of the filter. name
// is "last" or "since".
func ParseReplay(name, value string) (Replay, *problem.Problem) {
	switch name {
	case "last":
		if n, ok := decimal(value); ok && n >= 1 && n <= MaxLast {
			return Replay{Mode: ReplayLast, Last: int(n)}, nil
		}
		return Replay{}, problem.New(problem.BadPayload, "last takes a number from 1 to %d, not %q.", MaxLast, cut(value))
	case "since":
		if strings.HasPrefix(value, SyncTokenPrefix) {
			return Replay{Mode: ReplaySince, Token: value}, nil
		}
		if n, ok := decimal(value); ok && n <= MaxSeq {
			return Replay{Mode: ReplaySince, Since: n}, nil
		}
		return Replay{}, problem.New(problem.BadPayload, "since takes the seq you have, 0 for none, not %q.", cut(value))
	}
	return Replay{}, problem.New(problem.BadPayload, "A replay must be last or since, not %q.", cut(name))
}

// decimal parses a number that consists of digits only.
func decimal(s string) (uint64, bool) {
	if len(s) == 0 || len(s) > 16 {
		return 0, false
	}
	for i := range len(s) {
		if s[i] < '0' || s[i] > '9' {
			return 0, false
		}
	}
	n, err := strconv.ParseUint(s, 10, 64)
	return n, err == nil
}

// checkSince refuses a since that does not fit the filter.
func (f Filter) checkSince(r Replay) *problem.Problem {
	switch isList := f.MatchMe(MeChanges); {
	case r.Mode != ReplaySince, isList && r.Since == 0, r.Token == "" && f.oneLog():
		return nil
	case isList:
		return problem.New(problem.BadPayload, "For me/changes, since takes the value of next from its last packet, or 0 for the whole list.")
	case r.Token != "":
		return problem.New(problem.BadPayload, "A sync token is only for {ns}/me/changes; other filters take a seq.")
	}
	return problem.New(problem.BadPayload, "since needs a filter that names one room, an inbox or broadcast, as in $since/42/{ns}/rooms/{room}/#.")
}

// WithReplay returns f with the replay from a user property, or f itself if r requests none. It refuses r if the filter
// requests a different replay.
func (f Filter) WithReplay(r Replay) (Filter, *problem.Problem) {
	if r.Mode == ReplayNone {
		return f, nil
	}
	if f.Replay.Mode != ReplayNone && f.Replay != r {
		return f, problem.New(problem.BadPayload, "The filter and the user property ask for different replays; use one.")
	}
	if f.All {
		return f, problem.New(problem.Unsupported, "$last, $since and $all do not combine; use one of them.")
	}
	if p := f.checkSince(r); p != nil {
		return f, p
	}
	f.Replay = r
	return f, nil
}

// Identity returns the Raw for the filter of an UNSUBSCRIBE: the filter without $last/{n}/ or $since/{seq}/, whatever
// the number is.
func Identity(s string) string {
	if !strings.HasPrefix(s, lastPrefix) && !strings.HasPrefix(s, sincePrefix) {
		return s
	}
	parts := strings.SplitN(s, "/", 3)
	if len(parts) < 3 || parts[2] == "" {
		return s
	}
	return parts[2]
}

// oneLog reports whether the filter covers a single log, so that a seq identifies an entry. That is a named room, the
// reader's inbox or the broadcasts.
func (f Filter) oneLog() bool {
	if _, named := f.Room(); named {
		return true
	}
	return f.reads == readsInbox || f.reads == readsInbox|readsPresence || f.reads == readsBroadcast
}

// Room returns the room that the filter names. named is false if the filter has a wildcard for the room, or matches no
// topics of rooms.
func (f Filter) Room() (room string, named bool) {
	if f.reads&readsRoom == 0 || f.place == "" {
		return "", false
	}
	return f.place, true
}

// JoinedRooms reports whether the filter covers all rooms that its reader has joined or will join, by a wildcard for
// the room. With $all/ the filter covers every room instead; see AllRooms.
func (f Filter) JoinedRooms() bool { return !f.All && f.wildRoom() }

// Broadcasts reports whether the filter covers broadcasts.
func (f Filter) Broadcasts() bool { return f.reads&readsBroadcast != 0 }

// AllRooms reports whether the filter covers every room of the namespace, by $all/ and a wildcard for the room.
func (f Filter) AllRooms() bool { return f.All && f.wildRoom() }

func (f Filter) wildRoom() bool { return f.reads&readsRoom != 0 && f.place == "" }

// HasMessages reports whether the filter can match messages of rooms, and therefore needs cursors for their logs.
func (f Filter) HasMessages() bool { return f.reads&readsMsg != 0 }

// InNamespace reports whether a filter of a reader in namespace ns is for topics of ns.
func (f Filter) InNamespace(ns string) bool { return f.Namespace == "" || f.Namespace == ns }
