package mqtt

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestLogout checks that a logout ends the device's connection, its session and the tokens on every node, and that they
// stay ended after a restart. Tokens issued later and other devices are not affected.
func TestLogout(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		o, keys := withKeys(t, "auth.register=open", "rooms.auto_create=public")
		c := testcluster.StartCluster(t, 3, 0, o)
		one, two := c.Nodes[0], c.Nodes[1]
		chat.MustRequest(t, one, "", "POST /users", `{"user":"ann","password":"pw"}`)
		on := func(n *testcluster.Node, device string) (tok string) {
			var answer struct{ Token string }
			sim.Eventually(t, "the node knows the user", func() bool { return loginAs(t, n, "ann", "pw") != "" })
			if err := json.Unmarshal([]byte(chat.MustRequest(t, n, "", "POST /auth/login", `{"user":"ann","password":"pw","device":"`+device+`"}`)), &answer); err != nil {
				t.Fatal(err)
			}
			return answer.Token
		}
		ended := func(what, tok string, want bool) {
			t.Helper()
			for _, n := range c.Nodes {
				sim.Eventually(t, what, func() bool {
					return (chat.Request(t, n, tok, "GET /whoami", "").Status == http.StatusUnauthorized) == want
				})
				if r := chat.Request(t, n, tok, "GET /whoami", ""); want && !strings.Contains(r.Body, "logged out") {
					t.Errorf("%s: %v", what, r)
				}
			}
		}
		phone, web, plain := on(one, "phone"), on(two, "web"), on(one, "")
		for _, as := range mqtttest.Flavours {
			dial := func(n *testcluster.Node, device, password string) *mqtttest.Client {
				user := "-"
				if password == "pw" {
					user = "ann"
				}
				return mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: user, Password: password, ClientID: device, Keep: true})
			}
			phone = on(one, "phone")
			awaitApplied(t, c.Nodes[2], one)
			byToken, byPassword, other := dial(two, "phone", phone), dial(c.Nodes[2], "tablet", "pw"), dial(two, "web", web)
			chat.MustRequest(t, one, phone, "POST /auth/logout", "")
			if got := byToken.Ended(); got != chat.V5Reason(as, 0x87) {
				t.Errorf("%v: ended with %#x", as, got)
			}
			ended("the phone's token", phone, true)
			if s, err := one.Store().Session(chat.SessionID("ann", "phone")); s != nil || err != nil {
				t.Errorf("session %+v, %v", s, err)
			}
			chat.MustRequest(t, one, web, "POST /auth/logout", `{"device":"tablet"}`)
			if got := byPassword.Ended(); got != chat.V5Reason(as, 0x87) {
				t.Errorf("%v: ended with %#x", as, got)
			}
			byPassword = dial(one, "tablet", "pw") // the password stays valid
			other.Subscribe("chat/me/reply")
			if got := string(chat.Call(t, other, "logout", `{"device":"tablet"}`)); got != `{"user":"ann","device":"tablet"}` {
				t.Errorf("%v: logged out %s", as, got)
			}
			if got := byPassword.Ended(); got != chat.V5Reason(as, 0x87) {
				t.Errorf("%v: by rpc, ended with %#x", as, got)
			}
			if err := other.Ping(); err != nil {
				t.Errorf("another device: %v", err)
			}
			other.Disconnect()
		}
		ended("another device", web, false)
		chat.MustRequest(t, two, plain, "POST /auth/logout", "{}")
		ended("a token of no device", plain, true)
		ended("another device", web, false)
		live := mqtttest.Dial(t, c.Nodes[2].At(), mqtttest.Options{User: "ann", Password: "pw", ClientID: "live"})
		chat.MustRequest(t, one, web, "POST /auth/logout", `{"all":true}`)
		live.Ended()
		ended("everything", web, true)
		again := on(one, "")
		ended("a login after it", again, false)
		for _, n := range c.Nodes {
			n.Restart()
		}
		c.Meet()
		for what, tok := range map[string]string{"phone": phone, "web": web, "no device": plain} {
			ended(what+" after a restart", tok, true)
		}
		ended("a login after it, after a restart", again, false)
		chat.MustRequest(t, one, keys["users"], "POST /auth/logout", `{"user":"ann","all":true}`)
		ended("by a service", again, true)
		if r := chat.Request(t, one, keys["users"], "POST /auth/logout", `{}`); r.Status < 400 {
			t.Error(r)
		}
		// A disabled user is disconnected, and may connect again once enabled.
		last := on(one, "")
		chat.MustRequest(t, one, keys["users"], "PATCH /users/ann", `{"disabled":true}`)
		sim.Eventually(t, "the disabled user is out", func() bool { return chat.Request(t, two, last, "GET /whoami", "").Status == 401 })
		if loginAs(t, one, "ann", "pw") != "" {
			t.Error("a disabled user logs in")
		}
		chat.MustRequest(t, one, keys["users"], "PATCH /users/ann", `{"disabled":false}`)
		on(one, "")
	})
}
