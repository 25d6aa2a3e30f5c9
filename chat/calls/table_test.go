package calls

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
)

// NewTable refuses a row that would hide another call, or that no request could reach.
func TestNewTableRefusesWrongRows(t *testing.T) {
	r := newRig(t, nil)
	join := func(rows []*Call) (*Table, error) { return NewTable(r.Calls, slices.Concat(r.Table.Rows(), rows)...) }
	row := func(name, route string) *Call {
		return Define(name, route, 0, "A call", func(context.Context, auth.Identity, PersonInput) (int, error) { return 0, nil })
	}
	for want, rows := range map[string][]*Call{
		"two calls are named whoami":                     About("test", row("whoami", "")),
		"two calls are named session.set":                About("test", row("session.set", "")),
		"two calls are named new":                        About("test", row("new", "GET /a"), row("new", "GET /b")),
		"the calls whoami and new have the same route":   About("test", row("new", "GET /whoami")),
		"the calls room.get and new have the same route": About("test", row("new", "GET /rooms/{user}")),
		"names {room}, which is not a param":             About("test", row("new", "GET /new/{room}")),
		"must have a name and a topic":                   {row("new", "")},
	} {
		if _, err := join(rows); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	valid := About("test", row("a", ""), row("b", ""), row("c", "PUT /whoami"), row("d", "GET /new/{user}"))
	if _, err := join(valid); err != nil {
		t.Error(err)
	}
}
