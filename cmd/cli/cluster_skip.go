package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/app"
)

func newSkipCommand() *cobra.Command {
	var f configFlags
	cmd := &cobra.Command{
		Use: "skip COMMAND", Short: "Skip a command of the log that stops all nodes",
		Long: "Skip a command of the log that stops all nodes with exit code 70. Their last line names it, as in 1234.2.\n" +
			"Run this on one stopped node, with the node's configuration. Then start that node, and then the others.\n\n" +
			"The cluster skips the command only if it fails on most voters. It keeps all other writes, and refuses retries\n" +
			"of the command until you run `madang cluster upgrade`.",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := f.load()
			if err != nil {
				return err
			}
			if err := actAsOwner(c.Node.DataDir); err != nil {
				return err
			}
			if err := app.Skip(c, args[0]); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(),
				"this node will ask the cluster to skip command %s; start it, and then the other nodes\n", args[0])
			return err
		},
	}
	f.registerServe(cmd)
	return cmd
}
