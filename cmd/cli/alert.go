package cli

import (
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/cmd/cli/shell"
)

func newAlertCommand() *cobra.Command {
	group := shell.NewGroup("alert", "Test the receivers of alerts, as an admin")
	var c apiClient
	test := &cobra.Command{
		Use: "test", Short: "Send a test alert from a running node, and print the answers of the receivers", Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var answer api.AlertTest
			if err := c.call(cmd, http.MethodPost, "/cluster/alerts/test", nil, &answer); err != nil {
				return err
			}
			var failure error
			for _, r := range answer.Results {
				verdict := "ok"
				if !r.OK {
					verdict, failure = "failed", fmt.Errorf("node %s cannot reach all receivers; correct its keys under alerts, and reload", answer.Node)
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%s: %s: %s\n", r.Channel, verdict, r.Answer)
			}
			return failure
		},
	}
	c.register(test)
	group.AddCommand(test)
	return group
}
