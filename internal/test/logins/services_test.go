package logins

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// needed returns the scope that a service key needs for a call; "" = none.
func needed(table *rpc.Table, name string) string {
	switch name {
	case "GET /health", "GET /connect", "POST /auth/login", "POST /auth/renew", "POST /auth/guest":
		return ""
	}
	for _, c := range table.Rows() {
		if name == c.Name || name == c.Method+" "+c.Path {
			return c.Scope.String()
		}
	}
	return "admin"
}

// keyed returns a stage with one service key per scope. Each key is a role with the name of its scope.
func keyed(t testing.TB) (*stage, []role) {
	var names []role
	text := ""
	tokens := map[role]string{}
	for set := auth.ScopeAdmin; set.String() != ""; set <<= 1 {
		scope := set.String()
		key, line, err := auth.NewServiceKey(scope, "chat", set)
		if err != nil {
			t.Fatal(err)
		}
		names, text, tokens[role(scope)] = append(names, role(scope)), text+line+"\n", key
	}
	path := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s := newStage(t, "auth.service_keys_file="+path)
	maps.Copy(s.tokens, tokens)
	slices.Sort(names)
	return s, names
}

var lacks = regexp.MustCompile(`^For \S+ a service key needs the scope (\S+); this one has (\S+)\.$`)

// TestEveryScope makes every call with every service key, over HTTP and by rpc with both MQTT versions. Without the
// needed scope, the error must name it. With the scope, the call must not be refused for that reason.
func TestEveryScope(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s, keys := keyed(t)
		offers := offered(t, s)
		params := map[string]any{
			"room": string(nowhere), "user": outcast, "key": "k", "seq": 1, "device": "d", "name": "n",
		}
		for i, key := range keys {
			c := s.dial(key, mqtttest.Flavours[i%2], func(o *mqtttest.Options) { o.User, o.Password = "-", s.tokens[key] })
			c.Subscribe("chat/me/reply")
			for _, op := range offers {
				need := needed(s.Calls(), op)
				// TestScopeModerateSetsOnlyTheFilter checks which rules this scope may set.
				setsFilter := key == "moderate" && (op == "namespace.set" || op == "PATCH /namespace")
				has := need == "" || need == string(key) || key == "admin" || setsFilter
				if has && (key == "admin" && strings.Contains(op, "/cluster") || op == "GET /rooms/{room}/export") {
					continue // the call would stop the node, or its answer is not JSON
				}
				var code, detail string
				if strings.Contains(op, " ") {
					status, answer := s.ask(key, op, params)
					if status >= 300 {
						code, _ = answer["code"].(string)
						detail, _ = answer["detail"].(string)
					}
				} else {
					e := answerOf(t, c, key, op, params).Error
					code, detail = e.Code, e.Detail
				}
				m := lacks.FindStringSubmatch(detail)
				switch {
				case has && m != nil:
					t.Errorf("%s, %s: %s", key, op, detail)
				case !has && (code != "forbidden" || m == nil || m[1] != need || m[2] != string(key)):
					t.Errorf("%s, %s: %q %q", key, op, code, detail)
				}
			}
			c.Disconnect()
		}
	})
}
