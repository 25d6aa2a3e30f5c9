//go:build !linux

package main

import (
	"context"
	"errors"
	"io"
	"os"
)

// hideTyping always fails: only Linux hides a typed password (docs/auth.md).
func hideTyping(*os.File) (restore func(), err error) { return nil, errors.ErrUnsupported }

// waitInput does not wait. The read that follows blocks and cannot be interrupted.
func waitInput(ctx context.Context, _ io.Reader) error { return ctx.Err() }

// isTerminal returns false, so commands print as they do into a pipe.
func isTerminal(*os.File) bool { return false }
