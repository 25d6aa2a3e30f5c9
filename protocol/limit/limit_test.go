package limit_test

import (
	"testing"

	"github.com/madang-chat/madang/protocol/limit"
)

func TestKeys(t *testing.T) {
	seen := map[string]bool{}
	for _, k := range limit.Keys() {
		name := k.String()
		if len(name) <= len("limits.") || seen[name] {
			t.Errorf("limit %d is called %q", k, name)
		}
		seen[name] = true
		if got := limit.Named(name); got != k {
			t.Errorf("%s names %q", name, got)
		}
	}
	if limit.None.String() != "" || limit.Key(255).String() != "" {
		t.Error("no limit has a name")
	}
	for _, text := range []string{"", "contacts", "limits.nothing", "rooms.members"} {
		if got := limit.Named(text); got != limit.None {
			t.Errorf("%q names %v", text, got)
		}
	}
}

func TestRefusals(t *testing.T) {
	var none *limit.Refusals
	none.Add(limit.Packet)
	if none.Count(limit.Packet) != 0 {
		t.Error("nil counts")
	}
	r := new(limit.Refusals)
	r.Add(limit.Packet)
	r.Add(limit.Packet)
	r.Add(limit.None)
	r.Add(limit.Key(255))
	if r.Count(limit.Packet) != 2 || r.Count(limit.None) != 0 || r.Count(limit.Message) != 0 || r.Count(limit.Key(255)) != 0 {
		t.Error("it counts wrongly")
	}
}
