package inspect

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/broker"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

// Bounds of the recordings of one node. A full recording takes about a megabyte.
const (
	maxRecorded          = 2000 // lines that wait for a poll
	maxTraces            = 32
	maxTracesOfNamespace = 8
	traceLease           = 35 * time.Second // without a poll; longer than the API waits for a slow reader
)

// traceQuestion is a poll for the lines of a trace.
type traceQuestion struct {
	ID     string `json:"id"`
	NS     string `json:"ns"`
	User   string `json:"user"`
	IsLast bool   `json:"last,omitempty"`
}

type traceAnswer struct {
	Lines   []TraceLine `json:"lines,omitempty"`
	Dropped int         `json:"dropped,omitempty"`
	HasMore bool        `json:"more,omitempty"`
	IsFull  bool        `json:"full,omitempty"` // the node has too many traces, and does not record this one
}

// recordings has the traces for which this node records.
type recordings struct {
	mu   sync.Mutex
	byID map[string]*recording
}

// recording has the lines of one trace since its last poll.
type recording struct {
	ns, node string
	lease    *time.Timer
	stop     func()

	mu      sync.Mutex
	lines   []TraceLine
	dropped int
}

// ownPackets answers a poll.
func (s *Service) ownPackets(_ context.Context, q traceQuestion) traceAnswer {
	if q.IsLast {
		r := s.traces.end(q.ID)
		if r == nil {
			return traceAnswer{}
		}
		return r.take(true)
	}
	r := s.renewRecording(q)
	if r == nil {
		return traceAnswer{IsFull: true}
	}
	return r.take(false)
}

// renewRecording extends the lease of a recording, or starts it. It returns nil if there are too many.
func (s *Service) renewRecording(q traceQuestion) *recording {
	all := &s.traces
	all.mu.Lock()
	defer all.mu.Unlock()
	if r := all.byID[q.ID]; r != nil {
		r.lease.Reset(traceLease)
		return r
	}
	if all.isFullLocked(q.NS) {
		return nil
	}
	r := &recording{ns: q.NS, node: s.cfg.Node, lease: time.AfterFunc(traceLease, func() { all.end(q.ID) })}
	r.stop = s.cfg.Broker().Trace(storage.UserKey{NS: q.NS, User: q.User}, r.add)
	all.byID[q.ID] = r
	return r
}

func (all *recordings) isFull(ns string) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.isFullLocked(ns)
}

func (all *recordings) isFullLocked(ns string) bool {
	n := 0
	for _, r := range all.byID {
		if r.ns == ns {
			n++
		}
	}
	return n >= maxTracesOfNamespace || len(all.byID) >= maxTraces
}

// end stops a recording and returns it, or nil if it is unknown.
func (all *recordings) end(id string) *recording {
	all.mu.Lock()
	defer all.mu.Unlock()
	r := all.byID[id]
	if r != nil {
		delete(all.byID, id)
		r.lease.Stop()
		r.stop()
	}
	return r
}

// add records a packet, or counts it as dropped.
func (r *recording) add(p broker.Packet) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.lines) >= maxRecorded {
		r.dropped++
		return
	}
	line := TraceLine{At: clock.UnixMilli(), Node: r.node, Device: p.Device, Packet: p.Type, ID: p.ID, Topic: p.Topic, QoS: p.QoS, Bytes: p.Bytes}
	switch {
	case p.Type == "":
		line.Event = TraceClosed
	case p.IsSent:
		line.Direction = "out"
	default:
		line.Direction = "in"
	}
	if p.Code != 0 {
		line.Code = fmt.Sprintf("0x%02x", p.Code)
	}
	r.lines = append(r.lines, line)
}

// take removes the lines that fit into an answer. At the last poll the others count as dropped.
func (r *recording) take(isLast bool) (a traceAnswer) {
	r.mu.Lock()
	waiting := slices.Clone(r.lines)
	r.mu.Unlock()
	a.Lines = waiting[:countFitting(waiting)] // without the lock, which delivery needs
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = slices.Delete(r.lines, 0, min(len(a.Lines), len(r.lines)))
	a.Dropped, a.HasMore, r.dropped = r.dropped, len(r.lines) > 0, 0
	if isLast {
		a.Dropped += len(r.lines)
	}
	return a
}
