package logins

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// onlyInTheDefault has the beginnings of the calls that a tenant does not get as the default namespace does.
var onlyInTheDefault = map[string]string{
	"/cluster":  "the cluster belongs to the operator",
	"/webhooks": "webhooks are in the configuration, and can have the events of all tenants",
	"webhooks":  "as /webhooks",

	"/rooms/{room}/recent":  "it is for guests, who exist only in the default namespace",
	"/rooms/{room}/viewers": "as recent",
	"/rooms/{room}/cheers":  "as recent",
}

// newTenantStage returns a stage in a namespace that the running node has just been told about. Its admin is a key for
// all namespaces.
func newTenantStage(t *testing.T, ns string) *stage {
	key, line, err := auth.NewServiceKey("backend", auth.AllNamespaces, auth.ScopeAdmin)
	keys := filepath.Join(t.TempDir(), "keys")
	if err != nil || os.WriteFile(keys, []byte(line), 0o600) != nil {
		t.Fatal("no key", err)
	}
	set := []string{testcluster.ChatOnly, "rooms.auto_create=off", "auth.service_keys_file=" + keys}
	s := &stage{
		Node: testcluster.Start(t, testcluster.Options{Set: append(set, "auth.namespaces=created")}), t: t,
		tokens: map[role]string{admin: key}, first: map[hall]uint64{}, files: map[hall]string{},
		headers: map[role][]string{admin: {"Madang-Namespace: " + ns}},
	}
	if ns != "chat" {
		s.must(admin, "PUT /namespaces/"+ns, nil)
	}
	for _, r := range []role{owner, member, auditor} {
		login := map[string]any{"user": ns + "/" + string(r), "password": "x"}
		s.tokens[r] = s.must(guest, "POST /auth/login", login)["token"].(string)
	}
	s.furnishAll()
	return s
}

// shapesIn makes every call in a namespace, as the backend and as a user. It returns the shape of each answer.
func shapesIn(t *testing.T, ns string) map[string]string {
	s, shapes := newTenantStage(t, ns), map[string]string{}
	calls := offered(t, s)
	sim.Settle()
	before := s.Store().Usage("chat")
	defer func() {
		if after := s.Store().Usage("chat"); ns != "chat" && after != before {
			t.Errorf("the calls in a tenant have changed the default namespace from %+v to %+v", before, after)
		}
	}()
	slices.Sort(calls)
	// The calls that end the room or a login come last.
	isEnd := func(op string) bool {
		return strings.HasPrefix(op, "DELETE") || slices.ContainsFunc(
			[]string{"delete", "leave", "logout", "kick", "freeze"}, func(s string) bool { return strings.Contains(op, s) })
	}
	ends := slices.DeleteFunc(slices.Clone(calls), func(op string) bool { return !isEnd(op) })
	slices.Reverse(ends)
	clients := map[role]*mqtttest.Client{}
	for r, login := range map[role]string{admin: ns + "/-", owner: "-"} {
		o := mqtttest.Options{User: login, Password: s.tokens[r], ClientID: string(r)}
		clients[r] = mqtttest.Dial(t, s.At(), o)
		clients[r].Subscribe(ns + "/me/reply")
	}
	for _, op := range append(slices.DeleteFunc(calls, isEnd), ends...) {
		path := op[strings.Index(op, " ")+1:]
		isExempt := func(prefix string) bool { return strings.HasPrefix(path, prefix) }
		isOnlyOfTenants := op == "PUT /namespaces/{namespace}"
		if isOnlyOfTenants || slices.ContainsFunc(slices.Collect(maps.Keys(onlyInTheDefault)), isExempt) {
			continue
		}
		for _, r := range []role{admin, owner} {
			if r == owner && (strings.Contains(op, "logout") || op == "DELETE /me/devices") {
				continue // The remaining calls need the login.
			}
			if r == owner && (op == "user.register" || op == "POST /users") {
				continue // Open registration ignores the login.
			}
			shapes[string(r)+": "+op] = s.shape(clients[r], r, ns, op)
		}
	}
	return shapes
}

// shape makes a call, and returns its error code, or else its fields with the lengths of its lists.
func (s *stage) shape(c *mqtttest.Client, r role, ns, op string) string {
	params := map[string]any{}
	for name, v := range map[string]any{"namespace": ns, "user": registered, "device": "d", "seq": 1, "room": public} {
		if strings.Contains(op, "{"+name+"}") {
			params[name] = v
		}
	}
	if i := slices.IndexFunc(table, func(row one) bool { return row.rpc == op || row.http == op }); i >= 0 {
		if row := table[i]; row.params != nil {
			maps.Copy(params, row.params(s, public))
		}
		if row := table[i]; !row.once {
			params["room"] = string(public)
			if row.undo != nil {
				defer row.undo(s, r, public)
			}
		}
	}
	if op == "DELETE /rooms/{room}" {
		params["room"] = map[role]hall{admin: open, owner: closed}[r]
	}
	var answer map[string]any
	if strings.Contains(op, " ") {
		var status int
		status, answer = s.ask(r, op, params)
		if status >= 300 {
			return verdict(status, answer)
		}
	} else {
		request, _ := json.Marshal(map[string]any{"params": params})
		c.Publish(mqtttest.Message(ns+"/me/rpc/"+op, string(request), 1))
		var got reply
		if err := json.Unmarshal(c.Next().Payload, &got); err != nil || !got.OK {
			return got.Error.Code
		}
		_ = json.Unmarshal(got.Result, &answer) // Some results are no objects.
	}
	delete(answer, "created_at") // The default namespace has none.
	delete(answer, "deleting")   // It depends on the leader's progress.
	shape := "ok"
	for _, name := range slices.Sorted(maps.Keys(answer)) {
		list, _ := answer[name].([]any)
		shape += " " + name + strings.Repeat("+", min(len(list), 3))
	}
	return shape
}

// TestEveryCallServesANewTenant fails for a call that answers differently in a tenant, or writes to the default
// namespace instead.
func TestEveryCallServesANewTenant(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		want, got := shapesIn(t, "chat"), shapesIn(t, "birch")
		succeeded := 0
		for call, shape := range got {
			if shape != want[call] {
				t.Errorf("%s: %q in a tenant, but %q in the default namespace; fix it, or give a reason in onlyInTheDefault",
					call, shape, want[call])
			}
			succeeded += strings.Count(shape[:min(2, len(shape))], "ok")
		}
		if succeeded < len(got)/2 {
			t.Errorf("only %d of %d calls succeed, so the others show nothing", succeeded, len(got))
		}
	})
}
