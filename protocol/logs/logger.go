// Package logs writes the log of a node, and keeps the recent events of its clients.
//
//	Events.Record ──> counters, ring, folding of repeats, limit of lines
//	                      │
//	slog.Logger ─────> handler: adds node; gives each key one place and one type
//	                      │
//	                   text or JSON ──> queue ──> stderr, or the journal
//
// docs/operate/logs.md describes the events and their keys.
package logs

import (
	"io"
	"log/slog"
	"time"
)

// flushTime is how long Close waits for an output that does not accept the last lines.
const flushTime = 2 * time.Second

// Options configures a Logger.
type Options struct {
	Format string // "json"; anything else is text
	Level  slog.Leveler
	Node   string // "" = the lines have no key node
}

// Logger is the log of a node. Its methods never wait for the output.
type Logger struct {
	*slog.Logger
	queue *queue
}

// New returns a logger that writes to w through a bounded queue. Close it before the process ends.
//
// Records contain text that clients choose, such as their ids. That text must not forge a record or control a terminal.
// The text format quotes what is not printable; the JSON format uses plainJSON.
func New(w io.Writer, o Options) *Logger {
	q := newQueue(w)
	format := func(limit int) slog.Handler {
		options := &slog.HandlerOptions{Level: o.Level}
		if o.Format == "json" {
			return slog.NewJSONHandler(plainJSON{lane{q, limit}}, options)
		}
		return slog.NewTextHandler(lane{q, limit}, options)
	}
	h := &handler{node: o.Node, info: format(infoBytes), warnings: format(warningBytes), audit: format(unlimited), queue: q}
	l := &Logger{slog.New(h), q}
	go q.run(func(dropped uint64) {
		l.Warn("log lines were dropped because the output did not accept them; check the program that reads the log",
			"event", LogDropped, "reason", "blocked", "suppressed", dropped)
	})
	return l
}

// Close writes the lines that wait. It gives up after two seconds. Later lines are not written.
func (l *Logger) Close() { l.queue.close(flushTime) }

// ForNode returns a logger that passes records to log with the key node, and with the keys and types of this package.
func ForNode(log *slog.Logger, node string) *slog.Logger {
	next := log.Handler()
	if h, ok := next.(*handler); ok && h.node == node {
		return log
	}
	return slog.New(&handler{node: node, info: next, warnings: next, audit: next})
}

// Backlog is the queue of a Logger.
type Backlog interface {
	// IsFull reports whether so many lines wait that the node must not cause more audit lines.
	IsFull() bool
	// Dropped returns how many lines the queue has dropped.
	Dropped() uint64
	// Fault returns why the output takes no lines now, or nil.
	Fault() error
}

// BacklogOf returns the queue behind a logger of New, or nil for any other logger.
func BacklogOf(log *slog.Logger) Backlog {
	if h, ok := log.Handler().(*handler); ok && h.queue != nil {
		return h.queue
	}
	return nil
}
