package mqtt

import (
	"net/http"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// claiming returns a token of another issuer with a name and a picture.
func claiming(t *testing.T, user, name, picture string) string {
	t.Helper()
	now := time.Now()
	return issued(t, jwt.MapClaims{"sub": user, "name": name, "picture": picture, "iat": now.Unix(), "exp": now.Add(time.Hour).Unix()})
}

// expectShown checks that the answer to a request without a body has a pattern of shows.
func expectShown(t *testing.T, n *testcluster.Node, token, line, want string) {
	t.Helper()
	if got := chat.Request(t, n, token, line, "").Body; !shows(got, want) {
		t.Errorf("%s: %s\nwant %s", line, got, want)
	}
}

func TestClaimsNameTheUserEverywhere(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{issuerKey(t)}})
		bob, admin, old := chat.Login(t, n, "bob"), chat.Login(t, n, "admin"), claiming(t, "ann", "Ann Lee", "/a.png")
		chat.MustRequest(t, n, bob, "POST /rooms/dm~ann~bob/messages", `{"data":{"text":"hi"}}`)
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: old, ClientID: "phone"})
		expectShown(t, n, bob, "GET /rooms/dm~ann~bob", `"peer":{"user":"ann","name":"Ann Lee","avatar":"/a.png"}`)
		expectShown(t, n, bob, "GET /users/ann", `{"user":"ann","name":"Ann Lee","attributes":{"avatar":"/a.png"}}`)
		expectShown(t, n, bob, "GET /users?q=lee", `"users":[{"user":"ann"`)
		expectShown(t, n, old, "GET /users?q=bo", `"users":[{"user":"bob"`)

		chat.MustRequest(t, n, old, "PATCH /users/ann", `{"name":"Annie"}`)
		expectShown(t, n, old, "GET /whoami", `"name":"Annie"`)
		expectShown(t, n, old, "GET /users/ann/export", `{"claims":{"name":"Ann Lee","picture":"/a.png"}}`)
		sim.Sleep(t, time.Second)
		renamed := claiming(t, "ann", "Ann Kim", "/a.png")
		expectShown(t, n, renamed, "GET /me/home", `"user":{"user":"ann","name":"Ann Kim"`)
		expectShown(t, n, old, "GET /whoami", `"name":"Ann Kim"`)

		chat.MustRequest(t, n, admin, "PATCH /namespace", `{"find_users":"registered"}`)
		expectShown(t, n, old, "GET /users?q=bo", `"users":[]`)
		chat.MustRequest(t, n, admin, "PATCH /namespace", `{"find_users":"none"}`)
		expectShown(t, n, bob, "GET /users?q=ann", `"code":"forbidden"`)
		expectShown(t, n, admin, "GET /users?q=bo", `"users":[{"user":"bob"`)

		chat.MustRequest(t, n, "", "POST /users", `{"user":"bob","password":"x"}`)
		chat.Login(t, n, "Bob")
		if r := chat.Request(t, n, "", "POST /users", `{"user":"Bob","password":"x"}`); r.Status != http.StatusConflict {
			t.Errorf("a look-alike of a registered user: %v", r)
		}

		chat.MustRequest(t, n, admin, "DELETE /users/ann?mode=anonymise", "")
		sim.Sleep(t, time.Second)
		expectShown(t, n, claiming(t, "ann", "Ann Again", ""), "GET /whoami", `"code":"unauthenticated"`)
		expectShown(t, n, admin, "GET /users?q=ann", `"users":[]`)
	})
}
