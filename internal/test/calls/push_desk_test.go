package calls

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// A token of a provider that is not configured keeps a desk open only if a webhook gets it.
func TestTokenForAWebhookOpensTheDesk(t *testing.T) {
	for filter, want := range map[string]string{
		"events: [message.offline]":                     `"open":true`,
		"events: [message.offline], namespaces: [chat]": `"open":false`,
		"events: [user.online]":                         `"open":false`,
	} {
		t.Run(filter, func(t *testing.T) {
			t.Parallel()
			sim.Always(t, func(t *testing.T) {
				hook, _ := offlineHook(t)
				file := writePushFile(t, "support: [{namespace: shop}]\n"+strings.Replace(hook, "events: [message.offline]",
					filter, 1))
				n := testcluster.Start(t, testcluster.Options{File: file})
				admin, olga := chat.Login(t, n, "shop/admin"), chat.Login(t, n, "shop/olga")
				sim.Eventually(t, "the desk exists", func() bool {
					return chat.Request(t, n, admin, "GET /rooms/desk", "").Status == 200
				})
				chat.MustRequest(t, n, admin, "POST /rooms/desk/invite", `{"user":"olga"}`)
				chat.MustRequest(t, n, olga, "PUT /rooms/desk/state/duty", `{"data":{"olga":true}}`)
				chat.MustRequest(t, n, olga, "PUT /me/devices/phone/push", `{"provider":"huawei","token":"t"}`)
				sim.Sleep(t, time.Minute)
				if got := chat.MustRequest(t, n, "", "GET /support/shop", ""); !strings.Contains(got, want) {
					t.Errorf("%s, want %s", got, want)
				}
			})
		})
	}
}
