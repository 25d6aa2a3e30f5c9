package storage

import (
	"errors"
	"fmt"
	"hash/crc32"
	"runtime/debug"
	"strings"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// AfterCommand lets a test binary plant a fault: Apply calls it after each command, before anything is stored. Only the
// init function of a test may set it.
var AfterCommand func(command.Command)

// placedCommand is a command with its place in the log.
type placedCommand struct {
	index     uint64
	position  int // see logentry.CommandID
	node      string
	data      []byte
	isRunning bool
}

// blame returns the error of a batch that has ended with err or with a panic. If a command has caused a panic or met a
// damaged record, that is a *logentry.CommandError. Errors of the disk and of newer formats stay as they are.
func (t *tx) blame(err error, panicked any) error {
	stack := ""
	if panicked != nil {
		err = fmt.Errorf("it panics with %q", fmt.Sprint(panicked))
		_, stack, _ = strings.Cut(string(debug.Stack()), "\n")
		stack, _, _ = strings.Cut(stack, "\ncreated by ")
	} else if !errors.Is(err, ErrEntry) && !errors.Is(err, command.ErrDamaged) {
		return err
	}
	c := &t.command
	isOnlyCommand := t.stats.Commands == 1 && t.batch != nil // so it has made the drafts that cannot be written
	switch {
	case c.isRunning || isOnlyCommand:
		return &logentry.CommandError{
			ID:   logentry.CommandID{Index: c.index, Position: c.position, Sum: crc32.ChecksumIEEE(c.data)},
			What: command.Describe(c.data), Node: c.node, CanSkip: t.s.Has(since.Skips), Stack: stack, Err: err,
		}
	case panicked != nil:
		return fmt.Errorf("apply the entries up to %d: %w\n%s", t.index, err, stack)
	}
	return err
}
