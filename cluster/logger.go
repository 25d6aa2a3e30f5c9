package cluster

import (
	"context"
	"fmt"
	"io"
	"log" //nolint:depguard // hclog.Logger has a method that returns one
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/madang-chat/madang/internal/clock"
)

// hcLogger passes the log of raft and raft-wal to slog. Their Info lines report every election step and every snapshot,
// so they become Debug. The node itself logs what an operator should see.
type hcLogger struct {
	log  *slog.Logger
	name string
	args []any
	gate *troubleGate
}

func newHCLogger(l *slog.Logger, name string) hclog.Logger {
	return &hcLogger{log: l.With("component", name), name: name, gate: &troubleGate{}}
}

func slogLevel(l hclog.Level) slog.Level {
	switch {
	case l >= hclog.Error:
		return slog.LevelError
	case l == hclog.Warn:
		return slog.LevelWarn
	default:
		return slog.LevelDebug
	}
}

// Log implements hclog.Logger.
func (h *hcLogger) Log(level hclog.Level, msg string, args ...any) {
	if hasPrefixIn(msg, ordinary) {
		level = hclog.Debug
	}
	level = h.gate.level(level, msg, args)
	if level == hclog.Off || !h.log.Enabled(context.Background(), slogLevel(level)) {
		return
	}
	plain := make([]any, len(args))
	for i, a := range args {
		if f, ok := a.(hclog.Format); ok && len(f) > 0 {
			a = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
		plain[i] = a
	}
	h.log.Log(context.Background(), slogLevel(level), msg, plain...) //nolint:sloglint // the text is raft's
}

// ordinary are the beginnings of raft's warnings and errors that are normal at a start, a join and an election. The node
// itself logs when it loses or finds a leader.
var ordinary = []string{
	"no known peers, aborting election", "not part of stable configuration, aborting election",
	"peer has newer term, stopping replication", "heartbeat timeout reached", "Election timeout reached", "rejecting vote request",
	"rejecting pre-vote request", "duplicate requestVote", "new leader elected, stepping down", "failed to get previous log",
	"appendEntries rejected, sending older logs", "previous log term mis-match", "clearing log suffix",
}

func hasPrefixIn(msg string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(msg, p) })
}

// Trace implements hclog.Logger.
func (h *hcLogger) Trace(msg string, args ...any) { h.Log(hclog.Trace, msg, args...) }

// Debug implements hclog.Logger.
func (h *hcLogger) Debug(msg string, args ...any) { h.Log(hclog.Debug, msg, args...) }

// Info implements hclog.Logger.
func (h *hcLogger) Info(msg string, args ...any) { h.Log(hclog.Info, msg, args...) }

// Warn implements hclog.Logger.
func (h *hcLogger) Warn(msg string, args ...any) { h.Log(hclog.Warn, msg, args...) }

// Error implements hclog.Logger.
func (h *hcLogger) Error(msg string, args ...any) { h.Log(hclog.Error, msg, args...) }

func (h *hcLogger) enabled(l hclog.Level) bool {
	return h.log.Enabled(context.Background(), slogLevel(l))
}

// IsTrace implements hclog.Logger.
func (h *hcLogger) IsTrace() bool { return h.enabled(hclog.Trace) }

// IsDebug implements hclog.Logger.
func (h *hcLogger) IsDebug() bool { return h.enabled(hclog.Debug) }

// IsInfo implements hclog.Logger.
func (h *hcLogger) IsInfo() bool { return h.enabled(hclog.Info) }

// IsWarn implements hclog.Logger.
func (h *hcLogger) IsWarn() bool { return h.enabled(hclog.Warn) }

// IsError implements hclog.Logger.
func (h *hcLogger) IsError() bool { return h.enabled(hclog.Error) }

// ImpliedArgs implements hclog.Logger.
func (h *hcLogger) ImpliedArgs() []any { return h.args }

// With implements hclog.Logger.
func (h *hcLogger) With(args ...any) hclog.Logger {
	return &hcLogger{log: h.log.With(args...), name: h.name, args: append(slices.Clip(h.args), args...), gate: h.gate}
}

// Name implements hclog.Logger.
func (h *hcLogger) Name() string { return h.name }

// Named implements hclog.Logger.
func (h *hcLogger) Named(name string) hclog.Logger { return h.ResetNamed(h.name + "." + name) }

// ResetNamed implements hclog.Logger.
func (h *hcLogger) ResetNamed(name string) hclog.Logger {
	return &hcLogger{log: h.log, name: name, args: h.args, gate: h.gate}
}

// SetLevel implements hclog.Logger. It does nothing: slog decides the level.
func (h *hcLogger) SetLevel(hclog.Level) {}

// GetLevel implements hclog.Logger.
func (h *hcLogger) GetLevel() hclog.Level {
	for _, l := range []hclog.Level{hclog.Debug, hclog.Warn, hclog.Error} {
		if h.enabled(l) {
			return l
		}
	}
	return hclog.Off
}

// StandardLogger implements hclog.Logger.
func (h *hcLogger) StandardLogger(opts *hclog.StandardLoggerOptions) *log.Logger {
	return log.New(h.StandardWriter(opts), "", 0)
}

// StandardWriter implements hclog.Logger.
func (h *hcLogger) StandardWriter(*hclog.StandardLoggerOptions) io.Writer { return lineWriter{h} }

// lineWriter logs each write as one debug line.
type lineWriter struct{ h *hcLogger }

func (w lineWriter) Write(p []byte) (int, error) {
	w.h.Debug(strings.TrimSpace(string(p)))
	return len(p), nil
}

var _ hclog.Logger = (*hcLogger)(nil)

// peerTroubles are the beginnings of raft's log lines while a node cannot be reached. Raft logs them as errors, and at
// each of its many retries, even if either node was stopped on purpose.
var peerTroubles = []string{
	"failed to heartbeat to", "failed to appendEntries to", "failed to pipeline appendEntries",
	"failed to start pipeline replication to", "failed to make requestVote RPC", "failed to make requestPreVote RPC",
	"failed to decode incoming command", "failed to flush response", "failed to contact",
}

const (
	troubleEvery = 10 * time.Second // interval between two lines with the same key
	troublesMost = 256              // number of keys that are remembered
)

// troubleGate passes each of these lines once per interval, as a warning, and turns the rest into debug lines.
type troubleGate struct {
	mu   sync.Mutex
	last map[string]time.Time
}

// level returns the level at which to log a line.
func (g *troubleGate) level(level hclog.Level, msg string, args []any) hclog.Level {
	if level < hclog.Warn || !hasPrefixIn(msg, peerTroubles) {
		return level
	}
	key := msg
	for i := 0; i+1 < len(args); i += 2 {
		if name, _ := args[i].(string); name == "peer" || name == "target" || name == "server-id" {
			key = fmt.Sprint(msg, " ", args[i+1]) // the argument names a node
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	now := clock.Now()
	if last, said := g.last[key]; said && now.Sub(last) < troubleEvery {
		return hclog.Debug
	}
	if g.last == nil || len(g.last) >= troublesMost {
		g.last = map[string]time.Time{}
	}
	g.last[key] = now
	return hclog.Warn
}
