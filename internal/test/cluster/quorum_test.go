package cluster

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestCallsWithoutAQuorum checks that calls without a quorum are refused with no_quorum, by HTTP and by rpc, once the
// time of an election has passed. A refused call is never in the log. With a quorum, calls work again.
func TestCallsWithoutAQuorum(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		n := c.Nodes[0]
		owner := chat.OpenRoom(t, c.Nodes, "r")
		bearer := chat.Login(t, n, "owner")
		for _, o := range c.Nodes[1:] {
			o.Stop()
		}
		refused := 0
		sim.Eventually(t, "calls are refused", func() bool {
			got := chat.Request(t, n, bearer, "GET /rooms/r/messages?consistency=strong", "")
			return got.Status == 503
		})
		sim.Eventually(t, "writes are refused", func() bool {
			r := chat.TryCall(t, owner, "mod.pin", `{"room":"r","seq":1}`)
			if !r.OK && r.Error.Code == "no_quorum" {
				refused++
			}
			return refused > 0
		})
		for line, body := range map[string]string{
			"POST /rooms/r/messages": `{"data":{"text":"never"}}`, "POST /rooms/r/freeze": `{}`, "PATCH /rooms/r": `{"name":"never"}`,
		} {
			if got := chat.Request(t, n, bearer, line, body); got.Status != 503 || !strings.Contains(got.Body, `"no_quorum"`) {
				t.Errorf("%s: %d %s", line, got.Status, got.Body)
			}
		}
		for _, o := range c.Nodes[1:] {
			o.Restart()
		}
		sim.Eventually(t, "calls go on", func() bool {
			return chat.Request(t, n, bearer, "POST /rooms/r/messages", `{"data":{"text":"after"}}`).Status == 201
		})
		if got := chat.Request(t, n, bearer, "GET /rooms/r/messages", ""); strings.Contains(got.Body, "never") {
			t.Errorf("a refused call is in the log: %s", got.Body)
		}
		if got := chat.Request(t, n, bearer, "GET /rooms/r", ""); strings.Contains(got.Body, "never") || strings.Contains(got.Body, `"frozen":true`) {
			t.Errorf("a refused call is in the log: %s", got.Body)
		}
	})
}
