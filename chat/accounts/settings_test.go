package accounts

import (
	"context"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

func TestSettingsAndKeys(t *testing.T) {
	r := newRig(t, Config{})
	r.Must("alice", "room.create", `{"room":"priv"}`)
	r.Must("alice", "room.invite", `{"room":"priv","user":"bob"}`)
	long := strings.Repeat("x", maxSettingName+1)
	for _, tc := range []struct {
		as, method, params string
		code               problem.Code
		says               string // by the result or the error
	}{
		{"bob", "settings.get", `{}`, "", `{"ver":0,"settings":{}}`},
		{"bob", "settings.set", `{"settings":{"theme":"dark","draft.dm~a~b":{"text": "hi"}}}`, "", `{"ver":1,"changed":true}`},
		{"bob", "settings.get", `{}`, "", `{"ver":1,"settings":{"draft.dm~a~b":{"text":"hi"},"theme":"dark"}}`},
		{"alice", "settings.get", `{}`, "", `{"ver":0,"settings":{}}`},
		{"bob", "settings.set", `{"settings":{"theme":null},"if_ver":0}`, problem.Conflict, `"theme" may have changed since version 0`},
		{"bob", "settings.set", `{"settings":{"theme":null},"if_ver":1}`, "", `{"ver":2,"changed":true}`},
		{"bob", "settings.set", `{"settings":{}}`, problem.BadPayload, "nothing to change"},
		{"bob", "settings.set", `{"settings":{"":1}}`, problem.BadPayload, "1-160 bytes"},
		{"bob", "settings.set", `{"settings":{"` + long + `":1}}`, problem.BadPayload, "1-160 bytes"},
		{"bob", "settings.set", `{"settings":{"a":"` + strings.Repeat("x", storage.MaxSettingsBytes) + `"}}`, problem.Limit, "32768 bytes"},
		{"", "settings.get", `{}`, problem.GuestReadOnly, "log in"},
		{"svc~x:users", "settings.get", `{}`, problem.Forbidden, "Madang-As"},
		{"svc~x:rooms", "settings.get", `{}`, problem.Forbidden, "users"},

		{"bob", "keys.set", `{"device":"phone","keys":{"a": [1]}}`, "", `{"device":"phone","set":true}`},
		{"bob", "keys.set", `{"device":"web","keys":"b"}`, "", `"set":true`},
		{"bob", "keys.set", `{"device":"web","keys":null}`, "", `"set":false`},
		{"alice", "keys.get", `{"user":"bob"}`, "", `{"user":"bob","devices":[{"device":"phone","keys":{"a":[1]},"set_at":`}, // both are in priv
		{"carol", "keys.get", `{"user":"bob"}`, problem.Forbidden, "must be their contact"},
		{"carol", "keys.get", `{"user":"nobody"}`, problem.Forbidden, "must be their contact"},
		{"", "keys.get", `{"user":"bob"}`, problem.GuestReadOnly, "log in"},
		{"bob", "keys.set", `{"device":"","keys":1}`, problem.BadPayload, "client id"},
		{"bob", "keys.set", `{"device":"web","keys":"` + strings.Repeat("x", maxDeviceKeys) + `"}`, problem.TooLarge, "4096 bytes"},
		{"svc~x:users", "keys.set", `{"device":"web","keys":1}`, problem.Forbidden, "Madang-As"},
	} {
		out, p := r.Call(tc.as, tc.method, tc.params)
		switch {
		case tc.code == "" && (p != nil || !strings.Contains(out, tc.says)):
			t.Errorf("%s %s %.80s: %s, %v", tc.as, tc.method, tc.params, out, p)
		case tc.code != "" && (p == nil || p.Code != tc.code || !strings.Contains(p.Detail, tc.says)):
			t.Errorf("%s %s %.80s: %s, %+v, want %s", tc.as, tc.method, tc.params, out, p, tc.code)
		}
	}

	id, err := (&callstest.Tokens{}).As(as("svc~x:users,send_as"), "bob")
	if err != nil {
		t.Fatal(err)
	}
	if out, err := r.Dispatch(context.Background(), id, "settings.get", nil); err != nil || !strings.HasPrefix(string(out), `{"ver":2,`) {
		t.Errorf("a service for bob: %s, %v", out, err)
	}
}
