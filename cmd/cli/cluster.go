package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/cmd/cli/shell"
)

func newClusterCommand() *cobra.Command {
	group := shell.NewGroup("cluster", "Show and change the nodes of the cluster, as an admin")
	var c apiClient
	add := func(cmd *cobra.Command) {
		c.register(cmd)
		group.AddCommand(cmd)
	}
	add(newStatusCommand(&c))
	add(&cobra.Command{
		Use: "leader", Short: "Print the name of the leader", Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var s api.ClusterStatus
			if err := c.call(cmd, http.MethodGet, "/cluster", nil, &s); err != nil {
				return err
			}
			if s.Leader == "" {
				return fmt.Errorf("node %s knows of no leader", s.Node)
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), s.Leader)
			return err
		},
	})
	add(&cobra.Command{
		Use: "add NODE [ADDRESS]", Short: "Allow a node to join; with its ADDRESS (host:port of cluster.bind) also invite it",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) < 1 || len(args) > 2 {
				return shell.Usagef("want a node, and optionally its address")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			body := map[string]string{"node": args[0]}
			if len(args) == 2 {
				body["address"] = args[1]
			}
			return c.call(cmd, http.MethodPost, "/cluster/add", body, nil)
		},
	})
	add(newDrainCommand(&c))
	add(newRebalanceCommand(&c))
	group.AddCommand(newRecoverCommand(), newSkipCommand())
	add(&cobra.Command{
		Use: "promote NODE", Short: "Give a replica a vote", Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.call(cmd, http.MethodPost, "/cluster/promote", map[string]string{"node": args[0]}, nil)
		},
	})
	add(newRemoveCommand(&c))
	add(newOwnersCommand(&c))
	add(newTakeOverCommand(&c))
	add(&cobra.Command{
		Use: "transfer [NODE]", Short: "Transfer leadership to a voter, by default to the one with the newest log",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return shell.Usagef("want one node at most")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			body := map[string]string{}
			if len(args) == 1 {
				body["node"] = args[0]
			}
			return c.call(cmd, http.MethodPost, "/cluster/transfer", body, nil)
		},
	})
	add(&cobra.Command{
		Use: "upgrade", Short: "Raise the cluster to the newest level now; all nodes must run the new version, and older versions cannot run afterwards",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.call(cmd, http.MethodPost, "/cluster/upgrade", nil, nil)
		},
	})
	return group
}

// newRemoveCommand returns the command that removes a node.
func newRemoveCommand(c *apiClient) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use: "remove NODE", Short: "Remove a node from the cluster; a running node then ends within about ten seconds",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := "/cluster/remove"
			if force {
				path += "?force=true"
			}
			return c.call(cmd, http.MethodPost, path, map[string]string{"node": args[0]}, nil)
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "remove a running voter although another voter lacks files")
	return cmd
}

// drainLook is the interval at which the command checks the number of connections.
const drainLook = 500 * time.Millisecond

// awaitStatus reads the status of the cluster until check accepts it. After wait it returns the error of check.
func awaitStatus(cmd *cobra.Command, c *apiClient, wait time.Duration, check func(api.ClusterStatus) error) error {
	late := time.After(wait)
	for {
		var s api.ClusterStatus
		if err := c.call(cmd, http.MethodGet, "/cluster", nil, &s); err != nil {
			return err
		}
		err := check(s)
		if err == nil {
			return nil
		}
		select {
		case <-time.After(drainLook):
		case <-late:
			return err
		case <-cmd.Context().Done():
			return cmd.Context().Err()
		}
	}
}

// newDrainCommand returns the command that moves all clients away from a node before it is stopped.
func newDrainCommand(c *apiClient) *cobra.Command {
	var end bool
	var wait time.Duration
	cmd := &cobra.Command{
		Use: "drain NODE", Short: "Move the clients of a node to other nodes, refuse new ones, and wait until none is left",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := map[string]any{"node": args[0], "end": end}
			if err := c.call(cmd, http.MethodPost, "/cluster/drain", body, nil); err != nil || end {
				return err
			}
			return awaitStatus(cmd, c, wait, func(s api.ClusterStatus) error {
				i := slices.IndexFunc(s.Nodes, func(n api.ClusterNode) bool { return n.Node == args[0] })
				if i < 0 || (s.Nodes[i].Draining && s.Nodes[i].Connections == 0) {
					return nil
				}
				return fmt.Errorf("node %s still has %d connections after %v", args[0], s.Nodes[i].Connections, wait)
			})
		},
	}
	cmd.Flags().BoolVar(&end, "end", false, "accept clients again")
	cmd.Flags().DurationVar(&wait, "wait", time.Minute, "how long to wait")
	return cmd
}

// clusterHeading names the columns of printCluster. New columns are added at the end.
const clusterHeading = "NODE\tROLE\tADDRESS\tSTATE\tCLIENTS\tZONE\tVERSION\tLEVEL/NEWEST"

// printCluster prints one line per node.
func printCluster(w io.Writer, answer []byte) error {
	var s api.ClusterStatus
	if err := json.Unmarshal(answer, &s); err != nil {
		return fmt.Errorf("the answer is not the status of a cluster: %w", err)
	}
	for _, n := range s.Nodes {
		role := "replica"
		switch {
		case n.Node == s.Leader:
			role = "leader"
		case n.Voter:
			role = "voter"
		}
		level := "-"
		if n.Level > 0 {
			level = fmt.Sprintf("%d/%d", s.Level, n.Level)
		}
		state := "up"
		switch {
		case n.SnapshotPercent != nil:
			state = fmt.Sprintf("receiving: %d %%", *n.SnapshotPercent)
		case !n.Up:
			state = "silent"
		case n.Draining:
			state = "draining"
		case len(n.Failed) > 0:
			state = "failed: " + strings.Join(n.Failed, ", ")
		case n.FilesMissing > 0:
			state = fmt.Sprintf("files missing: %d", n.FilesMissing)
		case n.FilesLost > 0:
			state = fmt.Sprintf("files lost: %d", n.FilesLost)
		}
		if _, err := fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%d\t%s\t%s\t%s\n", n.Node, role, n.Address, state, n.Connections,
			cmp.Or(n.Zone, "-"), cmp.Or(n.Version, "-"), level); err != nil {
			return err
		}
	}
	return nil
}
