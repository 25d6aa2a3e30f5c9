//go:build !linux

package cli

import (
	"errors"

	"github.com/spf13/cobra"
)

// newBenchCommand returns a command that only says why it cannot run.
func newBenchCommand() *cobra.Command {
	return &cobra.Command{
		Use: "bench", Short: "Load a broker and measure it (on Linux)",
		SilenceErrors: true, SilenceUsage: true,
		DisableFlagParsing: true,
		RunE: func(*cobra.Command, []string) error {
			return errors.New("madang bench needs Linux: run it there, with the address of this broker")
		},
	}
}
