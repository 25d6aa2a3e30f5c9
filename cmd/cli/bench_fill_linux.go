package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/cmd/fill"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/storage"
)

func newBenchFillCommand() *cobra.Command {
	var f configFlags
	var o fill.Options
	cmd := &cobra.Command{
		Use: "fill", Short: "Create the data of a node with a year of a messenger",
		Long: "Create the data of a node with a year of a messenger, to measure a grown store. The node must be stopped and must\n" +
			"have no data. Each user has 10 direct rooms, a group of 50 and the room \"all\". Their names begin at " + fill.User(0) + ".",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Users < fill.MinUsers || o.Messages < 1 {
				return shell.Usagef("--users must be at least %d, and --messages at least 1", fill.MinUsers)
			}
			c, err := f.load()
			if err != nil {
				return err
			}
			if err := actAsOwner(c.Node.DataDir); err != nil {
				return err
			}
			log, _ := newLogger(c, cmd.ErrOrStderr())
			defer log.Close()
			if err := app.Create(c, log.Logger, exitOnDiskFault, func(s *storage.Store, node string) error {
				o.Node, o.End, o.Search = node, clock.Now(), c.Search.Enabled
				return fill.Run(cmd.Context(), s, o)
			}); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s has %d messages of %d users\n", c.Node.DataDir, o.Users*o.Messages, o.Users)
			return err
		},
	}
	f.registerServe(cmd)
	cmd.Flags().IntVar(&o.Users, "users", 5000, "`number` of users")
	cmd.Flags().IntVar(&o.Messages, "messages", 60, "`number` of messages of each user")
	return cmd
}
