package testcluster

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"
)

const keptWarnings = 15

// warnings is a log that keeps the last warnings and errors of a node. They often explain why a test has failed.
type warnings struct {
	mu    sync.Mutex
	lines []string
}

// newWarnings returns a log that is printed at the end of a failed test.
func newWarnings(t testing.TB, node string) *warnings {
	w := &warnings{}
	t.Cleanup(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if t.Failed() && len(w.lines) > 0 {
			fmt.Fprintf(t.Output(), "last warnings of node %s (MADANG_TEST_LOG=1 prints the whole log):\n%s", node, strings.Join(w.lines, ""))
		}
	})
	return w
}

// Write takes one line of slog's text handler.
func (w *warnings) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(" level=WARN ")) || bytes.Contains(line, []byte(" level=ERROR ")) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.lines = append(w.lines[max(len(w.lines)-keptWarnings+1, 0):], string(line))
	}
	return len(line), nil
}
