package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/shard"
)

const ownersPath = "/cluster/owners"

func newOwnersCommand(c *apiClient) *cobra.Command {
	return newTable(c, "owners", "Show which cluster may delete in the bucket for files and in the backup",
		ownersPath, "PLACE\tOWNER\tSTATE", printOwners)
}

func printOwners(w io.Writer, answer []byte) error {
	var all shard.Owners
	if err := json.Unmarshal(answer, &all); err != nil {
		return fmt.Errorf("the answer is not a list of owners: %w", err)
	}
	for _, p := range all.Places {
		fmt.Fprintf(w, "%s\t%s\t%s\n", p.Place, p.Owner, cmp.Or(p.Reason, "this cluster is the owner"))
	}
	_, err := fmt.Fprintf(w, "this cluster is %s; deleted files that wait: %d\n", all.Cluster, all.Postponed)
	return err
}

func newTakeOverCommand(c *apiClient) *cobra.Command {
	var in shard.TakeOverInput
	cmd := &cobra.Command{
		Use: "take-over --confirm ID", Short: "Let a restored cluster delete the files and backups of its original",
		Long: "Make this cluster the owner of the bucket for files and of the continuous backup. It then deletes objects\n" +
			"that the former owner may need, so run this only in production, never in a drill.",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var all shard.Owners
			if err := c.call(cmd, http.MethodPut, ownersPath, in, &all); err != nil {
				return err
			}
			for _, p := range all.Places {
				fmt.Fprintf(cmd.OutOrStdout(), "%s belongs to cluster %s\n", p.Place, p.Owner)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&in.Confirm, "confirm", "", "the `id` of this cluster, from madang cluster owners")
	cmd.Flags().StringVar(&in.Namespace, "namespace", "",
		"also take the files of the namespace with this `name` from the cluster to which it had moved")
	return cmd
}
