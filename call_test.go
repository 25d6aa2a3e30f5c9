package madang_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/madang-chat/madang"
)

// nodes is only a NodeHook.
type nodes chan *madang.Node

func (c nodes) UseNode(n *madang.Node) { c <- n }

func TestCall(t *testing.T) {
	t.Parallel()
	hook := make(nodes, 1)
	if _, err := madang.Start(t.Context(), configOf(t), hook); err != nil {
		t.Fatal(err)
	}
	type params = map[string]any
	n, service, ann := <-hook, madang.Caller{}, madang.Caller{User: "ann"}
	expect := func(as madang.Caller, name string, in params, code string) (out params) {
		t.Helper()
		err := n.Call(t.Context(), as, name, in, &out)
		if refusal, ok := errors.AsType[*madang.CallError](err); ok && refusal.Code != code || !ok && (err != nil || code != "") {
			t.Errorf("%s: %v, want %q", name, err, code)
		}
		return out
	}
	hello := params{"room": "r", "data": "hello", "cid": "a"}
	expect(service, "room.create", params{"room": "r", "kind": "private"}, "")
	expect(ann, "message.post", hello, "not_member")
	expect(service, "room.invite", params{"room": "r", "user": "ann"}, "")
	if expect(ann, "message.post", hello, ""); expect(ann, "message.post", hello, "")["duplicate"] != true {
		t.Error("the repeat is no duplicate")
	}
	expect(ann, "mod.freeze", params{"room": "r"}, "forbidden")
	expect(madang.Caller{Namespace: "acme"}, "history", params{"room": "r"}, "not_found")
	expect(madang.Caller{Namespace: "a/b"}, "whoami", nil, "bad_payload")
	expect(service, "imports.list", nil, "")
	expect(service, "broadcast.post", params{"data": "all"}, "")
	expect(service, "room.export", nil, "unsupported")
	if err := n.Stop(); err != nil {
		t.Error(err)
	}
	expect(service, "whoami", nil, "no_quorum")
}

type wrongNodeHook struct{}

func (wrongNodeHook) UseNode(madang.Node) {}

func TestWrongNodeHookIsRefused(t *testing.T) {
	t.Parallel()
	if _, err := madang.Start(t.Context(), configOf(t), wrongNodeHook{}); err == nil || !strings.Contains(err.Error(), "must be a func(*madang.Node)") {
		t.Errorf("error: %v", err)
	}
}
