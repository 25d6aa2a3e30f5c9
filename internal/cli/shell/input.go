package shell

import (
	"context"
	"io"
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
