package calls

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// Every route of a room answers a guest and a third user the same, before and after the first message between two users.
func TestStrangersDoNotLearnWhoWritesToWhom(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		const room = "dm~ann~bob"
		sim.Only(t)
		n := testcluster.Start(t, testcluster.Options{Memory: true})
		w := &goneWorld{t: t, c: &testcluster.Cluster{Nodes: []*testcluster.Node{n}}, tokens: map[string]string{}}
		examples := params{
			"room": room, "user": "bob", "seq": 1, "seconds": 5, "role": "member", "text": "x", "name": "x", "reason": "spam",
			"notify": "all", "ids": []string{strings.Repeat("A", 22)}, "thread": 1, "archived": true,
		}
		inPath := strings.NewReplacer("{room}", room, "{seq}", "1", "{thread}", "1", "{", "", "}", "")
		ask := func() map[string]chat.Reply {
			answers := map[string]chat.Reply{}
			for _, row := range w.node().Calls().Rows() {
				if !strings.Contains(row.Path, "{room}") {
					continue
				}
				given := params{}
				for _, name := range row.ParamNames() {
					if value, isKnown := examples[name]; isKnown && !strings.Contains(row.Path, "{"+name+"}") {
						given[name] = value
					}
				}
				line, body := row.Method+" "+inPath.Replace(row.Path), ""
				if row.Method != http.MethodGet && row.Method != http.MethodDelete {
					encoded, err := json.Marshal(given)
					if err != nil {
						t.Fatal(err)
					}
					body = string(encoded)
				}
				answers["a user's "+row.Name] = w.request("cat", line, body)
				answers["a guest's "+row.Name] = chat.Request(t, w.node(), "", line, body)
				sim.Sleep(t, time.Second) // within the quota of guests
			}
			return answers
		}
		before := ask()
		w.must(w.request("ann", "POST /rooms/"+room+"/messages", `{"data":{"text":"hello"}}`))
		after := ask()
		for call, was := range before {
			if is := after[call]; is.Status != was.Status || is.Body != was.Body {
				t.Errorf("%s: first %d %s, then %d %s", call, was.Status, was.Body, is.Status, is.Body)
			}
		}
		for call, code := range map[string]string{"a user's history": "not_member", "a guest's room.get": "not_member", "a user's room.join": "forbidden"} {
			if r := before[call]; r.Status != http.StatusForbidden || !strings.Contains(r.Body, `"`+code+`"`) {
				t.Errorf("%s: %d %s, want 403 %s", call, r.Status, r.Body, code)
			}
		}
	})
}
