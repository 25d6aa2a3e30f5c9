package calls

import (
	"context"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
)

// internals reports whether an answer contains Go terms that were not in the request.
func internals(sent, answer string) bool {
	for _, s := range []string{"Go struct", "Go value", "json:", "unmarshal", "calls."} {
		if strings.Contains(answer, s) && !strings.Contains(sent, s) {
			return true
		}
	}
	return false
}

// wrong are values that are invalid for nearly all params.
var wrong = []string{
	`1e300`, `18446744073709551616`, `-9223372036854775809`, `-1`, `1.5`, `"x"`, `""`, `true`, `null`, `[]`, `[1]`, `[{}]`, `{}`, `{"a":1e300}`, `{"a":{}}`,
}

// The error for an invalid param uses the terms of the API, whatever the value.
func TestFaultsAreInPlainWords(t *testing.T) {
	r := newRig(t, nil).rooms()
	names := map[string]bool{"x": true}
	for _, call := range r.Table.Rows() {
		for _, n := range call.ParamNames() {
			names[n] = true
		}
	}
	ask := func(method, params string) {
		t.Helper()
		if _, p := r.call("alice", method, params); p != nil && internals(params, p.Detail+p.Title) {
			t.Errorf("%s %s: %s", method, params, p.Detail)
		}
	}
	for _, method := range r.Methods() {
		for name := range names {
			for _, v := range wrong {
				ask(method, `{"`+name+`":`+v+`}`)
				ask(method, `{"room":"pub","user":"bob","`+name+`":`+v+`}`)
			}
		}
		for _, params := range append([]string{`{"room":`, `{"room" 1}`, `{"room":"pub"}{}`, `{"room":"pub",}`, "{\"room\":\"\x01\"}"}, wrong...) {
			ask(method, params)
		}
	}
	for _, payload := range append([]string{`{"id":`, `{"id":1,"x":2}`, `{"id":01}`}, wrong...) {
		if answer := string(r.Serve(context.Background(), as("alice"), nil, nil, "room.get", []byte(payload))); internals(payload, answer) {
			t.Errorf("%s: %s", payload, answer)
		}
		if _, err := r.ParseMark(as("bob"), "priv", []byte(`{"seq":`+payload+`}`)); err != nil && internals(payload, rpc.ProblemFrom(err).Detail) {
			t.Errorf("a mark of %s: %v", payload, err)
		}
	}
	if _, p := r.call("alice", "read", `{"room":"pub","seq":18446744073709551616}`); p == nil || p.Detail != "params: seq cannot be a number 18446744073709551616." {
		t.Errorf("%+v", p)
	}
}

// Duplicate keys are refused, also if they differ only in case, and the call then changes nothing. Within data that
// callers define themselves, duplicate keys stay as sent.
func TestKeysOnce(t *testing.T) {
	r := newRig(t, nil).rooms()
	for _, c := range []struct{ method, params, twice string }{
		{"mod.mute", `{"room":"pub","user":"carol","user":"bob","seconds":60}`, "user"},
		{"mod.mute", `{"room":"pub","user":"carol","User":"bob","seconds":60}`, "User"},
		{"mod.mute", `{"room":"pub","user":"bob","\u0075ser":"bob"}`, "user"},
		{"room.get", `{"room":"pub","room":"pub"}`, "room"},
		{"sync", `{"pub":1,"pub":2}`, "pub"},
		{"sync", `{"rooms":{"pub":1,"pub":2}}`, "pub"},
		{"sync", `{"rooms":{},"rooms":{"pub":2}}`, "rooms"},
		{"user.set", `{"user":"alice","attributes":{"a":1,"b":2,"a":3}}`, "a"},
		{"broadcast.post", `{"data":{},"data":{"text":"x"}}`, "data"},
		{"history", `{"limit":1,"room":"pub","limit":2}`, "limit"},
	} {
		before := r.log.Proposed()
		_, p := r.call("admin", c.method, c.params)
		if p == nil || p.Code != problem.BadPayload || !strings.Contains(p.Detail, `"`+c.twice+`" twice`) || r.log.Proposed() != before {
			t.Errorf("%s %s: %+v", c.method, c.params, p)
		}
	}
	for _, c := range []struct{ method, params string }{
		{"mod.announce", `{"room":"pub","data":{"a":1,"a":2}}`},
		{"state.set", `{"room":"pub","key":"k","data":{"a":1,"a":2}}`},
		{"user.set", `{"user":"alice","attributes":{"theme":{"a":1,"a":2}}}`},
		{"sync", `{"rooms":{"pub":1,"PUB":2}}`}, // room names are case-sensitive
	} {
		if _, p := r.call("admin", c.method, c.params); p != nil {
			t.Errorf("%s %s: %+v", c.method, c.params, p)
		}
	}
	for _, payload := range []string{`{"id":"1","id":"2","params":{}}`, `{"id":"1","params":{"room":"pub"},"params":{"room":"priv"}}`} {
		if answer := string(r.Serve(context.Background(), as("alice"), nil, nil, "room.get", []byte(payload))); !strings.Contains(answer, "twice") {
			t.Errorf("%s: %s", payload, answer)
		}
	}
}
