//go:build !linux

package main

import (
	"context"
	"errors"
	"io"
	"os"
)

// hideTyping is not implemented on this system: the terminal shows the input.
func hideTyping(*os.File) (restore func(), err error) { return nil, errors.ErrUnsupported }

// waitInput does not wait. The read that follows blocks and cannot be interrupted.
func waitInput(ctx context.Context, _ io.Reader) error { return ctx.Err() }

// isTerminal is not implemented on this system.
func isTerminal(*os.File) bool { return false }
