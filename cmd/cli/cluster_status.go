package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/clock"
)

// newStatusCommand returns the command that lists the nodes. The backup and the alerts go to stderr, because scripts
// read each line of stdout as a node.
func newStatusCommand(c *apiClient) *cobra.Command {
	var status *api.ClusterStatus // It stays nil with --json.
	cmd := newTable(c, "status", "List the nodes, the age of the backup and the open alerts", "/cluster", clusterHeading,
		func(w io.Writer, answer []byte) error {
			return cmp.Or(printCluster(w, answer), json.Unmarshal(answer, &status))
		})
	cmd.PostRun = func(cmd *cobra.Command, _ []string) {
		if status == nil {
			return
		}
		w := cmd.ErrOrStderr()
		fmt.Fprintln(w, "continuous backup:", describeBackup(status))
		var open api.AlertList
		if err := c.call(cmd, http.MethodGet, "/cluster/alerts", nil, &open); err != nil {
			fmt.Fprintln(w, "alerts: unknown:", err)
			return
		}
		printAlerts(w, open)
	}
	return cmd
}

func describeBackup(s *api.ClusterStatus) string {
	switch {
	case s.Backup == nil:
		return "none reported; it needs backup.url"
	case s.Backup.CompleteUntil == 0:
		return "not complete yet"
	}
	verified := "never verified"
	if s.Backup.VerifiedMoment > 0 {
		verified = fmt.Sprintf("verified up to %v ago", ageOf(s.Backup.VerifiedMoment))
	}
	return fmt.Sprintf("complete up to %v ago (reported once a minute), %s", ageOf(s.Backup.CompleteUntil), verified)
}

func printAlerts(w io.Writer, open api.AlertList) {
	for _, a := range open.Alerts {
		fmt.Fprintf(w, "alert %s on %s, for %v: %s\n", a.Name, cmp.Or(a.Node, "the cluster"), ageOf(a.Since), a.Text)
	}
	switch {
	case len(open.Silent) > 0:
		fmt.Fprintln(w, "alerts: no response from", strings.Join(open.Silent, ", "))
	case len(open.Alerts) == 0:
		fmt.Fprintln(w, "alerts: none")
	}
}

func ageOf(unixMilli int64) time.Duration {
	return max(0, time.Duration(clock.UnixMilli()-unixMilli)*time.Millisecond).Round(time.Second)
}
