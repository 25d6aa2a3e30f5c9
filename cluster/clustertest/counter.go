package clustertest

import (
	"errors"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/logentry"
)

// Counter is a minimal state machine for benchmarks of the path to it. It accepts every command and returns the same
// bytes for all.
type Counter struct {
	index    uint64
	time     int64
	Commands uint64
}

var ok = []byte("ok")

// Apply implements cluster.StateMachine.
func (c *Counter) Apply(entries []logentry.Entry) ([]logentry.Results, error) {
	results := make([]logentry.Results, len(entries))
	for i := range entries {
		results[i] = make(logentry.Results, len(entries[i].Groups))
		for g := range entries[i].Groups {
			answers := make([][]byte, len(entries[i].Groups[g].Commands))
			for k := range answers {
				answers[k] = ok
			}
			results[i][g] = answers
			c.Commands += uint64(len(answers))
		}
		c.index, c.time = entries[i].Index, entries[i].Time
	}
	return results, nil
}

// Applied implements cluster.StateMachine.
func (c *Counter) Applied() (uint64, int64) { return c.index, c.time }

// Sync implements cluster.StateMachine.
func (c *Counter) Sync() error { return nil }

var errNoFiles = errors.New("a counter has no files")

// Checkpoint implements cluster.StateMachine.
func (c *Counter) Checkpoint(string) error { return errNoFiles }

// CheckFile implements cluster.StateMachine.
func (c *Counter) CheckFile(string) error { return errNoFiles }

// Check implements cluster.StateMachine.
func (c *Counter) Check(string) (uint64, error) { return 0, errNoFiles }

// Swap implements cluster.StateMachine.
func (c *Counter) Swap(string) error { return errNoFiles }

var _ cluster.StateMachine = (*Counter)(nil)
