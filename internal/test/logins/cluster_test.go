package logins

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
)

// TestClusterIsTheAdmins checks that only admins of the default namespace manage the cluster.
func TestClusterIsTheAdmins(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := newStage(t)
		for op := range elsewhere {
			if !strings.Contains(op, " /cluster") {
				continue
			}
			for _, r := range cast {
				if r == admin {
					continue // package api tests the effect of these calls
				}
				params := map[string]any{}
				switch {
				case op == "POST /cluster/backup/files":
					params["files"] = []any{}
				case op == "PUT /cluster/namespaces/{namespace}":
					params = map[string]any{"namespace": "shop", "state": "deleted", "confirm": "shop"}
				case strings.HasPrefix(op, "POST "):
					params["node"] = "n9"
				}
				code := verdict(s.ask(r, op, params))
				if code != "forbidden" && code != "unauthenticated" && code != "guest_read_only" {
					t.Errorf("%s: %s: %q", r, op, code)
				}
			}
		}
	})
}
