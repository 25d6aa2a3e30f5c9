package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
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

// keyFile writes a file with service keys, by name and scope, and returns its path and the keys.
func keyFile(t testing.TB, scopes map[string]auth.Scope) (path string, keys map[string]string) {
	t.Helper()
	keys = map[string]string{}
	text := "# services\n"
	for name, s := range scopes {
		key, line, err := auth.NewServiceKey(name, "chat", s)
		if err != nil {
			t.Fatal(err)
		}
		keys[name], text = key, text+line+"\n"
	}
	path = filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path, keys
}

// withKeys returns the options of a node with a service key for each scope, and the keys by name. The key "all" has the
// scope admin.
func withKeys(t testing.TB, set ...string) (testcluster.Options, map[string]string) {
	t.Helper()
	path, keys := keyFile(t, map[string]auth.Scope{
		"all": auth.ScopeAdmin, "users": auth.ScopeUsers, "send_as": auth.ScopeSendAs, "rooms": auth.ScopeRooms,
		"moderate": auth.ScopeModerate, "read": auth.ScopeRead, "broadcast": auth.ScopeBroadcast,
	})
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("a secret of the cluster in a test"), 0o600); err != nil {
		t.Fatal(err)
	}
	return testcluster.Options{Prod: true, Set: append([]string{"auth.service_keys_file=" + path, "cluster.secret_file=" + secret, "limits.register_rate=0"}, set...)}, keys
}

