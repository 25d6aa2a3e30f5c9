package topic

import (
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
)

// Kind is the operation that a published topic requests.
type Kind uint8

// Kinds, with the fields of Publish that they set. Unknown, Reserved and Plain occur only with a refusal.
const (
	Unknown   Kind = iota // not a topic of the API, or with an invalid name
	Send                  // Room, Type
	Live                  // Room, Name, User
	State                 // Room, Key
	Read                  // Room
	Cheer                 // Room, Name
	UserSend              // User, Type: the direct room of the sender and User
	Broadcast             // Type
	RPC                   // Method
	Reserved              // a topic that only the broker publishes to
	Plain                 // outside the topics of the API
	Piece                 // Room
)

var kindNames = [...]string{
	"unknown", "send", "live", "state", "read", "cheer", "user_send", "broadcast", "rpc", "reserved", "plain", "piece",
}

// String returns the name of the kind for metrics and logs.
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return kindNames[Unknown]
}

// Publish is a parsed topic of a PUBLISH. Its strings alias the topic.
type Publish struct {
	Kind      Kind
	Namespace string // set for every kind but Unknown and Plain
	Room      string // a valid room id, direct rooms included
	Type      string // DefaultType if the topic has none
	Name      string // of a live value or a cheer
	User      string // of a live value or a direct message; the caller must compare it with the publisher
	Key       string // of a state value
	Method    string // of a call
}

// ParsePublish parses the topic of a PUBLISH. It refuses topics to which no client may publish:
//
//   - not_found: an invalid name or an unknown topic, which can never exist
//   - forbidden: a topic that only the broker publishes to; the detail names the topic to use instead
//   - unsupported: a topic outside rooms, users, me and broadcast
//   - bad_payload: not a valid MQTT topic name
//
// It does not allocate when it accepts a topic. With a refusal only Kind is set.
func ParsePublish(t string) (Publish, *problem.Problem) {
	if p := checkTopic(t); p != nil {
		return Publish{}, p
	}
	if t[0] == '$' {
		return parseDollarTopic(t)
	}
	ns, rest, _ := strings.Cut(t, "/")
	area, rest, _ := strings.Cut(rest, "/")
	parse := areaOf(area)
	if parse == nil {
		return Publish{Kind: Plain}, problem.New(problem.Unsupported,
			"Topics outside {ns}/rooms, users, me and broadcast are reserved; write to {ns}/rooms/{room}/send.")
	}
	if !ValidNamespace(ns) {
		return Publish{}, problem.New(problem.NotFound,
			"%q is not a valid namespace: use 1-%d characters of A-Z a-z 0-9 . _ : -", cut(ns), MaxNamespace)
	}
	return parse(ns, rest)
}

// checkTopic repeats the checks of the MQTT codec, for callers without one.
func checkTopic(t string) *problem.Problem {
	switch {
	case t == "":
		return problem.New(problem.BadPayload, "The topic is empty; write to {ns}/rooms/{room}/send.")
	case len(t) > maxBytes:
		return problem.New(problem.BadPayload, "The topic is longer than %d bytes.", maxBytes)
	case strings.ContainsAny(t, "+#\x00"):
		return problem.New(problem.BadPayload, "The topic of a PUBLISH must not contain +, # or NUL; name one room.")
	case !utf8.ValidString(t):
		return problem.New(problem.BadPayload, "The topic is not valid UTF-8.")
	}
	return nil
}

func parseDollarTopic(t string) (Publish, *problem.Problem) {
	if t == "$SYS" || strings.HasPrefix(t, "$SYS/") {
		return Publish{Kind: Reserved}, problem.New(problem.Forbidden,
			"Only the broker writes $SYS; write to {ns}/rooms/{room}/send.")
	}
	return Publish{Kind: Plain}, problem.New(problem.Unsupported,
		"Topics that begin with $ are not for publishing; write to {ns}/rooms/{room}/send.")
}

// IsArea reports whether chat reserves a second level of topics, such as rooms.
func IsArea(level string) bool { return areaOf(level) != nil }

// areaOf returns the parser for the levels after {ns}/{area}/, or nil for an unknown area.
func areaOf(area string) func(ns, rest string) (Publish, *problem.Problem) {
	switch area {
	case "rooms":
		return parseRooms
	case "users":
		return parseUsers
	case "broadcast":
		return parseBroadcast
	case "me":
		return parseMe
	}
	return nil
}

