//go:build !linux

package shell

import (
	"context"
	"io"
	"os"
)

// waitInput does not wait. The read that follows blocks and cannot be interrupted.
func waitInput(ctx context.Context, _ io.Reader) error { return ctx.Err() }

// IsTerminal returns false, so commands print as they do into a pipe.
func IsTerminal(*os.File) bool { return false }
