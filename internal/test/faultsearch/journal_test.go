package faultsearch

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// journal records what happens in a seed, up to its first violation.
type journal struct {
	stop func()

	mu        sync.Mutex
	lines     []string
	violation string
}

// notef records a step of the search.
func (j *journal) notef(format string, args ...any) { j.add("* " + fmt.Sprintf(format, args...)) }

func (j *journal) add(text string) {
	line := fmt.Sprintf("%8.3f %s\n", time.Since(sim.Start).Seconds(), strings.TrimSpace(text))
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case j.violation != "":
	case os.Getenv("MADANG_TEST_LOG") != "":
		fmt.Fprint(os.Stderr, line)
	default:
		j.lines = append(j.lines, line)
	}
}

// violatef fails the seed, and ends it.
func (j *journal) violatef(format string, args ...any) {
	j.notef(format, args...)
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.violation == "" {
		j.violation = fmt.Sprintf(format, args...)
		j.stop()
	}
}

func (j *journal) report(t *testing.T, seed uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.violation != "" {
		fmt.Fprint(t.Output(), strings.Join(j.lines, ""))
		t.Errorf("seed %d: %s\nrepeat it with: make fault-search SEED=%[1]d ARGS=-count=20", seed, j.violation)
	}
}

// nodeLog copies the log of a process to the journal, and makes each line of raft an event.
type nodeLog struct {
	p     *process
	attrs []slog.Attr
}

func (l nodeLog) Enabled(context.Context, slog.Level) bool { return !l.p.hasEnded() }

func (l nodeLog) WithGroup(string) slog.Handler { return l }

func (l nodeLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	l.attrs = slices.Concat(l.attrs, attrs)
	return l
}

func (l nodeLog) Handle(_ context.Context, r slog.Record) error {
	attrs := slices.AppendSeq(slices.Clone(l.attrs), r.Attrs)
	if r.Level >= slog.LevelInfo || os.Getenv("MADANG_TEST_LOG") == "debug" {
		words := []string{l.p.name, r.Message}
		for _, attr := range attrs {
			words = append(words, attr.String())
		}
		l.p.w.add(strings.Join(words, " "))
	}
	n := l.p.opened.Load()
	if n == nil || !slices.ContainsFunc(attrs, slog.String("component", "raft").Equal) {
		return nil
	}
	if r.Message == "entering leader state" { // Polling would miss a short leadership.
		l.p.checkLeader((*n).raft().Term())
	}
	l.p.pass(logsALine, r.Message)
	if r.Message == "compacting logs" {
		l.p.logWaits.skip() // The deletion of a whole log lists no segments.
	}
	return nil
}
