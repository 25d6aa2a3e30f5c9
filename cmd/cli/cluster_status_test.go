package cli

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/clock"
)

func TestStatusShowsBackupAndAlerts(t *testing.T) {
	o, twoHoursAgo := newOperator(t), clock.UnixMilli()-7_200_000
	o.logInToMock(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/alerts") {
			fmt.Fprintf(w, `{"alerts":[{"name":"backup_lags","node":"n1","since":%d}],"silent":["n2"]}`, twoHoursAgo)
			return
		}
		fmt.Fprintf(w, `{"level":5,"nodes":[{"node":"n1"}],"backup":{"complete_until":%d}}`, twoHoursAgo)
	})
	for _, part := range []string{"complete up to 2h", "alert backup_lags on n1, for 2h", "no response from n2"} {
		if stdout := o.expect("cluster status", shell.ExitOK, part); strings.Count(stdout, "\n") != 1 {
			t.Errorf("stdout must have only the node:\n%s", stdout)
		}
	}
}
