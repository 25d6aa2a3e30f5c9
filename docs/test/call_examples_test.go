package docs_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
)

type jsonObject = map[string]json.RawMessage

// exampleOf returns the requests and the result of a call as blocks of code. It checks them against their schemas.
func (doc *openAPI) exampleOf(t *testing.T, c apiCall) string {
	t.Helper()
	params := jsonObject{}
	merge := func(object []byte) {
		if err := json.Unmarshal(object, &params); err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
	}
	var blocks string
	if c.op == nil {
		merge(c.rpc.Params.example(t, c.name))
	} else {
		for _, p := range c.op.Parameters {
			if p.Example != nil {
				params[p.Name] = p.Example
			}
		}
		blocks = block("http", doc.exampleRequest(t, c, params)) + block("http", doc.exampleResponse(t, c))
	}
	if c.rpc == nil {
		return blocks
	}
	if c.op != nil && c.op.RequestBody.Content[jsonType].Example != nil {
		merge(c.op.RequestBody.Content[jsonType].Example)
	}
	object, err := json.Marshal(params)
	if err != nil {
		t.Fatal(err)
	}
	doc.validate(t, object, "x-rpc", c.name, "params")
	blocks += fmt.Sprintf("Over MQTT, publish this to `chat/me/rpc/%s`:\n\n", c.name)
	blocks += block("json", formatJSON(t, fmt.Appendf(nil, `{"id":1,"params":%s}`, object)))
	if c.op == nil {
		result := c.rpc.Result.example(t, c.name)
		doc.validate(t, result, "x-rpc", c.name, "result")
		blocks += "The response arrives on `chat/me/reply`:\n\n"
		blocks += block("json", formatJSON(t, fmt.Appendf(nil, `{"id":1,"ok":true,"result":%s}`, result)))
	}
	return blocks
}

func (doc *openAPI) exampleRequest(t *testing.T, c apiCall, params jsonObject) string {
	t.Helper()
	target, query := c.path, url.Values{}
	for i, p := range c.op.Parameters {
		value, isGiven := params[p.Name]
		if !isGiven {
			continue
		}
		doc.validate(t, value, "paths", c.path, c.method, "parameters", strconv.Itoa(i), "schema")
		text := strings.Trim(string(value), `"`)
		if p.In == "path" {
			target = strings.Replace(target, "{"+p.Name+"}", text, 1)
		} else {
			query.Set(p.Name, text)
		}
	}
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	head := strings.ToUpper(c.method) + " /api/v1" + target + " HTTP/1.1"
	if c.op.Security != nil {
		head += "\nAuthorization: Bearer TOKEN"
	}
	return head + doc.exampleBody(t, c, c.op.RequestBody, "requestBody")
}

func (doc *openAPI) exampleResponse(t *testing.T, c apiCall) string {
	t.Helper()
	status, response := c.op.success()
	return "HTTP/1.1 " + statusLine(t, status) + doc.exampleBody(t, c, response, "responses", status)
}

// exampleBody returns the media type and the body of a request or a response. The keys lead to it in the operation.
func (doc *openAPI) exampleBody(t *testing.T, c apiCall, body payload, keys ...string) string {
	t.Helper()
	if len(body.Content) == 0 {
		return ""
	}
	example := body.Content[jsonType].Example
	if example == nil {
		return "\nContent-Type: " + slices.Min(slices.Collect(maps.Keys(body.Content))) + "\n\n…"
	}
	operation, media := []string{"paths", c.path, c.method}, []string{"content", jsonType, "schema"}
	doc.validate(t, example, slices.Concat(operation, keys, media)...)
	return "\nContent-Type: " + jsonType + "\n\n" + formatJSON(t, example)
}

// example returns the example of the params or the result of a call without a route.
func (s *schema) example(t *testing.T, call string) []byte {
	t.Helper()
	if len(s.Examples) == 0 {
		t.Fatalf("%s has no example; add the call to internal/test/calls, and run: make story", call)
	}
	return s.Examples[0]
}

func statusLine(t *testing.T, status string) string {
	t.Helper()
	number, err := strconv.Atoi(status)
	if err != nil {
		t.Fatal(err)
	}
	return status + " " + http.StatusText(number)
}

// formatJSON returns a value in one line if that fits a page, and otherwise indented.
func formatJSON(t *testing.T, value []byte) string {
	t.Helper()
	const columns = 70
	var compact, indented bytes.Buffer
	if err := cmp.Or(json.Compact(&compact, value), json.Indent(&indented, value, "", "  ")); err != nil {
		t.Fatalf("%s: %v", value, err)
	}
	if compact.Len() <= columns {
		return compact.String()
	}
	return indented.String()
}

func block(language, text string) string { return "```" + language + "\n" + text + "\n```\n\n" }
