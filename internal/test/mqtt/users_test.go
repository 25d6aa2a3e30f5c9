package mqtt

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// loginAs logs in over HTTP. It returns "" when the login is refused.
func loginAs(t testing.TB, n *testcluster.Node, user, password string) string {
	t.Helper()
	var answer struct{ Token string }
	r := chat.Request(t, n, "", "POST /auth/login", fmt.Sprintf(`{"user":%q,"password":%q}`, user, password))
	if r.Status == http.StatusOK {
		if err := json.Unmarshal([]byte(r.Body), &answer); err != nil {
			t.Fatal(err)
		}
	}
	return answer.Token
}

// TestRegisteredUsersLogInEverywhere registers a user on one node and logs in on the others, by every transport and
// over HTTP. A wrong password and an unknown user must get the same answer.
func TestRegisteredUsersLogInEverywhere(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		o, _ := withKeys(t, "auth.register=open", "rooms.auto_create=public", "auth.back_off=false")
		c := testcluster.StartCluster(t, 3, 0, o)
		got := chat.MustRequest(t, c.Nodes[0], "", "POST /users", `{"user":"ann","password":"correct horse","name":"Ann 안","attributes":{"avatar":"a.png"}}`)
		if !strings.HasPrefix(got, `{"user":"ann","name":"Ann 안","attributes":{"avatar":"a.png"},"password":true,"created_at":`) || strings.Contains(got, "correct") {
			t.Error(got)
		}
		for i, n := range c.Nodes {
			var tok string
			sim.Eventually(t, "the node knows the user", func() bool { tok = loginAs(t, n, "ann", "correct horse"); return tok != "" })
			if got := chat.MustRequest(t, n, tok, "GET /whoami", ""); !strings.Contains(got, `"user":"ann","namespace":"chat","name":"Ann 안"`) {
				t.Error(got)
			}
			for _, as := range mqtttest.Flavours {
				for _, o := range []mqtttest.Options{
					{Flavour: as, User: "ann", Password: "correct horse", ClientID: "d"}, {Flavour: as, User: "-", Password: tok, ClientID: "d"},
				} {
					mqtttest.Dial(t, n.At(), o).Disconnect()
				}
				var why []string
				for _, o := range []mqtttest.Options{
					{Flavour: as, User: "ann", Password: "wrong horse", ClientID: "d"}, {Flavour: as, User: "nobody", Password: "correct horse", ClientID: "d"},
				} {
					_, err := mqtttest.TryDial(t, n.At(), o)
					if err == nil {
						t.Fatalf("node %d, %v: %s comes in", i, as, o.User)
					}
					why = append(why, err.Error())
				}
				if why[0] != why[1] {
					t.Errorf("a wrong password says %q, an unknown user %q", why[0], why[1])
				}
			}
			wrong := chat.Request(t, n, "", "POST /auth/login", `{"user":"ann","password":"wrong horse"}`)
			unknown := chat.Request(t, n, "", "POST /auth/login", `{"user":"nobody","password":"wrong horse"}`)
			if wrong != unknown || wrong.Status != http.StatusUnauthorized {
				t.Errorf("%v, and %v", wrong, unknown)
			}
		}
	})
}

// TestWhoRegisters checks each value of auth.register, over HTTP and by rpc.
func TestWhoRegisters(t *testing.T) {
	t.Parallel()
	for policy, may := range map[string]struct{ open, token bool }{
		"open": {true, true}, "token": {false, true}, "closed": {false, false},
	} {
		sim.Run(t, policy, func(t *testing.T) {
			o, keys := withKeys(t, "auth.register="+policy, "auth.guest=read", "auth.admins=boss")
			n := testcluster.Start(t, o)
			issue := func(body string) string {
				var answer struct{ Token string }
				if err := json.Unmarshal([]byte(chat.MustRequest(t, n, keys["users"], "POST /auth/register_token", body)), &answer); err != nil {
					t.Fatal(err)
				}
				return answer.Token
			}
			anybody, zoe := issue(`{}`), issue(`{"user":"zoe","ttl":60}`)
			guest := chat.Caller(t, n, mqtttest.Flavour{Version: mqtttest.V5}, "")
			for i, tc := range []struct {
				user, token string
				ok          bool
			}{
				{"open%d", "", may.open},
				{"tok%d", anybody, may.token},
				{"zoe", zoe, may.token},
				{"zoe", zoe, false},        // taken
				{"other%d", zoe, false},    // not for that name
				{"forged%d", "x.y", false}, // not a valid token
				{"boss", anybody, false},   // an admin by configuration
				{"a~b", anybody, false},
				{"guest~1", anybody, false},
				{"-", anybody, false},
				{"ns/x", anybody, false},
				{"", anybody, false},
			} {
				if tc.token == "x.y" && policy == "closed" {
					continue
				}
				for _, way := range []string{"http", "rpc"} {
					user := strings.ReplaceAll(tc.user, "%d", fmt.Sprint(i)+way)
					params := fmt.Sprintf(`{"user":%q,"password":"pw","token":%q}`, user, tc.token)
					ok := false
					if way == "http" {
						r := chat.Request(t, n, "", "POST /users", params)
						if ok = r.Status == http.StatusCreated; strings.Contains(r.Body, `"pw"`) {
							t.Error(r)
						}
					} else {
						ok = chat.TryCall(t, guest, "user.register", params).OK
					}
					if want := tc.ok && !(way == "rpc" && user == "zoe"); ok != want {
						t.Errorf("%s with %q by %s: %v", user, tc.token, way, ok)
					}
				}
			}
			if r := chat.Request(t, n, anybody, "GET /whoami", ""); r.Status != http.StatusUnauthorized {
				t.Errorf("a token for registering logs in: %v", r)
			}
			if r := chat.Request(t, n, keys["users"], "POST /users", `{"user":"boss","password":"pw"}`); r.Status != http.StatusForbidden {
				t.Errorf("a key with the scope users makes an admin: %v", r)
			}
			if got := chat.MustRequest(t, n, keys["users"], "POST /users", `{"user":"vip","password":"pw","attributes":{"level":9,"vip":true}}`); !strings.Contains(got, `"attributes":{"level":9,"vip":true}`) {
				t.Error(got)
			}
		})
	}
}

