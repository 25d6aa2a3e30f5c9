package mqtt

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// TestRenewal checks that a device gets new tokens on every node with the renewal secret of its login, without the
// password and without the old token, until a logout or a new password.
func TestRenewal(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		o, _ := withKeys(t, "auth.register=open", "auth.login_ttl=45s")
		c := testcluster.StartCluster(t, 3, 0, o)
		one := c.Nodes[0]
		chat.MustRequest(t, one, "", "POST /users", `{"user":"ann","password":"pw"}`)
		type login struct {
			Token, Renewal   string
			RenewalExpiresAt int64 `json:"renewal_expires_at"`
		}
		on := func(n *testcluster.Node, device string) (l login) {
			sim.Eventually(t, "the node knows the user", func() bool { return loginAs(t, n, "ann", "pw") != "" })
			if err := json.Unmarshal([]byte(chat.MustRequest(t, n, "", "POST /auth/login", fmt.Sprintf(`{"user":"ann","password":"pw","device":%q}`, device))), &l); err != nil || l.Renewal == "" || l.RenewalExpiresAt == 0 {
				t.Fatalf("%+v, %v", l, err)
			}
			return l
		}
		renew := func(n *testcluster.Node, l login) (next login, r chat.Reply) {
			r = chat.Request(t, n, "", "POST /auth/renew", fmt.Sprintf(`{"renewal":%q}`, l.Renewal))
			_ = json.Unmarshal([]byte(r.Body), &next) // a refusal has no token
			return next, r
		}
		refused := func(what string, n *testcluster.Node, l login) {
			t.Helper()
			if _, r := renew(n, l); r.Status != http.StatusUnauthorized || !strings.Contains(r.Body, "log in with the password") {
				t.Errorf("%s: %v", what, r)
			}
		}
		phone, web := on(one, "phone"), on(one, "web")
		for _, n := range append(c.Nodes, one) {
			next, r := renew(n, phone)
			if r.Status != http.StatusOK || next.Token == phone.Token || next.Renewal != phone.Renewal || next.RenewalExpiresAt < phone.RenewalExpiresAt {
				t.Fatalf("%v", r)
			}
			if who := chat.MustRequest(t, n, next.Token, "GET /whoami", ""); !strings.Contains(who, `"user":"ann"`) {
				t.Error(who)
			}
			for _, as := range mqtttest.Flavours {
				client := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "-", Password: next.Token, ClientID: "phone"})
				client.Subscribe("chat/me/reply")
				again, _ := renew(n, phone)
				chat.Call(t, client, "auth.renew", fmt.Sprintf(`{"token":%q}`, again.Token))
				client.Disconnect()
			}
		}
		if r := chat.Request(t, one, phone.Renewal, "GET /whoami", ""); r.Status != http.StatusUnauthorized || !strings.Contains(r.Body, "POST /auth/renew") {
			t.Errorf("the secret in place of a token: %v", r)
		}
		sim.Eventually(t, "the phone is listed as disconnected, with its renewal", func() bool {
			devices := chat.MustRequest(t, one, web.Token, "GET /me/devices", "")
			return strings.Contains(devices, `"device":"phone","connected":false,"stored":false,"renewal_expires_at":`)
		})
		chat.MustRequest(t, one, phone.Token, "POST /auth/logout", "")
		for _, n := range c.Nodes {
			refused("after a logout of the phone", n, phone)
		}
		next, r := renew(c.Nodes[2], web)
		if r.Status != http.StatusOK {
			t.Errorf("another device: %v", r)
		}
		for _, n := range c.Nodes {
			n.Restart()
		}
		c.Meet()
		one = c.Nodes[0]
		refused("after a restart", one, phone)
		if _, r := renew(one, web); r.Status != http.StatusOK {
			t.Errorf("another device after a restart: %v", r)
		}
		phone = on(one, "phone")
		chat.MustRequest(t, one, next.Token, "PATCH /users/ann", `{"old_password":"pw","password":"new"}`)
		refused("after a new password", one, phone)
		if _, r := renew(one, web); r.Status != http.StatusOK {
			t.Errorf("the device that has set the password: %v", r)
		}
	})
}

// Once a device uses the new token secret, the retired one can neither renew its login nor end it.
func TestRetiredSecretLosesTheDevice(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		secretIn := func(body string) string {
			var answer struct{ Renewal string }
			if err := json.Unmarshal([]byte(body), &answer); err != nil {
				t.Fatal(err)
			}
			return fmt.Sprintf(`{"renewal":%q,"rotate":true}`, answer.Renewal)
		}
		rotate := func(secret string) string { return secretIn(chat.MustRequest(t, n, "", "POST /auth/renew", secret)) }
		leaked := secretIn(chat.MustRequest(t, n, "", "POST /auth/login", `{"user":"ann","password":"pw","device":"phone"}`))
		admin := chat.Login(t, n, "admin")
		chat.MustRequest(t, n, admin, "POST /cluster/tokens/rotate", "")
		chat.MustRequest(t, n, admin, "POST /cluster/tokens/retire", "")
		sim.Eventually(t, "the end of the admin's token", func() bool { return chat.Request(t, n, admin, "GET /whoami", "").Status != http.StatusOK })
		current := rotate(rotate(leaked))
		if r := chat.Request(t, n, "", "POST /auth/renew", leaked); r.Status != http.StatusUnauthorized {
			t.Errorf("the leaked secret: %v", r)
		}
		rotate(current)
	})
}

// A thief has a backup with the token secret, and an outdated renewal secret. The device has not renewed since.
func TestRetiredSecretForgesNoRenewalSecret(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		post := func(route, body string) string {
			var answer struct{ Renewal string }
			chat.Post(t, n, route, "", body, &answer)
			return answer.Renewal
		}
		rotation := func(secret string) string { return fmt.Sprintf(`{"renewal":%q,"rotate":true}`, secret) }
		outdated := post("/auth/login", `{"user":"ann","password":"pw","device":"phone"}`)
		previous := post("/auth/renew", rotation(outdated))
		newest := post("/auth/renew", rotation(previous))
		if again := post("/auth/renew", rotation(previous)); again != newest {
			t.Errorf("a second tab gets %s, and the first %s", again, newest)
		}

		leaked, _ := n.Store().Secret(storage.FirstSecretName)
		forge := func(generation int, without string) string {
			claims := jwt.MapClaims{}
			token, _, _ := jwt.NewParser(jwt.WithJSONNumber()).ParseUnverified(outdated, claims)
			claims["gen"] = generation
			delete(claims, without)
			signed, _ := token.SignedString(auth.DeriveKey(leaked, "madang broker tokens 2 chat"))
			return signed
		}
		if forge(1, "") != outdated {
			t.Fatal("the test cannot sign like the node")
		}
		admin := chat.Login(t, n, "admin")
		chat.MustRequest(t, n, admin, "POST /cluster/tokens/rotate", "")
		chat.MustRequest(t, n, admin, "POST /cluster/tokens/retire", "")
		sim.Eventually(t, "the end of the admin's token", func() bool {
			return chat.Request(t, n, admin, "GET /whoami", "").Status != http.StatusOK
		})
		for i, forged := range []string{forge(2, ""), forge(3, ""), forge(3, "prf")} {
			if r := chat.Request(t, n, "", "POST /auth/renew", rotation(forged)); r.Status != http.StatusUnauthorized {
				t.Errorf("forgery %d: %v", i, r)
			}
		}
		post("/auth/renew", rotation(previous))
		post("/auth/renew", rotation(post("/auth/renew", rotation(newest))))
	})
}
