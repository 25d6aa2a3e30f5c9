//go:build !linux

package shell

import (
	"context"
	"errors"
	"io"
	"os"
)

// HideTyping always fails: only Linux hides a typed password (docs/auth.md).
func HideTyping(*os.File) (restore func(), err error) { return nil, errors.ErrUnsupported }

// waitInput does not wait. The read that follows blocks and cannot be interrupted.
func waitInput(ctx context.Context, _ io.Reader) error { return ctx.Err() }

// IsTerminal returns false, so commands print as they do into a pipe.
func IsTerminal(*os.File) bool { return false }
