package cli

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/cmd/cli/shell"
)

// newRebalanceCommand returns the command that evens out the connections, for example after a rolling restart.
func newRebalanceCommand(c *apiClient) *cobra.Command {
	var wait time.Duration
	cmd := &cobra.Command{
		Use: "rebalance", Short: "Move clients slowly from fuller to emptier nodes, and wait until they are spread evenly",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := c.call(cmd, http.MethodPost, "/cluster/rebalance", nil, nil); err != nil {
				return err
			}
			return awaitStatus(cmd, c, wait, func(s api.ClusterStatus) error {
				if counts := servedConnections(s); !isEven(counts) {
					return fmt.Errorf("the nodes still have %v connections after %v; "+
						"give the clients a balancer or the addresses of all nodes", counts, wait)
				}
				return nil
			})
		},
	}
	cmd.Flags().DurationVar(&wait, "wait", 2*time.Minute, "how long to wait")
	return cmd
}

// servedConnections returns the number of connections of each node that accepts clients.
func servedConnections(s api.ClusterStatus) (counts []int) {
	for _, n := range s.Nodes {
		if n.Up && !n.Draining && len(n.Failed) == 0 {
			counts = append(counts, n.Connections)
		}
	}
	return counts
}

// isEven allows a difference of a tenth, or of one connection for each node.
func isEven(counts []int) bool {
	if len(counts) == 0 {
		return false
	}
	most := slices.Max(counts)
	return most-slices.Min(counts) <= max(most/10, len(counts))
}