// TestRegisteredUsersLogInEverywhere registers a user on one node and logs in on the others, by every transport and
// over HTTP. A wrong password and an unknown user must get the same answer.
func TestRegisteredUsersLogInEverywhere(t *testing.T) {
	t.Parallel()
	o, _ := withKeys(t, "auth.register=open", "rooms.auto_create=public", "auth.back_off=false")
	c := testcluster.StartCluster(t, 3, 0, o)
	got := chat.MustRequest(t, c.Nodes[0], "", "POST /users", `{"user":"ann","password":"correct horse","name":"Ann 안","attributes":{"avatar":"a.png"}}`)
	if !strings.HasPrefix(got, `{"user":"ann","name":"Ann 안","attributes":{"avatar":"a.png"},"password":true,"created_at":`) || strings.Contains(got, "correct") {
		t.Error(got)
	}
	for i, n := range c.Nodes {
		var tok string
		mqtttest.Eventually(t, "the node knows the user", func() bool { tok = loginAs(t, n, "ann", "correct horse"); return tok != "" })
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
}

// TestWhoRegisters checks each value of auth.register, over HTTP and by rpc.
func TestWhoRegisters(t *testing.T) {
	t.Parallel()
	for policy, may := range map[string]struct{ open, token bool }{
		"open": {true, true}, "token": {false, true}, "closed": {false, false},
	} {
		t.Run(policy, func(t *testing.T) {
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
	o, keys := withKeys(t, "auth.register=open", "rooms.auto_create=public")
	c := testcluster.StartCluster(t, 3, 0, o)
	chat.MustRequest(t, c.Nodes[0], "", "POST /users", `{"user":"ann","password":"pw","name":"Ann"}`)
	chat.MustRequest(t, c.Nodes[0], "", "POST /users", `{"user":"eve","password":"pw"}`)
	chat.MustRequest(t, c.Nodes[2], keys["all"], "POST /rooms", `{"room":"r","kind":"public"}`)
	reader := mqtttest.Dial(t, c.Nodes[2].At(), mqtttest.Options{User: "-", Password: keys["all"], ClientID: "reader"})
	reader.Subscribe(chat.MsgFilter("r"))
	var writers []*mqtttest.Client
	for i, n := range c.Nodes {
		mqtttest.Eventually(t, "the node knows the user", func() bool { return loginAs(t, n, "ann", "pw") != "" })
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
		mqtttest.Eventually(t, "the presence has the level", func() bool {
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
}

// TestScopes checks that a service key can do what its scopes allow, and that a refusal names the missing scope. With
// Madang-As a key acts as that user.
func TestScopes(t *testing.T) {
	t.Parallel()
	o, keys := withKeys(t, "auth.register=open", "rooms.auto_create=public")
	n := testcluster.Start(t, o)
	chat.MustRequest(t, n, "", "POST /users", `{"user":"ann","password":"pw"}`)
	chat.MustRequest(t, n, keys["all"], "POST /rooms", `{"room":"pub","kind":"public"}`)
	chat.MustRequest(t, n, keys["all"], "POST /rooms", `{"room":"priv"}`)
	for _, tc := range []struct{ line, body, scope string }{
		{"POST /rooms/pub/messages", `{"data":{"text":"x"}}`, "send_as"},
		{"POST /publish", `{"topic":"chat/rooms/pub/send","payload":"x"}`, "send_as"},
		{"GET /rooms/priv/messages", "", "read"},
		{"GET /rooms/priv", "", "read"},
		{"POST /rooms/priv/freeze", "{}", "moderate"},
		{"PATCH /rooms/priv", `{"name":"x"}`, "rooms"},
		{"POST /rooms/priv/invite", `{"user":"ann"}`, "rooms"},
		{"GET /users/ann", "", "users"},
		{"PATCH /users/ann", `{"attributes":{"vip":1}}`, "users"},
		{"GET /users", "", "users"},
		{"GET /cluster", "", "admin"},
	} {
		for name, key := range keys {
			r := chat.Request(t, n, key, tc.line, tc.body)
			code, detail := r.Code()
			if name == tc.scope || name == "all" {
				if r.Status >= 300 {
					t.Errorf("%s with scope %s: %v", tc.line, name, r)
				}
			} else if code != "forbidden" || !strings.Contains(detail, "scope "+tc.scope+";") {
				t.Errorf("%s with scope %s: %v", tc.line, name, r)
			}
		}
	}
	// As a user.
	chat.MustRequest(t, n, keys["send_as"], "POST /rooms/pub/messages", `{"data":{"text":"as ann"}}`, "Madang-As: ann")
	if got := chat.MustRequest(t, n, keys["read"], "GET /rooms/pub/messages?limit=1", ""); !strings.Contains(got, `"from":{"user":"ann"`) {
		t.Error(got)
	}
	for _, tc := range []struct{ key, line, as, want string }{
		{"read", "POST /rooms/pub/messages", "ann", "send_as"},
		{"send_as", "GET /rooms/pub/messages", "ann", "read"},
		{"send_as", "GET /users/ann", "ann", "users"},
		{"send_as", "POST /rooms/pub/messages", "other/ann", "namespace"},
		{"send_as", "POST /rooms/pub/messages", "svc~all", "~"},
		{"all", "PATCH /users/ann", "ann", "may change other users"},
	} {
		body := `{"data":{"text":"x"}}`
		if strings.HasPrefix(tc.line, "PATCH") {
			body = `{"name":"x"}`
		}
		if strings.HasPrefix(tc.line, "GET") {
			body = ""
		}
		r := chat.Request(t, n, keys[tc.key], tc.line, body, "Madang-As: "+tc.as)
		if _, detail := r.Code(); r.Status < 400 || !strings.Contains(detail, tc.want) {
			t.Errorf("%s as %s with %s: %v", tc.line, tc.as, tc.key, r)
		}
	}
	if r := chat.Request(t, n, loginAs(t, n, "ann", "pw"), "GET /whoami", "", "Madang-As: bob"); r.Status != 403 {
		t.Errorf("a user acts as another: %v", r)
	}
	// Over MQTT.
	for _, as := range mqtttest.Flavours {
		w := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "-", Password: keys["send_as"], ClientID: "w"})
		w.Say("pub", "by mqtt")
		r := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "-", Password: keys["read"], ClientID: "r"})
		r.Subscribe(chat.MsgFilter("pub"))
		w.Say("pub", "heard")
		if e := chat.Parse(t, r.Next()); e.Text() != "heard" || e.From.User != "svc~send_as" {
			t.Errorf("%+v", e)
		}
		w.Disconnect()
		r.Disconnect()
	}
	if _, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{User: "-", Password: keys["read"] + "x", ClientID: "w"}); err == nil {
		t.Error("a key that is none comes in")
	}
	// A key that is removed from the file ends with the reload.
	reader := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: keys["read"], ClientID: "r"})
	path := strings.TrimPrefix(o.Set[0], "auth.service_keys_file=")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := n.Reload(); err != nil {
		t.Fatal(err)
	}
	reader.Ended()
	if r := chat.Request(t, n, keys["all"], "GET /whoami", ""); r.Status != 401 {
		t.Error(r)
	}
}

