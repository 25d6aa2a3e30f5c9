// Package webtest calls the HTTP API in tests, like an independent client.
package webtest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
)

// Caller contains the address of a node and the token of a user. Without a token it is a guest.
type Caller struct {
	Addr  string // host:port of the web listener
	Token string

	Headers []string // of each request, as for Send
}

// Login returns a Caller with a token from POST /auth/login.
func Login(t testing.TB, addr, user, password string) Caller {
	t.Helper()
	c := Caller{Addr: addr}
	token, _ := c.Must(t, "POST /auth/login", map[string]any{"user": user, "password": password})["token"].(string)
	if token == "" {
		t.Fatalf("%s is given no token", user)
	}
	c.Token = token
	return c
}

// Ask makes a call such as "POST /rooms/{room}/freeze". It inserts params into the path where the path names them.
// The others go to the query of a GET or DELETE, else to the body. The answer is nil if it is not a JSON object.
func (c Caller) Ask(t testing.TB, op string, params map[string]any) (status int, answer map[string]any) {
	t.Helper()
	method, path, _ := strings.Cut(op, " ")
	asks := method == http.MethodGet || method == http.MethodDelete
	query, body := url.Values{}, map[string]any{}
	for name, v := range params {
		slot := "{" + name + "}"
		switch {
		case strings.Contains(path, slot):
			path = strings.ReplaceAll(path, slot, url.PathEscape(fmt.Sprint(v)))
		case asks:
			query.Set(name, fmt.Sprint(v))
		default:
			body[name] = v
		}
	}
	content := ""
	if !asks {
		b, err := json.Marshal(body)
		if err != nil {
			t.Fatal(err)
		}
		content = string(b)
	}
	status, b := c.Send(t, method+" "+path+"?"+query.Encode(), content)
	if json.Unmarshal(b, &answer) != nil {
		answer = nil // for example a stream or an export
	}
	return status, answer
}

// Send makes a call such as "POST /rooms/r/messages?type=edit" with the given body. Each header has the form "Name:
// value". Without a Content-Type, the body is sent as JSON.
func (c Caller) Send(t testing.TB, line, body string, headers ...string) (status int, answer []byte) {
	t.Helper()
	method, path, _ := strings.Cut(line, " ")
	req, err := http.NewRequestWithContext(t.Context(), method, "http://"+c.Addr+"/api/v1"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if c.Token != "" {
		req.Header.Set("Authorization", "Bearer "+c.Token)
	}
	for _, h := range append(headers, c.Headers...) {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Add(name, value)
	}
	if body != "" && req.Header.Get("Content-Type") == "" {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := Client.Do(req)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	defer resp.Body.Close()
	answer, err = io.ReadAll(resp.Body)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	if method != http.MethodGet {
		sim.AfterWrite()
	}
	return resp.StatusCode, answer
}

// Must is Ask for a call that must succeed.
func (c Caller) Must(t testing.TB, op string, params map[string]any) map[string]any {
	t.Helper()
	status, answer := c.Ask(t, op, params)
	if status >= http.StatusMultipleChoices {
		t.Fatalf("%s %v: %d %v", op, params, status, answer)
	}
	return answer
}
