package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/inspect"
)

func newDeliveryCommand() *cobra.Command {
	var c apiClient
	var asJSON bool
	cmd := &cobra.Command{
		Use: "delivery ROOM SEQ USER", Args: shell.ExactArgs(3),
		Short: "Explain whether a message has reached each device of a user, as an admin or auditor",
		RunE: func(cmd *cobra.Command, args []string) error {
			room, seq, user := args[0], args[1], args[2]
			if _, err := strconv.ParseUint(seq, 10, 64); err != nil {
				return fmt.Errorf("SEQ must be the number of the message in its room, not %q", seq)
			}
			query := url.Values{"user": {user}}
			path := "/rooms/" + url.PathEscape(room) + "/messages/" + seq + "/delivery?" + query.Encode()
			var d inspect.MessageDelivery
			if err := c.call(cmd, http.MethodGet, path, nil, &d); err != nil {
				return err
			}
			warnOfSilent(cmd.ErrOrStderr(), d.Silent)
			if asJSON {
				return printJSONLine(cmd.OutOrStdout(), d)
			}
			return printDelivery(cmd.OutOrStdout(), &d)
		},
	}
	c.registerInNamespace(cmd)
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the answer as JSON")
	return cmd
}

func printDelivery(w io.Writer, d *inspect.MessageDelivery) error {
	var text strings.Builder
	if len(d.Devices) == 0 {
		fmt.Fprintf(&text, "%s\n  %s\n", d.State, d.Detail)
	}
	for _, device := range d.Devices {
		where := "offline"
		if device.Node != "" {
			where = "on " + asWord(device.Node)
		}
		fmt.Fprintf(&text, "%s (%s): %s\n  %s\n", asWord(device.Device), where, device.State, device.Detail)
		for _, f := range device.Filters {
			fmt.Fprintf(&text, "  subscribes to %s at QoS %d\n", asWord(f.Filter), f.QoS)
		}
	}
	_, err := io.WriteString(w, text.String())
	return err
}
