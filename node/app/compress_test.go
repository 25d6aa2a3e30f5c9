package app_test

import (
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

// secretField matches the names of fields that may hold a secret. A URL may have a token.
var secretField = regexp.MustCompile(`token|secret|renewal|key|url|link|password|credential|signature|endpoint`)

// publicFields match secretField, and hold no secret.
var publicFields = []string{"collapse_key", "password"} // password is a boolean: the user has one

// secretsIn returns the fields in a part of the OpenAPI document that may hold a secret.
func secretsIn(part any, schemas map[string]any) (found []string) {
	switch part := part.(type) {
	case []any:
		for _, item := range part {
			found = append(found, secretsIn(item, schemas)...)
		}
	case map[string]any:
		fields, _ := part["properties"].(map[string]any)
		for name := range fields {
			if secretField.MatchString(name) && !slices.Contains(publicFields, name) {
				found = append(found, name)
			}
		}
		if ref, ok := part["$ref"].(string); ok {
			schema := schemas[path.Base(ref)]
			delete(schemas, path.Base(ref)) // a schema may contain itself
			found = append(found, secretsIn(schema, schemas)...)
			schemas[path.Base(ref)] = schema
		}
		for _, member := range part {
			found = append(found, secretsIn(member, schemas)...)
		}
	}
	return found
}

func TestSecretsAreNotCompressed(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var doc struct {
			Paths map[string]map[string]struct {
				OperationID string
				Responses   map[string]any
			}
			Components struct{ Schemas map[string]any }
		}
		_, body := webtest.Get(t, "http://"+startWithCalls(t, nil).Addr("web")+api.OpenAPIPath)
		if err := json.Unmarshal([]byte(body), &doc); err != nil {
			t.Fatal(err)
		}
		secrets := map[string][]string{}
		for _, methods := range doc.Paths {
			for _, op := range methods {
				secrets[op.OperationID] = secretsIn([]any{op.Responses["200"], op.Responses["201"]}, doc.Components.Schemas)
			}
		}
		for _, name := range []string{"login", "renew", "files.links", "password.link", "support.visitor"} {
			if len(secrets[name]) == 0 {
				t.Errorf("the test finds no secret in the result of %s", name)
			}
		}
		for _, name := range rpc.CompressedCalls() {
			if found, exists := secrets[name]; !exists || len(found) > 0 {
				t.Errorf("the call %s does not exist, or its result has %q; remove it from compressedCalls", name, found)
			}
		}
	})
}

type longResult struct {
	Text string `json:"text"`
}

func TestLongResponsesAreCompressed(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		long := strings.Repeat("a long text ", 200)
		a := startWithCalls(t, func(*calls.Calls, *storage.Store) []*rpc.Call {
			return rpc.About("test", rpc.Define("new", "GET /new", 0, "A call",
				func(context.Context, auth.Identity, struct{}) (longResult, error) { return longResult{long}, nil }))
		})
		ann := webtest.Login(t, a.Addr("web"), "ann", "x")
		writer := mqtttest.Dial(t, mqtttest.Addresses{MQTT: a.Addr("mqtt")}, mqtttest.Options{User: "ann"})
		writer.Say("long", long)
		writer.Say("short", "short")
		get := func(route, accepted, tag string) (*http.Response, string) {
			r, _ := http.NewRequest(http.MethodGet, "http://"+ann.Addr+api.Base+route, nil)
			r.Header = http.Header{"Accept-Encoding": {accepted}, "If-None-Match": {tag}}
			r.Header.Set("Authorization", "Bearer "+ann.Token)
			response, err := webtest.Client.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			var content io.Reader = response.Body
			if response.Header.Get("Content-Encoding") == "gzip" {
				if content, err = gzip.NewReader(content); err != nil {
					t.Fatal(err)
				}
			}
			b, err := io.ReadAll(content)
			if err != nil {
				t.Fatal(err)
			}
			return response, string(b)
		}
		for _, c := range []struct{ route, accepted, encoding, text string }{
			{"/rooms/long/messages", "br, gzip", "gzip", long},
			{"/rooms/long/messages", "gzip;q=0", "", long},
			{"/rooms/long/messages", "identity", "", long},
			{"/rooms/short/messages", "gzip", "", "short"},
			{"/new", "gzip", "", long},
		} {
			response, text := get(c.route, c.accepted, "")
			if got := response.Header.Get("Content-Encoding"); got != c.encoding || !strings.Contains(text, c.text) {
				t.Errorf("%s with %s: encoding %q, %.50q", c.route, c.accepted, got, text)
			}
			if again, _ := get(c.route, c.accepted, response.Header.Get("ETag")); again.StatusCode != http.StatusNotModified {
				t.Errorf("%s with %s and its ETag: %d", c.route, c.accepted, again.StatusCode)
			}
		}
	})
}
