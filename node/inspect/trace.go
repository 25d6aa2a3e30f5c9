package inspect

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
)

// The node that serves a trace polls all nodes. The first poll makes a node record, so a node that starts later takes part
// too. A node stops recording at the last poll, or when the polls stay away.
const (
	defaultTraceSeconds = 60
	maxTraceSeconds     = 600

	tracePoll = 250 * time.Millisecond
	traceBeat = 15 * time.Second // between lines that keep proxies from closing an idle stream
)

// Events of a TraceLine.
const (
	TraceNodes   = "nodes"   // names the nodes that do not record
	TraceClosed  = "closed"  // a connection has ended
	TraceDropped = "dropped" // a node had no space for some packets
	TraceEnded   = "ended"   // the last line; it has a code if the caller's right has ended
)

// TraceLine is a packet, or with Event a notice about the trace.
type TraceLine struct {
	At        int64    `json:"at"`
	Event     string   `json:"event,omitempty"`
	Node      string   `json:"node,omitempty"`
	Device    string   `json:"device,omitempty"`
	Direction string   `json:"direction,omitempty"` // in: from the client; out: to it
	Packet    string   `json:"packet,omitempty"`
	ID        uint16   `json:"id,omitempty"`
	Topic     string   `json:"topic,omitempty"`
	QoS       byte     `json:"qos,omitempty"`
	Bytes     int      `json:"bytes,omitempty"`
	Code      string   `json:"code,omitempty"`
	Detail    string   `json:"detail,omitempty"`
	Count     int      `json:"count,omitempty"`
	Silent    []string `json:"silent,omitzero"`
}

// Trace checks the request for a trace of a user. run then passes its lines to write, some at a time. It returns when the
// seconds are over, the caller's right ends, ctx ends or write fails.
func (s *Service) Trace(id auth.Identity, user string, seconds int) (run func(ctx context.Context, write func(lines []any) error), err error) {
	if err := checkUserCall(id, user); err != nil {
		return nil, err
	}
	if seconds < 0 || seconds > maxTraceSeconds {
		return nil, problem.New(problem.BadPayload, "seconds must be between 1 and %d.", maxTraceSeconds)
	}
	if s.traces.isFull(id.Namespace) {
		return nil, problem.New(problem.RateLimited, "Too many traces are running; end one, or try again later.").After(traceLease)
	}
	t := &trace{s: s, caller: id, question: traceQuestion{ID: rand.Text(), NS: id.Namespace, User: user}}
	t.duration = time.Duration(cmp.Or(seconds, defaultTraceSeconds)) * time.Second
	return t.run, nil
}

// trace is the state of a trace on the node that serves it.
type trace struct {
	s        *Service
	caller   auth.Identity
	question traceQuestion
	duration time.Duration

	silent   []string
	silentAt time.Time // when a line last named them
}

func (t *trace) run(ctx context.Context, write func([]any) error) {
	defer func() {
		if !t.question.IsLast {
			t.question.IsLast = true
			t.poll(context.WithoutCancel(ctx))
		}
	}()
	for began := clock.Now(); ; {
		t.question.IsLast = clock.Since(began) >= t.duration
		lines, hasMore := t.poll(ctx)
		if ctx.Err() != nil {
			return
		}
		if err := t.s.cfg.Calls.StillThere(t.caller); err != nil {
			p := rpc.ProblemFrom(err)
			_ = write([]any{TraceLine{At: clock.UnixMilli(), Event: TraceEnded, Code: string(p.Code), Detail: p.Sentence()}}) // it ends anyway
			return
		}
		if t.question.IsLast {
			lines = append(lines, TraceLine{At: clock.UnixMilli(), Event: TraceEnded})
		}
		if len(lines) > 0 && write(lines) != nil || t.question.IsLast {
			return
		}
		pause := tracePoll
		if hasMore {
			pause /= 10
		}
		if !clock.Sleep(ctx, pause) {
			return
		}
	}
}

// poll returns the new lines of all nodes, oldest first. hasMore reports that a node has further ones.
func (t *trace) poll(ctx context.Context) (lines []any, hasMore bool) {
	answers, silent := t.s.packets.AskAll(ctx, t.question)
	var packets []TraceLine
	for _, a := range answers {
		packets, hasMore = append(packets, a.Value.Lines...), hasMore || a.Value.HasMore
		if a.Value.Dropped > 0 {
			packets = append(packets, TraceLine{At: clock.UnixMilli(), Event: TraceDropped, Node: a.Node, Count: a.Value.Dropped})
		}
		if a.Value.IsFull {
			silent = append(silent, a.Node)
		}
	}
	if !slices.Equal(silent, t.silent) || clock.Since(t.silentAt) >= traceBeat {
		t.silent, t.silentAt = silent, clock.Now()
		lines = append(lines, TraceLine{At: clock.UnixMilli(), Event: TraceNodes, Silent: silent})
	}
	slices.SortStableFunc(packets, func(a, b TraceLine) int { return cmp.Compare(a.At, b.At) })
	for _, p := range packets {
		lines = append(lines, p)
	}
	return lines, hasMore
}