// TestLevelAtRunTime lets a service change a user's level. The user's next message must have the new level without a
// reconnect, on any node, by MQTT, by HTTP and as a will.
func TestLevelAtRunTime(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		o, keys := withKeys(t, "auth.register=open", "rooms.auto_create=public")
		c := testcluster.StartCluster(t, 3, 0, o)
		chat.MustRequest(t, c.Nodes[0], "", "POST /users", `{"user":"ann","password":"pw","name":"Ann"}`)
		chat.MustRequest(t, c.Nodes[0], "", "POST /users", `{"user":"eve","password":"pw"}`)
		chat.MustRequest(t, c.Nodes[2], keys["all"], "POST /rooms", `{"room":"r","kind":"public"}`)
		reader := mqtttest.Dial(t, c.Nodes[2].At(), mqtttest.Options{User: "-", Password: keys["all"], ClientID: "reader"})
		reader.Subscribe(chat.MsgFilter("r"))
		var writers []*mqtttest.Client
		for i, n := range c.Nodes {
			sim.Eventually(t, "the node knows the user", func() bool { return loginAs(t, n, "ann", "pw") != "" })
			writers = append(writers, mqtttest.Dial(t, n.At(), mqtttest.Options{
				Flavour: mqtttest.Flavours[i%len(mqtttest.Flavours)], User: "ann", Password: "pw", ClientID: fmt.Sprint(i),
			}))
		}
		tok := loginAs(t, c.Nodes[1], "ann", "pw")
		next := func() string { return string(reader.Next().Payload) }
		for level := range 3 {
			for i, n := range c.Nodes {
				value := 10*level + i
				chat.MustRequest(t, n, keys["users"], "PATCH /users/ann", fmt.Sprintf(`{"attributes":{"level":%d},"name":"Ann %d"}`, value, value))
				want := fmt.Sprintf(`"from":{"user":"ann","name":"Ann %d",`, value)
				levelled := fmt.Sprintf(`"level":%d,`, value)
				for _, w := range writers {
					w.Say("r", "hi")
					if got := next(); !strings.Contains(got, want) || !strings.Contains(got, levelled) {
						t.Fatalf("after level %d: %s", value, got)
					}
				}
				chat.MustRequest(t, c.Nodes[(i+1)%3], tok, "POST /rooms/r/messages", `{"data":{"text":"by http"}}`)
				if got := next(); !strings.Contains(got, want) || !strings.Contains(got, fmt.Sprintf(`"level":%d}`, value)) {
					t.Fatalf("by HTTP after level %d: %s", value, got)
				}
			}
		}
		for _, n := range c.Nodes { // the presence of the user has it too
			sim.Eventually(t, "the presence has the level", func() bool {
				return strings.Contains(chat.MustRequest(t, n, tok, "GET /users/ann/presence", ""), `"status":"online","devices":3,`) &&
					strings.Contains(chat.MustRequest(t, n, tok, "GET /users/ann/presence", ""), `"level":22`)
			})
		}
		self := mqtttest.Dial(t, c.Nodes[0].At(), mqtttest.Options{User: "ann", Password: "pw", ClientID: "self"})
		self.Subscribe("chat/users/ann/presence")
		until := func(devices, level int) {
			t.Helper()
			for p := ""; !strings.Contains(p, fmt.Sprintf(`"devices":%d,`, devices)) || !strings.Contains(p, fmt.Sprintf(`"level":%d}`, level)); {
				p = string(self.Next().Payload)
			}
		}
		until(4, 22)
		chat.MustRequest(t, c.Nodes[1], keys["users"], "PATCH /users/ann", `{"attributes":{"level":23}}`)
		chat.MustRequest(t, c.Nodes[0], tok, "GET /users/ann?consistency=strong", "") // the node of writers[0] has the level now
		writers[0].Disconnect()
		until(3, 23)
		self.Disconnect()
		will := mqtttest.Message(chat.SendTopic("r"), "gone", 1)
		dying := mqtttest.Dial(t, c.Nodes[0].At(), mqtttest.Options{User: "ann", Password: "pw", ClientID: "dying", Keep: true, Will: &will})
		chat.MustRequest(t, c.Nodes[1], keys["users"], "PATCH /users/ann", `{"attributes":{"level":77}}`)
		dying.Cut()
		if got := next(); !strings.Contains(got, `"level":77,"device":"dying"`) {
			t.Errorf("will: %s", got)
		}
		// Users may change their own texts, but not their level. Other users see only what is public.
		for params, want := range map[string]int{
			`{"attributes":{"level":99}}`: 403, `{"attributes":{"vip":true}}`: 403, `{"disabled":true}`: 403, `{"password":"new"}`: 403,
			`{"password":"new","old_password":"wrong"}`: 403, `{}`: 400, `{"name":"a\nb"}`: 400, `{"attributes":{"bio":"hi"}}`: 200,
			`{"name":"Ann"}`: 200, `{"attributes":{"bio":{"a":[[[[[[[[[1]]]]]]]]]}}}`: 400,
		} {
			if r := chat.Request(t, c.Nodes[1], tok, "PATCH /users/ann", params); r.Status != want {
				t.Errorf("%s: %v", params, r)
			}
		}
		chat.MustRequest(t, c.Nodes[0], keys["users"], "PATCH /users/ann", `{"attributes":{"score":1}}`)
		eve := loginAs(t, c.Nodes[0], "eve", "pw")
		if got := chat.MustRequest(t, c.Nodes[0], eve, "GET /users/ann?consistency=strong", ""); got != `{"user":"ann","name":"Ann","attributes":{"bio":"hi","level":77}}` {
			t.Errorf("others see %s", got)
		}
		if got := chat.MustRequest(t, c.Nodes[0], eve, "GET /users?q=AN&consistency=strong", ""); got != `{"users":[{"user":"ann","name":"Ann","attributes":{"bio":"hi","level":77}}],"more":false}` {
			t.Errorf("found: %s", got)
		}
		if r := chat.Request(t, c.Nodes[0], eve, "PATCH /users/ann", `{"name":"x"}`); r.Status != 403 {
			t.Error(r)
		}
		if got := chat.MustRequest(t, c.Nodes[0], tok, "GET /users/ann", ""); !strings.Contains(got, `"score":1`) || !strings.Contains(got, `"password":true`) {
			t.Errorf("one sees of oneself %s", got)
		}
		chat.MustRequest(t, c.Nodes[1], tok, "PATCH /users/ann", `{"password":"new","old_password":"pw"}`)
		if loginAs(t, c.Nodes[1], "ann", "pw") != "" || loginAs(t, c.Nodes[1], "ann", "new") == "" {
			t.Error("the password is the old one")
		}
	})
}

