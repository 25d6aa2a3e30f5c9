package logins

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestWebhooksAreTheAdmins checks that only admins of the default namespace manage webhooks, because webhooks get
// events of every namespace.
func TestWebhooksAreTheAdmins(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := newStage(t)
		for i, r := range cast {
			c := s.dial(r, mqtttest.Flavours[i%len(mqtttest.Flavours)])
			c.Subscribe(r.namespace() + "/me/reply")
			for op := range elsewhere {
				var code string
				params := map[string]any{}
				if strings.Contains(op, ".") || strings.Contains(op, "{name}") {
					params["name"] = "none"
				}
				switch {
				case strings.Contains(op, " /webhooks"):
					code = verdict(s.ask(r, op, params))
				case strings.HasPrefix(op, "webhooks"):
					code = rpcCode(t, c, r, op, params)
				default:
					continue
				}
				want := "forbidden"
				if r == admin {
					want = "not_found"
					if len(params) == 0 {
						want = ""
					}
				}
				if code != want && (r == admin || code != "guest_read_only" && code != "unauthenticated") {
					t.Errorf("%s: %s: %q, want %q", r, op, code, want)
				}
			}
		}
	})
}
