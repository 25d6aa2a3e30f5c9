// Package shell has what all commands share: exit codes, errors of usage, and input from a terminal or a pipe.
package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Exit codes on which scripts depend. A Go panic also ends the process with 2.
const (
	ExitOK      = 0
	ExitFailure = 1
	ExitUsage   = 2

	// systemd does not restart the node after these codes (deploy/systemd/madang.service).
	ExitCommand = 70 // a command of the log fails
	ExitConfig  = 78
)

// Run executes a command line, prints its error and returns the exit code. The errors in lasting give ExitConfig.
func Run(ctx context.Context, root *cobra.Command, args []string, stdin io.Reader, stdout, stderr io.Writer, lasting ...error) int {
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return &usageError{err} })
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return ExitOK
	}
	if _, isReported := errors.AsType[*reportedError](err); !isReported {
		for line := range strings.SplitSeq(err.Error(), "\n") {
			fmt.Fprintf(stderr, "madang: %s\n", line)
		}
	}
	if _, usage := errors.AsType[*usageError](err); usage {
		fmt.Fprintf(stderr, "try: %s --help\n", cmd.CommandPath())
		return ExitUsage
	}
	if coded, hasCode := errors.AsType[*codedError](err); hasCode {
		return coded.code
	}
	if slices.ContainsFunc(lasting, func(l error) bool { return errors.Is(err, l) }) {
		return ExitConfig
	}
	return ExitFailure
}

// codedError is an error with its own exit code.
type codedError struct {
	error
	code int
}

// Unwrap returns the wrapped error.
func (e *codedError) Unwrap() error { return e.error }

// WithCode returns an error that ends the program with an exit code.
func WithCode(err error, code int) error { return &codedError{err, code} }

// reportedError is an error that the command has printed itself.
type reportedError struct{ error }

// Unwrap returns the wrapped error.
func (e *reportedError) Unwrap() error { return e.error }

// Reported returns an error that decides the exit code like err, and that Run does not print.
func Reported(err error) error { return &reportedError{err} }

// usageError means that the program was called with wrong arguments (exit code 2).
type usageError struct{ error }

// Unwrap returns the wrapped error.
func (e *usageError) Unwrap() error { return e.error }

// Usagef returns an error that ends the program with ExitUsage.
func Usagef(format string, args ...any) error { return &usageError{fmt.Errorf(format, args...)} }

// ExactArgs accepts exactly n arguments.
func ExactArgs(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := cobra.ExactArgs(n)(cmd, args); err != nil {
			return &usageError{fmt.Errorf("%w; usage: %s", err, cmd.UseLine())}
		}
		return nil
	}
}

// NewGroup returns a command that only has subcommands.
func NewGroup(use, short string) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short,
		SilenceErrors: true, SilenceUsage: true,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return Usagef("no subcommand: give one of %s", strings.Join(names(cmd), ", "))
			}
			cmd.SuggestionsMinimumDistance = 2
			if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
				return Usagef("unknown command %q (did you mean %s?)", args[0], near[0])
			}
			return Usagef("unknown command %q; one of %s", args[0], strings.Join(names(cmd), ", "))
		},
	}
}

func names(cmd *cobra.Command) []string {
	var all []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() && c.Name() != "help" {
			all = append(all, c.Name())
		}
	}
	return all
}
