package calls

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// signalled is an Online with one device of each user. It records what it is to send.
type signalled struct {
	nobody
	missing []string
	sent    string
}

func (o *signalled) Signal(_ context.Context, ns, user, device, except string, payload []byte) (int, []string) {
	o.sent = fmt.Sprintf("%s/%s %s,%s %s", ns, user, device, except, payload)
	if device == "phone" || device == "" {
		return 1, o.missing
	}
	return 0, o.missing
}

// TestWhoMaySignal checks who may send signals to bob. alice and bob share the private room priv, and dave has blocked
// the admin.
func TestWhoMaySignal(t *testing.T) {
	online := &signalled{}
	r := newRigAt(t, since.PresenceConsent-1, func(c *Config) { c.Online = online }).rooms()
	r.cfg.Relations = r.log.Store
	r.log.Apply(&command.Block{NS: "chat", User: "dave", Other: "admin", On: true})
	if _, p := r.call("alice", "signal", `{"user":"bob","device":"web","data":1}`); p != nil || online.sent == "" {
		t.Errorf("before bob has accepted, a signal must be sent and not tell whether he is connected: %v", p)
	}
	r.log.Apply(&command.RaiseLevel{Level: since.Newest})
	r.log.Apply(&command.Join{Room: storage.RoomKey{NS: "chat", Room: "priv"}, By: command.Actor{User: "bob"}})
	for _, tc := range []struct {
		as, params string
		code       problem.Code
		says       string // by the payload or the error
	}{
		{"alice", `{"user":"bob","device":"phone","data":{"a": 1}}`, "", `chat/bob phone, {"from":{"user":"alice"},"ts":`},
		{"bob", `{"user":"bob","data":1}`, "", `chat/bob , {"from":{"user":"bob"},`},
		{"admin", `{"user":"bob","data":1}`, "", `"user":"admin"`},
		{"admin", `{"user":"dave","data":1}`, problem.Forbidden, "must be their contact"},
		{"auditor", `{"user":"bob","data":1}`, problem.Forbidden, "must be their contact"},
		{"carol", `{"user":"bob","data":1}`, problem.Forbidden, "must be their contact"},
		{"carol", `{"user":"nobody","data":1}`, problem.Forbidden, "must be their contact"},
		{"", `{"user":"bob","data":1}`, problem.GuestReadOnly, "log in"},
		{"svc~x:send_as", `{"user":"bob","data":1}`, "", `"user":"svc~x"`},
		{"svc~x:users", `{"user":"bob","data":1}`, problem.Forbidden, "send_as"},
		{"alice", `{"user":"guest~1","data":1}`, problem.NotFound, "not a valid user"},
		{"alice", `{"user":"bob","device":"web","data":1}`, problem.NotFound, `"web" of bob is not connected`},
		{"alice", `{"user":"bob","device":"` + strings.Repeat("x", 129) + `","data":1}`, problem.BadPayload, "client id"},
	} {
		online.sent = ""
		_, p := r.call(tc.as, "signal", tc.params)
		switch {
		case tc.code == "" && (p != nil || !strings.Contains(online.sent, tc.says)):
			t.Errorf("%s %s: %s, %v", tc.as, tc.params, online.sent, p)
		case tc.code != "" && (p == nil || p.Code != tc.code || !strings.Contains(p.Detail, tc.says)):
			t.Errorf("%s %.80s: %+v, want %s", tc.as, tc.params, p, tc.code)
		case tc.code != "" && tc.code != problem.NotFound && online.sent != "":
			t.Errorf("%s %.80s is refused, and %s was sent", tc.as, tc.params, online.sent)
		}
	}
	online.missing = []string{"n2"}
	if _, p := r.call("alice", "signal", `{"user":"bob","device":"web","data":1}`); p == nil || p.Code != problem.OutcomeUnknown || !strings.Contains(p.Detail, "n2") {
		t.Errorf("a node does not answer: %+v", p)
	}
}
