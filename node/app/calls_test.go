package app_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// notes is a feature outside of package calls. It keeps the notes of a room as state values.
type notes struct {
	calls *calls.Calls
	store interface {
		State(k storage.RoomKey, name string) (*storage.StateValue, error)
		States(k storage.RoomKey, after string, deleted bool, f func(storage.StateValue) (more bool)) error
	}
}

func notesRows(c *calls.Calls, store *storage.Store) []*rpc.Call {
	n := notes{calls: c, store: store}
	return rpc.About("notes",
		rpc.Define("notes.put", "PUT /rooms/{room}/notes/{key}", auth.ScopeSendAs, "Write a note", n.put),
		rpc.Define("notes.list", "GET /rooms/{room}/notes", auth.ScopeRead, "List the notes of a room", n.list, rpc.Strong),
	)
}

type noteInput struct {
	Room string `json:"room" doc:"id of the room"`
	Key  string `json:"key" doc:"name of the note"`
	Text string `json:"text" doc:"content of the note"`
}

type note struct {
	Key   string `json:"key" doc:"name of the note"`
	Value string `json:"value,omitempty" doc:"the note as a state value; only in lists"`
}

func (n notes) put(ctx context.Context, id auth.Identity, in noteInput) (note, error) {
	if err := guest.Refuse(id, "write notes"); err != nil {
		return note{}, err
	}
	if !topic.ValidType(in.Key) {
		return note{}, problem.New(problem.BadPayload, "key must be a valid state key.")
	}
	room, _, err := n.calls.Readable(id, in.Room)
	if err != nil {
		return note{}, err
	}
	data, err := json.Marshal(in.Text)
	if err != nil {
		return note{}, err
	}
	res, err := n.calls.Write(ctx, &command.SetState{Room: room.Key, From: calls.ActorOf(id), Key: in.Key, Data: data})
	if err != nil {
		return note{}, err
	}
	err = n.calls.Settle(ctx, func() (bool, error) {
		v, err := n.store.State(room.Key, in.Key)
		return v != nil && v.Ver >= res.Version(), err
	})
	if err != nil {
		return note{}, n.calls.StoreError(err)
	}
	return note{Key: in.Key}, nil
}

type notesInput struct {
	Room  string `json:"room" doc:"id of the room"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"notes per page"`
	After string `json:"after,omitempty" doc:"key of the last note of the previous page"`

	rpc.PageSize
}

type notesPage struct {
	Notes []note `json:"notes" doc:"in byte order of their keys"`
	More  bool   `json:"more" doc:"another page follows"`
}

func (n notes) list(_ context.Context, id auth.Identity, in notesInput) (notesPage, error) {
	limit, err := rpc.PageLimit(in.Limit, 50, 100)
	if err != nil {
		return notesPage{}, err
	}
	room, _, err := n.calls.Readable(id, in.Room)
	if err != nil {
		return notesPage{}, err
	}
	found := []note{}
	err = n.store.States(room.Key, in.After, false, func(v storage.StateValue) bool {
		found = append(found, note{Key: v.Key, Value: string(v.JSON)})
		return len(found) <= limit
	})
	if err != nil {
		return notesPage{}, n.calls.StoreError(err)
	}
	fit := rpc.CountFitting(found[:min(len(found), limit)], in.Bytes())
	return notesPage{Notes: found[:fit], More: fit < len(found)}, nil
}

// startWithCalls runs a node with more rows until the test ends.
func startWithCalls(t *testing.T, rows func(*calls.Calls, *storage.Store) []*rpc.Call) *app.App {
	t.Helper()
	o := options()
	o.Calls = rows
	return start(t, load(t), o)
}