// TestProfilesOfTrustedUsers checks that users without a password, whom the configuration trusts, can have a profile
// too.
func TestProfilesOfTrustedUsers(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		admin := chat.Login(t, n, "admin")
		chat.MustRequest(t, n, admin, "PATCH /users/ann", `{"name":"Ann","attributes":{"level":3}}`)
		for _, as := range mqtttest.Flavours {
			reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: "r"})
			reader.Subscribe(chat.MsgFilter("lobby"))
			ann := chat.Caller(t, n, as, "ann")
			ann.Say("lobby", "hi")
			if got := string(reader.Next().Payload); !strings.Contains(got, `"from":{"user":"ann","name":"Ann","level":3,`) {
				t.Error(got)
			}
			if got := string(chat.Call(t, ann, "whoami", `{}`)); !strings.Contains(got, `"name":"Ann","level":3`) {
				t.Error(got)
			}
			if got := string(chat.Call(t, ann, "user.set", `{"user":"ann","attributes":{"bio":"hi"}}`)); !strings.Contains(got, `"bio":"hi","level":3`) {
				t.Error(got)
			}
			if got := string(chat.Call(t, ann, "user.search", `{"q":"an"}`)); !strings.Contains(got, `"user":"ann"`) {
				t.Error(got)
			}
			if r := chat.TryCall(t, ann, "user.delete", `{"user":"reader"}`); r.OK || r.Error.Code != "forbidden" {
				t.Errorf("%+v", r)
			}
			reader.Disconnect()
			ann.Disconnect()
		}
		if r := chat.Request(t, n, chat.Login(t, n, "bob"), "POST /users", `{"user":"kim","password":"x"}`); r.Status != http.StatusCreated {
			t.Errorf("with --dev anybody registers: %v", r)
		}
		bob := chat.Caller(t, n, mqtttest.Flavour{Version: mqtttest.V5}, "bob")
		if _, err := bob.Send(mqtttest.Message("chat/me/rpc/user.delete", `{"params":{"user":"bob","mode":"erase"}}`, 1)); err != nil {
			t.Fatal(err)
		}
		bob.Ended() // the connection may end before the answer arrives
		if _, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{User: "bob", ClientID: "b"}); err == nil {
			t.Errorf("a deleted user is trusted: %v", err)
		}
	})
}
