package alert

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

const maxMessages = 5 // different messages that a summary names

// ErrorLog counts the lines of a log at level error. The zero value is ready for use.
type ErrorLog struct {
	mu       sync.Mutex
	lines    int
	messages []string
	first    string // attributes of the first line
}

// Wrap returns a logger that writes to log and counts its errors. It skips a line with the attribute alert, which
// names the alert that covers it. It also skips raft, which logs errors whenever another node stops.
func (e *ErrorLog) Wrap(log *slog.Logger) *slog.Logger { return slog.New(counting{log.Handler(), e}) }

type counting struct {
	slog.Handler
	errors *ErrorLog
}

func (h counting) Handle(ctx context.Context, r slog.Record) error {
	if r.Level >= slog.LevelError {
		h.errors.add(&r)
	}
	return h.Handler.Handle(ctx, r)
}

func (h counting) WithAttrs(attrs []slog.Attr) slog.Handler {
	if slices.ContainsFunc(attrs, slog.String("component", "raft").Equal) {
		return h.Handler.WithAttrs(attrs)
	}
	return counting{h.Handler.WithAttrs(attrs), h.errors}
}

func (h counting) WithGroup(name string) slog.Handler {
	return counting{h.Handler.WithGroup(name), h.errors}
}

func (e *ErrorLog) add(r *slog.Record) {
	var attrs []string
	for a := range r.Attrs {
		switch a.Key {
		case "alert":
			return
		case "stack":
		default:
			attrs = append(attrs, a.String())
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.lines++; e.lines == 1 {
		e.first = strings.Join(attrs, " ")
	}
	if len(e.messages) < maxMessages && !slices.Contains(e.messages, r.Message) {
		e.messages = append(e.messages, r.Message) // a constant of the source, so it names no user
	}
}

// summary describes the errors of a period.
type summary struct{ text, detail string }

// take returns a summary of the panics and of the lines since the last call. Without any it returns nil.
func (e *ErrorLog) take(panics uint64) *summary {
	e.mu.Lock()
	defer e.mu.Unlock()
	var sentences []string
	if panics > 0 {
		sentences = append(sentences, fmt.Sprintf("Recovered panics: %d.", panics))
	}
	if e.lines > 0 {
		sentences = append(sentences, fmt.Sprintf("Errors in the log: %d, such as \"%s\".", e.lines, strings.Join(e.messages, `", "`)))
	}
	if len(sentences) == 0 {
		return nil
	}
	s := &summary{text: oneLine(strings.Join(sentences, " ")), detail: e.first}
	e.lines, e.messages, e.first = 0, nil, ""
	return s
}

// summarizeErrorsLocked queues a summary of the new errors, at most once in summaryEvery.
func (m *Monitor) summarizeErrorsLocked(panics uint64, now time.Time) {
	if now.Sub(m.summaryAt) < summaryEvery || m.state.Crashes > 0 { // a restart loop must not send a summary at each start
		return
	}
	s := m.cfg.Errors.take(panics - m.panics)
	if s == nil {
		return
	}
	m.summary, m.summaryAt, m.panics = s, now, panics
	a := Alert{Name: Error, Node: m.cfg.Node, Since: now.UnixMilli(), Text: s.text}
	for _, channel := range m.channels.names() {
		m.enqueueLocked(channel, m.newNoticeLocked(firing, a, s.detail, now), nil)
	}
}
