package logs

import (
	"log/slog"
	"net/netip"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// Names of events: the values of the key event. They are never renamed.
const (
	ClientConnected    = "client.connected"
	ClientDisconnected = "client.disconnected"
	ClientThrottled    = "client.throttled"
	ClientThrottledEnd = "client.throttled.end"
	ClientSlow         = "client.slow"
	ClientSlowEnd      = "client.slow.end"
	LoginRefused       = "login.refused"
	RequestRefused     = "request.refused"
	Audit              = "audit"
	ListenerRefused    = "listener.refused"
	NodeReady          = "node.ready"
	NodeStopping       = "node.stopping"
	NodeLost           = "node.lost"
	NodeBack           = "node.back"
	NodeRemoved        = "node.removed"
	LeaderLost         = "leader.lost"
	LeaderElected      = "leader.elected"
	LogDropped         = "log.dropped"
)

// Event is something that happened to a client, a listener or the cluster. A line has the fields that are set.
type Event struct {
	At      time.Time // Record sets it
	Name    string
	Message string // replaces the usual msg of the name

	NS, User string // the log has them as user=ns/name
	Device   string
	Addr     string
	Sub      string // the user of a refused token with a valid signature, as ns/name
	Listener string
	Protocol string
	Resumed  bool

	Room, Topic string
	Op          string // publish, subscribe, will, or the name of a call
	Code        string // of package problem; "ok" in an audit event
	Limit       string // configuration key
	Reason      string
	Detail      string // a sentence about this case
	Remedy      string

	Seconds                 int64
	Received, Sent, Refused uint64 // PUBLISH packets
	Throttled               uint64 // publishes that a limit has delayed
	Lag                     uint64 // entries that the client is behind
	Queued                  uint64 // bytes that wait for its socket

	By, Action, Target string // of an audit event
	As                 string // the user for whom the key in By acts
	RequestID          string // X-Request-Id; it does not tell repeated reads apart

	Peer string
	Term uint64

	// Events.Of sets these.
	Count  int       // how often it happened
	LastAt time.Time // when it happened last
}

// class says how events share the lines of a second.
type class byte

const (
	unlimitedLines class = iota
	connectionLines
	loginLines
	troubleLines
	classes
)

// kind has the properties of a name.
type kind struct {
	message string
	level   slog.Level
	class   class
	folds   bool // repeats within a minute are counted
}

var kinds = map[string]kind{
	ClientConnected:    {"a client connected", slog.LevelInfo, connectionLines, false},
	ClientDisconnected: {"a client disconnected", slog.LevelInfo, connectionLines, false},
	ClientThrottled:    {"a client sends above a limit and is slowed down", slog.LevelInfo, troubleLines, false},
	ClientThrottledEnd: {"a client is no longer slowed down", slog.LevelInfo, troubleLines, false},
	ClientSlow:         {"a client reads too slowly and is behind", slog.LevelInfo, troubleLines, false},
	ClientSlowEnd:      {"a client is no longer behind", slog.LevelInfo, troubleLines, false},
	LoginRefused:       {"login refused", slog.LevelInfo, loginLines, true},
	RequestRefused:     {"request refused", slog.LevelInfo, troubleLines, true},
	Audit:              {"audit", slog.LevelInfo, unlimitedLines, false},
	ListenerRefused:    {"connections refused", slog.LevelWarn, unlimitedLines, true},
	NodeReady:          {"the node is ready", slog.LevelInfo, unlimitedLines, false},
	NodeStopping:       {"the node stops", slog.LevelInfo, unlimitedLines, false},
	NodeLost:           {"another node is silent", slog.LevelWarn, unlimitedLines, false},
	NodeBack:           {"another node is back", slog.LevelInfo, unlimitedLines, false},
	NodeRemoved:        {"a node was removed from the cluster", slog.LevelInfo, unlimitedLines, false},
	LeaderLost:         {"this node knows no leader", slog.LevelInfo, unlimitedLines, false},
	LeaderElected:      {"a leader was elected", slog.LevelInfo, unlimitedLines, false},
}

// RoomRead is the action of an audit event for a read without membership. Its repeats are counted, since a page that shows
// a room reads it every few seconds.
const RoomRead = "room.read"

// isTooFrequent reports whether the event is a refusal with status 429, which a caller can repeat without any limit.
func (e *Event) isTooFrequent() bool {
	code := problem.Code(e.Code)
	return code == problem.RateLimited || code == problem.SlowMode
}

// kind returns the properties of the event.
func (e *Event) kind() kind {
	k := kinds[e.Name]
	k.folds = k.folds || (e.Name == Audit && (e.Action == RoomRead || e.isTooFrequent()))
	if e.Name == ClientDisconnected && (e.Reason == ReasonFlood || e.Reason == ReasonStalled) {
		k.class = troubleLines
	}
	return k
}

// Reasons of ClientDisconnected.
const (
	ReasonClient         = "client"
	ReasonLost           = "lost"
	ReasonKeepAlive      = "keepalive"
	ReasonTakeover       = "takeover"
	ReasonStalled        = "stalled"
	ReasonFlood          = "flood"
	ReasonToken          = "token"
	ReasonLogout         = "logout"
	ReasonDrain          = "drain"
	ReasonProtocol       = "protocol"
	ReasonUnknownOutcome = "unknown_outcome"
	ReasonShutdown       = "shutdown"
	ReasonError          = "error"
)

// DisconnectReasons lists the reasons of ClientDisconnected.
var DisconnectReasons = []string{
	ReasonClient, ReasonLost, ReasonKeepAlive, ReasonTakeover, ReasonStalled, ReasonFlood, ReasonToken, ReasonLogout, ReasonDrain,
	ReasonProtocol, ReasonUnknownOutcome, ReasonShutdown, ReasonError,
}

// Reasons of ListenerRefused.
const (
	ReasonUntrustedProxy = "untrusted_proxy"
	ReasonProxyHeader    = "proxy_header"
	ReasonTLS            = "tls"
	ReasonLimit          = "limit"
	ReasonForwardedFor   = "forwarded_for"
)

// ListenerReasons lists the reasons of ListenerRefused.
var ListenerReasons = []string{ReasonUntrustedProxy, ReasonProxyHeader, ReasonTLS, ReasonLimit, ReasonForwardedFor}

// SetProblem sets code, limit and detail from a refusal. It leaves out a detail that may quote a payload.
func (e *Event) SetProblem(p *problem.Problem) {
	e.Code = string(p.Code)
	e.SetLimit(p.Limit)
	switch p.Code {
	case problem.BadPayload, problem.Filtered, problem.CIDConflict, problem.Conflict, problem.Unsupported:
	default:
		e.Detail = p.Detail
	}
}

// SetLimit sets the configuration key of a limit, if there is one.
func (e *Event) SetLimit(key limit.Key) {
	if key != limit.None {
		e.Limit = key.String()
	}
}

// SetTopic sets the topic, and the room if the topic names one in the user's namespace.
func (e *Event) SetTopic(topic string) {
	e.Topic = topic
	if rest, ok := strings.CutPrefix(topic, e.NS+"/rooms/"); ok {
		e.Room, _, _ = strings.Cut(rest, "/")
	}
}

// SetSubject sets the user of a token whose signature is valid. subject is ns/name, or "" for none.
func (e *Event) SetSubject(subject string) {
	if ns, user, ok := strings.Cut(subject, "/"); ok {
		e.Sub, e.NS, e.User = subject, ns, user
	}
}

// Refusal returns the event for a refused request.
func Refusal(id identity.Identity, op string, p *problem.Problem) Event {
	e := Event{Name: RequestRefused, NS: id.Namespace, User: id.User, Device: id.Device, Op: op}
	if e.Device == "" {
		e.Device = id.TokenDevice
	}
	e.SetProblem(p)
	return e
}

// Addr returns an address as the key addr has it: without the port, and "" if it is unknown.
func Addr(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.Unmap().String()
}

// maxText limits the bytes of a text that a client can choose.
const maxText = 400

// stored returns a copy of the event with short texts that share no memory with a packet.
func (e *Event) stored() *Event {
	c := *e
	for _, s := range []*string{&c.NS, &c.User, &c.Device, &c.Sub, &c.Room, &c.Topic, &c.Op, &c.Detail, &c.Target} {
		*s = strings.Clone(text.FirstBytes(*s, maxText))
	}
	return &c
}

// attrs returns the keys of the event's line.
func (e *Event) attrs() []slog.Attr {
	attrs := append(make([]slog.Attr, 0, 12), slog.String("event", e.Name))
	user := ""
	if e.User != "" {
		user = e.NS + "/" + e.User
	}
	for _, a := range [...]struct{ key, value string }{
		{"user", user},
		{"sub", e.Sub},
		{"by", e.By},
		{"as", e.As},
		{"device", e.Device},
		{"addr", e.Addr},
		{"listener", e.Listener},
		{"protocol", e.Protocol},
		{"action", e.Action},
		{"target", e.Target},
		{"op", e.Op},
		{"room", e.Room},
		{"topic", e.Topic},
		{"code", e.Code},
		{"limit", e.Limit},
		{"peer", e.Peer},
		{"reason", e.Reason},
		{"detail", e.Detail},
		{"remedy", e.Remedy},
		{"request_id", e.RequestID},
	} {
		if a.value != "" {
			attrs = append(attrs, slog.String(a.key, a.value))
		}
	}
	switch e.Name {
	case ClientConnected:
		attrs = append(attrs, slog.Bool("resumed", e.Resumed))
	case ClientDisconnected:
		attrs = append(attrs, slog.Int64("seconds", e.Seconds), slog.Uint64("received", e.Received), slog.Uint64("sent", e.Sent),
			slog.Uint64("refused", e.Refused))
	case ClientThrottledEnd:
		attrs = append(attrs, slog.Int64("seconds", e.Seconds), slog.Uint64("throttled", e.Throttled))
	case ClientSlow, ClientSlowEnd:
		attrs = append(attrs, slog.Int64("seconds", e.Seconds), slog.Uint64("lag", e.Lag), slog.Uint64("queued", e.Queued))
	}
	if e.Term != 0 {
		attrs = append(attrs, slog.Uint64("term", e.Term))
	}
	return attrs
}
