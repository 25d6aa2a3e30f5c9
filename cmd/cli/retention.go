package cli

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/retention"
)

const retentionPath = "/namespace/retention"

// retentionClient makes the calls of madang retention.
type retentionClient struct{ apiClient }

func newRetentionCommand() *cobra.Command {
	group := shell.NewGroup("retention", "Show and change how long your namespace keeps its history, as an admin")
	var c retentionClient
	for _, cmd := range []*cobra.Command{
		{
			Use: "show", Short: "Show the retention, and what a waiting one would delete", Args: shell.ExactArgs(0),
			RunE: func(cmd *cobra.Command, _ []string) error {
				return c.run(cmd, http.MethodGet, "?consistency=strong", nil)
			},
		},
		c.newSetCommand(),
		{
			Use: "confirm ID", Short: "Put a waiting retention into force now", Args: shell.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				id, err := strconv.ParseUint(args[0], 10, 64)
				if err != nil {
					return shell.Usagef("%q is not an id; `madang retention show` prints it", args[0])
				}
				return c.run(cmd, http.MethodPost, "/confirm", retention.RetentionConfirmInput{ID: id})
			},
		},
		{
			Use: "withdraw", Short: "Withdraw a waiting retention", Args: shell.ExactArgs(0),
			RunE: func(cmd *cobra.Command, _ []string) error { return c.run(cmd, http.MethodDelete, "/waiting", nil) },
		},
	} {
		c.registerInNamespace(cmd)
		group.AddCommand(cmd)
	}
	return group
}

func (c *retentionClient) newSetCommand() *cobra.Command {
	var in retention.RetentionInput
	var count uint64
	cmd := &cobra.Command{
		Use: "set", Short: "Replace the retention; one that would delete existing entries waits for 24 hours",
		Example: "  madang retention set --age 365d\n  madang retention set --age 0\n  madang retention set --default",
		Args:    shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("count") {
				in.Count = &count
			}
			if hasBound := in.Age != "" || in.Count != nil || in.Bytes != ""; hasBound == in.Default {
				return shell.Usagef("give either --default, or at least one of --age, --count and --bytes")
			}
			return c.run(cmd, http.MethodPut, "", in)
		},
	}
	fl := cmd.Flags()
	fl.StringVar(&in.Age, "age", "", "`age` of the oldest entry of each room, such as 365d; 0 = no limit")
	fl.Uint64Var(&count, "count", 0, "`number` of entries of each room; 0 = no limit")
	fl.StringVar(&in.Bytes, "bytes", "", "`size` of the entries of each room, such as 1GB; 0 = no limit")
	fl.BoolVar(&in.Default, "default", false, "follow rooms.retention of the configuration")
	fl.BoolVar(&in.Confirm, "confirm", false, "delete without the wait")
	return cmd
}

// run makes a call, and prints the state that it returns.
func (c *retentionClient) run(cmd *cobra.Command, method, path string, body any) error {
	var state retention.RetentionState
	if err := c.call(cmd, method, retentionPath+path, body, &state); err != nil {
		return err
	}
	var text strings.Builder
	text.WriteString("each room keeps: " + describeRetention(state.Rule))
	if state.IsDefault {
		text.WriteString(" (the default)")
	}
	for _, w := range state.Waiting {
		undo := "madang retention withdraw"
		if w.Scope == "default" {
			undo = "correct " + cmp.Or(w.Setting, "rooms.retention") + " on any voter, and restart that node"
		}
		loss := fmt.Sprint(w.Entries, " entries")
		if w.Setting == "backup.retention" {
			loss = "older parts of the backup"
		}
		fmt.Fprintf(&text, "\nwaiting: %s, which will delete %s at %s\n"+
			"  to delete them now: madang retention confirm %d\n  to keep them: %s",
			describeRetention(w.Rule), loss, time.UnixMilli(w.At).UTC().Format(time.RFC3339), w.ID, undo)
	}
	_, err := io.WriteString(cmd.OutOrStdout(), text.String()+"\n")
	return err
}

func describeRetention(r retention.RetentionRule) string {
	var bounds []string
	if r.Age != "" {
		bounds = append(bounds, "age "+r.Age)
	}
	if r.Count > 0 {
		bounds = append(bounds, fmt.Sprint("count ", r.Count))
	}
	if r.Bytes != "" {
		bounds = append(bounds, "bytes "+r.Bytes)
	}
	return cmp.Or(strings.Join(bounds, ", "), "everything")
}
