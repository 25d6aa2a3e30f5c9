package shell

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/term"
)

// Input returns a reader of in whose reads end when ctx ends, if the system can wait for both.
func Input(ctx context.Context, in io.Reader) io.Reader { return input{ctx, in} }

type input struct {
	ctx context.Context
	in  io.Reader
}

// Read waits for input or for the end of ctx.
func (r input) Read(p []byte) (int, error) {
	if err := waitInput(r.ctx, r.in); err != nil {
		return 0, err
	}
	return r.in.Read(p)
}

// ReadPassword reads one line, which may include its line end. On a terminal it prints a prompt and hides the typing.
// From another input it reads at most limit bytes.
func ReadPassword(ctx context.Context, in io.Reader, prompt io.Writer, limit int64) ([]byte, error) {
	f, isFile := in.(*os.File)
	if !isFile || !term.IsTerminal(int(f.Fd())) {
		return bufio.NewReader(io.LimitReader(Input(ctx, in), limit)).ReadBytes('\n')
	}
	fd := int(f.Fd())
	state, err := term.GetState(fd)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	fmt.Fprint(prompt, "Password: ")
	defer fmt.Fprintln(prompt)
	var line []byte
	done := make(chan error, 1)
	go func() {
		var err error
		line, err = term.ReadPassword(fd)
		done <- err
	}()
	select {
	case err := <-done:
		return line, err
	case <-ctx.Done(): // the read cannot be interrupted, so it would leave the echo off when the process exits
		return nil, errors.Join(ctx.Err(), term.Restore(fd, state))
	}
}
