package shell

import (
	"context"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// HideTyping turns off the echo of a terminal until restore is called. It returns an error if f is not a terminal.
func HideTyping(f *os.File) (restore func(), err error) {
	fd := int(f.Fd())
	old, err := unix.IoctlGetTermios(fd, unix.TCGETS)
	if err != nil {
		return nil, err
	}
	quiet := *old
	quiet.Lflag &^= unix.ECHO
	if err := unix.IoctlSetTermios(fd, unix.TCSETS, &quiet); err != nil {
		return nil, err
	}
	return func() { _ = unix.IoctlSetTermios(fd, unix.TCSETS, old) }, nil // if this fails, there is no remedy
}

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
func IsTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}