func parseRooms(ns, rest string) (Publish, *problem.Problem) {
	room, rest, _ := strings.Cut(rest, "/")
	if !IsRoom(room) {
		return Publish{}, BadRoom(room)
	}
	verb, arg, more := strings.Cut(rest, "/")
	p := Publish{Namespace: ns, Room: room}
	switch verb {
	case "send":
		if p.Type = arg; !more {
			p.Type = DefaultType
		}
		if p.Kind = Send; ValidType(p.Type) {
			return p, nil
		}
		return Publish{}, badName("message type", p.Type)
	case "live":
		name, user, ok := strings.Cut(arg, "/")
		if !ok {
			return Publish{}, problem.New(problem.NotFound,
				"A live topic ends in a name and your user: %s/rooms/%s/live/{name}/{user}.", ns, room)
		}
		p.Kind, p.Name, p.User = Live, name, user
		if !ValidType(name) {
			return Publish{}, badName("live name", name)
		}
		if !IsSender(user) {
			return Publish{}, badUser(user)
		}
		return p, nil
	case "state":
		if p.Kind, p.Key = State, arg; ValidType(arg) {
			return p, nil
		}
		return Publish{}, badName("state key", arg)
	case "cheer":
		if p.Kind, p.Name = Cheer, arg; ValidType(arg) {
			return p, nil
		}
		return Publish{}, badName("cheer", arg)
	case "read":
		if p.Kind = Read; !more {
			return p, nil
		}
	case Stream:
		if p.Kind = Piece; !more {
			return p, nil
		}
	case "msg":
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes msg; write to %s/rooms/%s/send/{type} instead.", ns, room)
	case Tally:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes tally; write to %s/rooms/%s/cheer/{name} instead.", ns, room)
	case Receipts:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes receipts; write your read mark to %s/rooms/%s/read instead.", ns, room)
	case Meta:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes meta; call %s/me/rpc/room.set instead.", ns)
	case Presence:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Presence comes from connections; publish your own status to %s/rooms/%s/live/{name}/{user}.", ns, room)
	case Head, Occupancy:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes %s; messages go to %s/rooms/%s/send.", verb, ns, room)
	}
	return Publish{}, problem.New(problem.NotFound,
		"A room has no such topic; it takes send, read, stream, live/{name}/{user}, state/{key} and cheer/{name}.")
}

func parseUsers(ns, rest string) (Publish, *problem.Problem) {
	user, rest, _ := strings.Cut(rest, "/")
	verb, arg, more := strings.Cut(rest, "/")
	if !IsSender(user) {
		return Publish{}, badUser(user)
	}
	switch verb {
	case "send":
		if !ValidUser(user) {
			return Publish{}, problem.New(problem.NotFound, "%s is a guest or a service key; only users have direct rooms.", user)
		}
		typ := arg
		if !more {
			typ = DefaultType
		}
		if !ValidType(typ) {
			return Publish{}, badName("message type", typ)
		}
		return Publish{Kind: UserSend, Namespace: ns, User: user, Type: typ}, nil
	case Inbox:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes inboxes; write to %s/users/%s/send instead.", ns, user)
	case Presence:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Presence comes from connections and is not written; messages go to %s/users/%s/send.", ns, user)
	}
	return Publish{}, problem.New(problem.NotFound, "A user has no such topic; write to %s/users/%s/send.", ns, user)
}

func parseBroadcast(ns, typ string) (Publish, *problem.Problem) {
	if !ValidType(typ) {
		return Publish{}, badName("message type", typ)
	}
	return Publish{Kind: Broadcast, Namespace: ns, Type: typ}, nil
}

func parseMe(ns, rest string) (Publish, *problem.Problem) {
	verb, arg, _ := strings.Cut(rest, "/")
	switch verb {
	case "rpc":
		if !ValidType(arg) {
			return Publish{}, badName("method", arg)
		}
		return Publish{Kind: RPC, Namespace: ns, Method: arg}, nil
	case MeReply, MeAck, MeError, MeSync, MeChanges, MeNode:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes me/%s; calls go to %s/me/rpc/{method}.", verb, ns)
	case MeRead:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes me/read; write your read mark to %s/rooms/{room}/read instead.", ns)
	case MeRooms:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes me/rooms; the calls room.join, room.leave and room.set change it (%s/me/rpc/{method}).", ns)
	case MeSettings:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes me/settings; the call settings.set changes them (%s/me/rpc/settings.set).", ns)
	case MeThreads:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes me/threads; the call threads.read sets a mark (%s/me/rpc/threads.read).", ns)
	case MeSignal:
		return Publish{Kind: Reserved, Namespace: ns}, problem.New(problem.Forbidden,
			"Only the broker writes me/signal; the call signal sends one (%s/me/rpc/signal).", ns)
	}
	return Publish{}, problem.New(problem.NotFound, "There is no such topic under me; calls go to %s/me/rpc/{method}.", ns)
}

// BadRoom returns the refusal for an id that IsRoom refuses.
func BadRoom(room string) *problem.Problem {
	if rest, ok := strings.CutPrefix(room, directPrefix); ok {
		a, b, _ := strings.Cut(rest, "~")
		if a > b && ValidUser(a) && ValidUser(b) {
			return problem.New(problem.NotFound, "The direct room of %s and %s is %s.", a, b, DirectRoom(a, b))
		}
		return problem.New(problem.NotFound, "A direct room is dm~{a}~{b} with two users in byte order.")
	}
	return problem.New(problem.NotFound,
		"%q is not a valid room: use 1-%d characters of A-Z a-z 0-9 . _ : -", cut(room), MaxRoom)
}

func badUser(user string) *problem.Problem {
	return problem.New(problem.NotFound,
		"%q is not a valid user: use 1-%d characters of A-Z a-z 0-9 . _ : @ | = -", cut(user), MaxUser)
}

func badName(what, name string) *problem.Problem {
	return problem.New(problem.NotFound,
		"%q is not a valid %s: use 1-%d characters of A-Z a-z 0-9 . _ : -", cut(name), what, MaxType)
}

// cut shortens a name for an error text.
func cut(s string) string {
	const most = 40
	if len(s) <= most {
		return s
	}
	return text.FirstBytes(s, most) + "..."
}
