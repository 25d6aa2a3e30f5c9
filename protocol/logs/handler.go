package logs

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"time"
)

// A collector gives a key the type of its first value, and refuses lines in which it has another. So the keys in numbers
// and booleans always have that type, and all other keys are text. This also holds for the lines of libraries.
var (
	numbers = setOf("connections", "count", "disk_free_mib", "files", "free_mib", "from", "lag", "limits_connections", "line", "missing",
		"of_mib", "owner", "queued", "readers_with_loss", "received", "refused", "seconds", "sent", "seq", "since_last", "skipped", "status",
		"suppressed", "synced", "term", "throttled", "to", "tries", "voters")
	booleans = setOf("led", "member", "resumed")
)

// renamed gives the keys of libraries the names that they have in this program. The keys of every line are taken.
var renamed = map[string]string{"error": "err", "remote": "addr", "node": "peer", slog.TimeKey: "duration"}

func setOf(keys ...string) map[string]bool {
	set := map[string]bool{}
	for _, key := range keys {
		set[key] = true
	}
	return set
}

// handler gives records a flat list of unique keys, each with its type. It passes them to the handler for their importance.
type handler struct {
	node                  string
	info, warnings, audit slog.Handler
	queue                 *queue // behind these handlers; nil = they belong to another program

	attrs  []slog.Attr // of WithAttrs, normalised
	prefix string      // of WithGroup
}

// Enabled implements slog.Handler.
func (h *handler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.info.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	with := *h
	with.attrs = slices.Clone(h.attrs)
	for _, a := range attrs {
		with.attrs = h.add(with.attrs, h.prefix, a)
	}
	return &with
}

// WithGroup implements slog.Handler.
func (h *handler) WithGroup(name string) slog.Handler {
	with := *h
	if name != "" {
		with.prefix += name + "."
	}
	return &with
}

// Handle implements slog.Handler.
func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	attrs := append(make([]slog.Attr, 0, len(h.attrs)+r.NumAttrs()+1), h.attrs...)
	r.Attrs(func(a slog.Attr) bool {
		attrs = h.add(attrs, h.prefix, a)
		return true
	})
	if h.node != "" {
		attrs = append(attrs, slog.String("node", h.node))
	}
	out := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	out.AddAttrs(attrs...)
	switch {
	case slices.ContainsFunc(attrs, func(a slog.Attr) bool { return a.Key == "event" && a.Value.String() == Audit }):
		return h.audit.Handle(ctx, out)
	case r.Level >= slog.LevelWarn:
		return h.warnings.Handle(ctx, out)
	}
	return h.info.Handle(ctx, out)
}

// add appends an attribute, or the members of a group. A key that is taken, or whose value has another type, gets the
// suffix _text.
func (h *handler) add(attrs []slog.Attr, prefix string, a slog.Attr) []slog.Attr {
	value := a.Value.Resolve()
	if value.Kind() == slog.KindGroup {
		if a.Key != "" {
			prefix += a.Key + "."
		}
		for _, member := range value.Group() {
			attrs = h.add(attrs, prefix, member)
		}
		return attrs
	}
	key := prefix + a.Key
	if a.Key == "" || key == "node" && value.String() == h.node {
		return attrs
	}
	if name := renamed[key]; name != "" {
		key = name
	}
	for !isFree(attrs, key) || numbers[key] && !isNumber(value) || booleans[key] && value.Kind() != slog.KindBool {
		key += "_text"
	}
	if !numbers[key] && !booleans[key] {
		value = slog.StringValue(textOf(value))
	}
	return append(attrs, slog.Attr{Key: key, Value: value})
}

func isFree(attrs []slog.Attr, key string) bool {
	return key != slog.LevelKey && key != slog.MessageKey && !slices.ContainsFunc(attrs, func(a slog.Attr) bool { return a.Key == key })
}

func isNumber(v slog.Value) bool {
	if v.Kind() == slog.KindFloat64 {
		return !math.IsNaN(v.Float64()) && !math.IsInf(v.Float64(), 0)
	}
	return v.Kind() == slog.KindInt64 || v.Kind() == slog.KindUint64
}

func textOf(v slog.Value) string {
	switch v.Kind() {
	case slog.KindTime:
		return v.Time().Format(time.RFC3339Nano)
	case slog.KindAny:
		switch x := v.Any().(type) {
		case []byte:
			return string(x)
		case []string:
			return strings.Join(x, " ")
		default:
			return fmt.Sprintf("%+v", x)
		}
	}
	return v.String()
}
