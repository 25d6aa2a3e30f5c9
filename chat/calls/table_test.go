package calls

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
)

// NewTable refuses a row that would hide another call, or that no request could reach.
func TestNewTableRefusesWrongRows(t *testing.T) {
	r := newRig(t, nil)
	join := func(rows []*rpc.Call) (*rpc.Table, error) {
		return NewTable(r.Calls, slices.Concat(r.Table.Rows(), rows)...)
	}
	row := func(name, route string) *rpc.Call {
		return rpc.Define(name, route, 0, "A call", func(context.Context, auth.Identity, PersonInput) (int, error) { return 0, nil })
	}
	for want, rows := range map[string][]*rpc.Call{
		"two calls are named whoami":                     rpc.About("test", row("whoami", "")),
		"two calls are named session.set":                rpc.About("test", row("session.set", "")),
		"two calls are named new":                        rpc.About("test", row("new", "GET /a"), row("new", "GET /b")),
		"the calls whoami and new have the same route":   rpc.About("test", row("new", "GET /whoami")),
		"the calls room.get and new have the same route": rpc.About("test", row("new", "GET /rooms/{user}")),
		"names {room}, which is not a param":             rpc.About("test", row("new", "GET /new/{room}")),
		"must have a name and a topic":                   {row("new", "")},
	} {
		if _, err := join(rows); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	valid := rpc.About("test", row("a", ""), row("b", ""), row("c", "PUT /whoami"), row("d", "GET /new/{user}"))
	if _, err := join(valid); err != nil {
		t.Error(err)
	}
}
