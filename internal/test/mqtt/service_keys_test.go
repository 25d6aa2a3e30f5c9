package mqtt

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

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
	set = append([]string{"auth.min_password_length=1"}, set...)
	return testcluster.Options{Prod: true, Set: append([]string{"auth.service_keys_file=" + path, "cluster.secret_file=" + secret, "limits.register_rate=0"}, set...)}, keys
}

// TestScopes checks that a service key can do what its scopes allow, and that a refusal names the missing scope. With
// Madang-As a key acts as that user.
func TestScopes(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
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
	})
}

func TestKeyWithoutReadGetsNoPreviews(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		o, keys := withKeys(t)
		n := testcluster.Start(t, o)
		chat.MustRequest(t, n, keys["rooms"], "POST /rooms", `{"room":"own"}`)
		chat.MustRequest(t, n, keys["all"], "POST /rooms/own/messages", `{"data":{"text":"confidential"}}`)
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: keys["rooms"], ClientID: "c"})
		c.Subscribe(changesTopic)
		if got := string(c.Next().Payload); !strings.Contains(got, `"room":"own"`) || strings.Contains(got, "confidential") {
			t.Errorf("got %s, want the room without its message", got)
		}
	})
}