// TestLogout checks that a logout ends the device's connection, its session and the tokens on every node, and that they
// stay ended after a restart. Tokens issued later and other devices are not affected.
func TestLogout(t *testing.T) {
	t.Parallel()
	o, keys := withKeys(t, "auth.register=open", "rooms.auto_create=public")
	c := testcluster.StartCluster(t, 3, 0, o)
	one, two := c.Nodes[0], c.Nodes[1]
	chat.MustRequest(t, one, "", "POST /users", `{"user":"ann","password":"pw"}`)
	on := func(n *testcluster.Node, device string) (tok string) {
		var answer struct{ Token string }
		mqtttest.Eventually(t, "the node knows the user", func() bool { return loginAs(t, n, "ann", "pw") != "" })
		if err := json.Unmarshal([]byte(chat.MustRequest(t, n, "", "POST /auth/login", `{"user":"ann","password":"pw","device":"`+device+`"}`)), &answer); err != nil {
			t.Fatal(err)
		}
		return answer.Token
	}
	ended := func(what, tok string, want bool) {
		t.Helper()
		for _, n := range c.Nodes {
			mqtttest.Eventually(t, what, func() bool {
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
		applied, _ := one.Store().Applied()
		mqtttest.Eventually(t, "the third node has the user and the earlier logouts", func() bool {
			index, _ := c.Nodes[2].Store().Applied()
			return index >= applied
		})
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
	mqtttest.Eventually(t, "the disabled user is out", func() bool { return chat.Request(t, two, last, "GET /whoami", "").Status == 401 })
	if loginAs(t, one, "ann", "pw") != "" {
		t.Error("a disabled user logs in")
	}
	chat.MustRequest(t, one, keys["users"], "PATCH /users/ann", `{"disabled":false}`)
	on(one, "")
}

// TestDeletedUsers deletes a user. The user and the name must disappear from all nodes and all messages, even if nodes
// restart meanwhile.
func TestDeletedUsers(t *testing.T) {
	t.Parallel()
	for _, mode := range []command.DeleteMode{command.Anonymise, command.Erase} {
		t.Run(string(mode), func(t *testing.T) {
			o, keys := withKeys(t, "auth.register=open", "rooms.auto_create=public", "limits.messages_per_second=0")
			c := testcluster.StartCluster(t, 3, 0, o)
			for _, u := range []string{"ann", "bob"} {
				chat.MustRequest(t, c.Nodes[0], "", "POST /users", `{"user":"`+u+`","password":"pw"}`)
			}
			var clients []*mqtttest.Client
			for i, n := range c.Nodes {
				mqtttest.Eventually(t, "the node knows the users", func() bool { return loginAs(t, n, "ann", "pw") != "" && loginAs(t, n, "bob", "pw") != "" })
				clients = append(clients, mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", Password: "pw", ClientID: fmt.Sprint(i), Keep: i != 0}))
			}
			ann, bob := loginAs(t, c.Nodes[0], "ann", "pw"), loginAs(t, c.Nodes[0], "bob", "pw")
			rooms := []string{"dm~ann~bob"}
			for i := range 20 {
				rooms = append(rooms, fmt.Sprint("r", i))
			}
			for i, r := range rooms {
				clients[i%3].Say(r, "ann was here")
				if i > 0 {
					chat.MustRequest(t, c.Nodes[0], bob, "POST /rooms/"+r+"/join", "")
				}
			}
			chat.Fill(t, clients[0], "r1", 0, 600)
			chat.MustRequest(t, c.Nodes[0], ann, "PUT /rooms/r0/state/score", `{"data":{"home":1}}`)
			reader := mqtttest.Dial(t, c.Nodes[1].At(), mqtttest.Options{User: "bob", Password: "pw", ClientID: "reader"})
			reader.Subscribe("chat/rooms/r0/head")
			if got := string(reader.Next().Payload); !strings.Contains(got, `"user":"ann"`) || !strings.Contains(got, "ann was here") {
				t.Error(got)
			}
			chat.MustRequest(t, c.Nodes[0], bob, "POST /rooms/r1/messages", `{"data":{"text":"bob was here"}}`)
			chat.MustRequest(t, c.Nodes[0], ann, "DELETE /users/ann?mode="+string(mode), "")
			mqtttest.Eventually(t, "the room's head is told without the name", func() bool { return !strings.Contains(string(reader.Next().Payload), `"ann"`) })
			reader.Disconnect()
			c.Leader().Restart() // another node may take over the leadership and must continue
			for _, cl := range clients {
				cl.Ended()
			}
			c.Meet()
			for _, n := range c.Nodes {
				mqtttest.Eventually(t, "the deletion is done", func() bool {
					u, err := n.Store().User("chat", "ann")
					return err == nil && u != nil && u.Deleted == mode && u.Deletion == nil
				})
				for _, r := range rooms {
					k := storage.RoomKey{NS: "chat", Room: r}
					st, err := n.Store().Room(k)
					if err != nil || st == nil {
						t.Fatalf("%s: %v", r, err)
					}
					entries, err := n.Store().Entries(k, 1, st.Head.Seq, 10_000, 64<<20)
					if err != nil || uint64(len(entries)) != st.Head.Seq {
						t.Fatalf("%s: %d of %d entries, %v", r, len(entries), st.Head.Seq, err)
					}
					for _, e := range entries {
						text := string(e.JSON)
						if e.User == "ann" || strings.Contains(text, `"ann"`) || mode == command.Erase && strings.Contains(text, "ann was") {
							t.Fatalf("%s: %s", r, text)
						}
						if e.Seq == 1 && !strings.Contains(text, `"from":{"user":"deleted~","deleted":true}`) {
							t.Fatalf("%s: %s", r, text)
						}
					}
					if v, err := n.Store().State(k, "score"); err != nil || v != nil && strings.Contains(string(v.JSON), `"ann"`) || (v == nil) != (r != "r0") {
						t.Errorf("%s: state %+v, %v", r, v, err)
					}
					if m, err := n.Store().Member(k, "ann"); m.Role != "" || err != nil {
						t.Errorf("%s: a member still: %+v, %v", r, m, err)
					}
					if m, err := n.Store().Member(k, "bob"); m.Role == "" || err != nil {
						t.Errorf("%s: the other one is no member: %+v, %v", r, m, err)
					}
				}
				if list, err := n.Store().UserRooms("chat", "ann", "", 99); len(list) > 0 || err != nil {
					t.Errorf("rooms of the user: %v, %v", list, err)
				}
				if left, err := n.Store().ClientsOf("chat", "ann", 9); len(left) > 0 || err != nil {
					t.Errorf("sessions %v, %v", left, err)
				}
				for _, tok := range []string{ann, ""} {
					if r := chat.Request(t, n, tok, "GET /whoami", ""); r.Status != 401 {
						t.Errorf("%q: %v", tok, r)
					}
				}
				if r := chat.Request(t, n, bob, "GET /users/ann", ""); r.Status != 404 {
					t.Error(r)
				}
			}
			if got := chat.MustRequest(t, c.Nodes[1], keys["all"], "GET /rooms/r1/messages?limit=1", ""); !strings.Contains(got, "bob was here") {
				t.Error(got)
			}
			if r := chat.Request(t, c.Nodes[0], "", "POST /users", `{"user":"ann","password":"pw"}`); r.Status != http.StatusConflict {
				t.Errorf("the name again: %v", r)
			}
			if got := chat.MustRequest(t, c.Nodes[0], keys["users"], "GET /users/ann", ""); !strings.Contains(got, `"deleted":"`+string(mode)+`"`) {
				t.Error(got)
			}
			chat.MustRequest(t, c.Nodes[0], keys["users"], "POST /users", `{"user":"ann","password":"pw2"}`)
			if again := loginAs(t, c.Nodes[0], "ann", "pw2"); again == "" || chat.Request(t, c.Nodes[0], again, "POST /rooms/dm~ann~bob/messages", `{"data":{"text":"x"}}`).Status != 403 {
				t.Error("the new one has what the old one had")
			}
		})
	}
}

// TestProfilesOfTrustedUsers checks that users without a password, whom the configuration trusts, can have a profile
// too.
func TestProfilesOfTrustedUsers(t *testing.T) {
	t.Parallel()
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
}