// A call of another package is served by HTTP and MQTT, with the same access check, and the documents describe it.
func TestCallOfAnotherPackage(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		a := startWithCalls(t, notesRows)
		byHTTP := func(user, op string, params map[string]any) map[string]any {
			_, answer := webtest.Login(t, a.Addr("web"), user, "any").Ask(t, op, params)
			return answer
		}
		byRPC := func(user, method string, params map[string]any) map[string]any {
			c := mqtttest.Dial(t, mqtttest.Addresses{MQTT: a.Addr("mqtt")}, mqtttest.Options{User: user})
			c.Subscribe("chat/me/reply")
			request, err := json.Marshal(map[string]any{"params": params})
			if err != nil {
				t.Fatal(err)
			}
			c.Publish(mqtttest.Message("chat/me/rpc/"+method, string(request), 1))
			var reply struct{ Result, Error map[string]any }
			if err := json.Unmarshal(c.Next().Payload, &reply); err != nil {
				t.Fatal(err)
			}
			if reply.Error != nil {
				return reply.Error
			}
			return reply.Result
		}
		const put, list = "PUT /rooms/{room}/notes/{key}", "GET /rooms/{room}/notes"
		ann := webtest.Login(t, a.Addr("web"), "ann", "any")
		ann.Must(t, "POST /rooms", map[string]any{"room": "club", "kind": "private"})

		// Three of the large notes fit on a page of HTTP, and two in the answer to an rpc.
		large := strings.Repeat("x", 100<<10)
		ann.Must(t, put, map[string]any{"room": "club", "key": "a", "text": "by HTTP"})
		for _, key := range []string{"b", "c", "d"} {
			if got := byRPC("ann", "notes.put", map[string]any{"room": "club", "key": key, "text": large}); got["key"] != key {
				t.Fatalf("notes.put: %v", got)
			}
		}
		// summary returns the code of a refusal, or the keys of a page and whether more follow.
		summary := func(answer map[string]any) string {
			page, ok := answer["notes"].([]any)
			if !ok {
				return fmt.Sprint(answer["code"])
			}
			var keys []any
			for _, n := range page {
				keys = append(keys, n.(map[string]any)["key"])
			}
			return fmt.Sprint(keys, answer["more"])
		}
		for _, c := range []struct {
			user, route, method string
			params              map[string]any
			http, rpc           string
		}{
			{"ann", list, "notes.list", map[string]any{"room": "club"}, "[a b c d] false", "[a b c] true"},
			{"ann", list, "notes.list", map[string]any{"room": "club", "limit": 1}, "[a] true", "[a] true"},
			{"ann", list, "notes.list", map[string]any{"room": "club", "after": "c"}, "[d] false", "[d] false"},
			{"ann", list, "notes.list", map[string]any{"room": "none"}, "not_found", "not_found"},
			{"bob", list, "notes.list", map[string]any{"room": "club"}, "not_member", "not_member"},
			{"bob", put, "notes.put", map[string]any{"room": "club", "key": "e", "text": "x"}, "not_member", "not_member"},
		} {
			if got := summary(byRPC(c.user, c.method, c.params)); got != c.rpc {
				t.Errorf("%s calls %s with %v: %s, want %s", c.user, c.method, c.params, got, c.rpc)
			}
			if got := summary(byHTTP(c.user, c.route, c.params)); got != c.http {
				t.Errorf("%s calls %s with %v: %s, want %s", c.user, c.route, c.params, got, c.http)
			}
		}

		paths := openAPIOf(t, a).Paths
		if got := paths["/rooms/{room}/notes/{key}"]["put"].OperationID; got != "notes.put" {
			t.Errorf("OpenAPI has the operation %q for %s", got, put)
		}
		if got := paths["/rooms/{room}/notes"]["get"].OperationID; got != "notes.list" {
			t.Errorf("OpenAPI has the operation %q for %s", got, list)
		}
		if status, page := webtest.Get(t, "http://"+a.Addr("web")+api.DocsPath); status != http.StatusOK || !strings.Contains(page, "List the notes of a room") {
			t.Errorf("the page of the calls has status %d, or lacks notes.list", status)
		}
	})
}

// A node does not start with a row that has the name or the route of another call, whether that is in the table or not.
func TestCallUsedTwiceStopsTheStart(t *testing.T) {
	for _, c := range []struct{ name, route, want string }{
		{"history", "", "two calls are named history"},
		{"new", "GET /whoami", "the calls whoami and new have the same route"},
		{"login", "GET /new", "duplicate operation ID: login"},
		{"cluster.backup", "", "the call cluster.backup has the name of the route GET /cluster/backup"},
		{"new", "GET /cluster", "GET /api/v1/cluster"},
	} {
		o := options()
		o.Calls = func(*calls.Calls, *storage.Store) []*rpc.Call {
			return rpc.About("test", rpc.Define(c.name, c.route, 0, "A call",
				func(context.Context, auth.Identity, struct{}) (note, error) { return note{}, nil }))
		}
		a, err := app.New(load(t), o)
		if err == nil {
			stop(t, a)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s %s: %v, want %q", c.name, c.route, err, c.want)
		}
	}
}

// The test of this name in package api knows only the rows of package calls. This one checks those of all packages.
func TestFieldsAreDescribed(t *testing.T) {
	schemas := openAPIOf(t, startWithCalls(t, nil)).Components.Schemas
	if len(schemas) == 0 {
		t.Fatal("OpenAPI has no schemas")
	}
	for name, s := range schemas {
		for key, p := range s.Properties {
			if p.Description == "" {
				t.Errorf("%s.%s has no description; add a doc tag", name, key)
			}
		}
	}
}

// openAPI has the parts of the OpenAPI document that the tests check.
type openAPI struct {
	Paths      map[string]map[string]struct{ OperationID string }
	Components struct {
		Schemas map[string]struct {
			Properties map[string]struct{ Description string }
		}
	}
}

func openAPIOf(t *testing.T, a *app.App) (doc openAPI) {
	t.Helper()
	_, body := webtest.Get(t, "http://"+a.Addr("web")+api.OpenAPIPath)
	if err := json.Unmarshal([]byte(body), &doc); err != nil {
		t.Fatal(err)
	}
	return doc
}
