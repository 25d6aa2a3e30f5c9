// Command madang is an MQTT broker made for chat. It includes tools to manage, test and measure a broker.
//
// Exit codes: 0 success; 1 failure; 2 wrong usage; 78 the configuration or the cluster refuses this node, and a restart
// does not help.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/config"
)

// Exit codes on which scripts depend. A Go panic also ends the process with 2.
const (
	exitOK      = 0
	exitFailure = 1
	exitUsage   = 2
	exitConfig  = 78 // systemd does not restart the node after this code (deploy/systemd/madang.service)
)

// lasting are errors that persist until an operator changes something. They end the process with exitConfig.
var lasting = []error{config.ErrInvalid, auth.ErrBadConfig, cluster.ErrRemoved, cluster.ErrHadData, cluster.ErrLevel, cluster.ErrDiffers}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run executes the program and returns the exit code. Everything that it started has ended by then. A cancelled ctx has
// the same effect as SIGTERM.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root := newRootCommand()
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return exitOK
	}
	for line := range strings.SplitSeq(err.Error(), "\n") {
		fmt.Fprintf(stderr, "madang: %s\n", line)
	}
	if _, usage := errors.AsType[*usageError](err); usage {
		fmt.Fprintf(stderr, "try: %s --help\n", cmd.CommandPath())
		return exitUsage
	}
	if slices.ContainsFunc(lasting, func(l error) bool { return errors.Is(err, l) }) {
		return exitConfig
	}
	return exitFailure
}

func newRootCommand() *cobra.Command {
	root := newGroup("madang", "An MQTT broker made for chat")
	root.CompletionOptions.HiddenDefaultCmd = true
	root.Version = buildInfo().String()
	root.SetVersionTemplate("{{.Version}}\n")
	root.AddCommand(
		newServeCommand(), newConfigCommand(), newUserCommand(), newTokenCommand(), newRoomCommand(),
		newClusterCommand(), newBackupCommand(), newRestoreCommand(), newVerifyCommand(),
		newPubCommand(), newSubCommand(), newBenchCommand(), newVersionCommand(),
	)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return &usageError{err} })
	return root
}

// usageError means that the program was called with wrong arguments (exit code 2).
type usageError struct{ error }

// Unwrap returns the wrapped error.
func (e *usageError) Unwrap() error { return e.error }

func usagef(format string, args ...any) error { return &usageError{fmt.Errorf(format, args...)} }

// exactArgs accepts exactly n arguments.
func exactArgs(n int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := cobra.ExactArgs(n)(cmd, args); err != nil {
			return &usageError{fmt.Errorf("%w; usage: %s", err, cmd.UseLine())}
		}
		return nil
	}
}

// newGroup returns a command that only has subcommands.
func newGroup(use, short string) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short,
		SilenceErrors: true, SilenceUsage: true,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usagef("no subcommand: give one of %s", strings.Join(names(cmd), ", "))
			}
			cmd.SuggestionsMinimumDistance = 2
			if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
				return usagef("unknown command %q (did you mean %s?)", args[0], near[0])
			}
			return usagef("unknown command %q; one of %s", args[0], strings.Join(names(cmd), ", "))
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
