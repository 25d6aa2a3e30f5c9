package shell

import (
	"context"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// waitInput waits until in can be read, or returns an error if ctx ends first. A terminal can be read when a line is
// complete. Without this, a blocked read could not be interrupted. An input that is not a file counts as ready.
func waitInput(ctx context.Context, in io.Reader) error {
	f, ok := in.(*os.File)
	if !ok {
		return ctx.Err()
	}
	const interval = 100 // ms between checks of ctx
	for ctx.Err() == nil {
		fds := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLIN}}
		n, err := unix.Poll(fds, interval)
		if n > 0 || err != nil && !errors.Is(err, unix.EINTR) {
			return nil // readable, at its end, or broken: the read returns the result
		}
	}
	return ctx.Err()
}

// IsTerminal reports whether f is a terminal.
func IsTerminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }
