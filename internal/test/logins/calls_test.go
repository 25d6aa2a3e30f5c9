package logins

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// TestEveryCall makes every call as every role for every room, over HTTP and by rpc with both MQTT versions. Exactly
// the allowed calls must succeed.
func TestEveryCall(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := newStage(t, "limits.reports_per_day=0")
		for i, r := range cast {
			for _, as := range scale.InTurn(mqtttest.Flavours[:2], i) {
				c := s.dial(r, as)
				c.Subscribe(r.namespace() + "/me/reply")
				s.every(r, func(row one, params map[string]any) (string, string) {
					if row.rpc == "" {
						return "", ""
					}
					return row.rpc + " by " + as.String(), rpcCode(s.t, c, r, row.rpc, params)
				})
				c.Disconnect()
			}
			s.every(r, func(row one, params map[string]any) (string, string) {
				if row.http == "" {
					return "", ""
				}
				return row.http, verdict(s.ask(r, row.http, params))
			})
		}
	})
}

// every makes the calls of the table and compares each result with the rules.
func (s *stage) every(r role, ask func(row one, params map[string]any) (name, code string)) {
	s.t.Helper()
	for _, row := range table {
		for _, h := range halls {
			if row.once && h != public {
				continue
			}
			params := map[string]any{}
			if row.params != nil {
				params = row.params(s, h)
			}
			if !row.once {
				params["room"] = string(h)
			}
			name, code := ask(row, params)
			if name == "" {
				break
			}
			may := row.may(r, h) && (row.once || row.own || !r.outside())
			if may != (code == row.refusal) || (!may && code == "") {
				s.t.Errorf("%s, %s, %s: %q", r, h, name, code)
			}
			if code == "" && row.undo != nil {
				row.undo(s, r, h)
			}
		}
	}
}

// offered returns all calls of the node: the routes of the OpenAPI document and the rpc methods.
func offered(t testing.TB, s *stage) (all []string) {
	t.Helper()
	resp, err := webtest.Client.Get("http://" + s.Addr("web") + "/api/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var doc struct {
		Paths map[string]map[string]json.RawMessage
	}
	if err := json.NewDecoder(resp.Body).Decode(&doc); err != nil {
		t.Fatal(err)
	}
	for path, item := range doc.Paths {
		for _, method := range []string{"get", "put", "post", "patch", "delete"} {
			if _, there := item[method]; there {
				all = append(all, strings.ToUpper(method)+" "+path)
			}
		}
	}
	c := s.dial(stranger, mqtttest.Flavours[0])
	c.Subscribe("chat/me/reply")
	c.Publish(mqtttest.Message("chat/me/rpc/which.are.there", `{}`, 1))
	var answer struct{ Error struct{ Detail string } }
	if err := json.Unmarshal(c.Next().Payload, &answer); err != nil {
		t.Fatal(err)
	}
	_, list, ok := strings.Cut(answer.Error.Detail, "there are ")
	if !ok {
		t.Fatalf("no list of methods in %q", answer.Error.Detail)
	}
	c.Disconnect()
	return append(all, strings.Fields(strings.TrimSuffix(list, "."))...)
}

// TestTableIsComplete checks that the table contains every call that the node offers.
func TestTableIsComplete(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		known := map[string]bool{}
		for _, row := range table {
			known[row.rpc], known[row.http] = true, true
		}
		offered := offered(t, newStage(t))
		for _, name := range offered {
			if known[name] == (elsewhere[name] != "") {
				t.Errorf("%s is offered, and the table does not say to whom, or says it twice", name)
			}
		}
		for _, name := range append(slices.Collect(maps.Keys(known)), slices.Collect(maps.Keys(elsewhere))...) {
			if name != "" && !slices.Contains(offered, name) {
				t.Errorf("the table knows %s, which is not offered", name)
			}
		}
	})
}
