package topic

import (
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
)

func TestHeld(t *testing.T) {
	h, most := NewHeld("chat/rooms/a/#"), 3
	add := func(s string) problem.Code {
		t.Helper()
		f, p := ParseFilter(s)
		if p != nil {
			t.Fatal(p)
		}
		if p := h.Add(f, most); p != nil {
			return p.Code
		}
		return ""
	}
	for _, c := range []struct {
		filter string
		want   problem.Code
	}{
		{"chat/rooms/a/#", ""},             // already in the set
		{"$last/5/chat/rooms/a/#", ""},     // the same subscription
		{"chat/rooms/b/#", ""},             // second
		{"chat/rooms/+/msg/+", ""},         // third
		{"chat/rooms/c/#", problem.Limit},  // several new filters of one SUBSCRIBE
		{"chat/rooms/d/#", problem.Limit},  // count before they take effect
		{"$since/7/chat/rooms/b/#", ""},    // allowed at the limit
		{"chat/rooms/b/msg/#", "limit"},    // a different filter
		{"$last/1/chat/rooms/+/msg/+", ""}, // already in the set
	} {
		if got := add(c.filter); got != c.want {
			t.Errorf("%s: %q, want %q", c.filter, got, c.want)
		}
	}
	h.Remove("$since/9/chat/rooms/b/#")
	h.Remove("chat/rooms/never/#")
	if h.Len() != 2 || add("chat/rooms/c/#") != "" || add("chat/rooms/d/#") != problem.Limit {
		t.Errorf("%d are held", h.Len())
	}
	h, most = NewHeld(), 0
	for _, f := range []string{"chat/rooms/a/#", "chat/rooms/b/#", "chat/rooms/c/#"} {
		if add(f) != "" {
			t.Error("there is a limit")
		}
	}
}

func TestFollowedUsersLeaveRoomForRooms(t *testing.T) {
	h := NewHeld("chat/users/ann/presence")
	add := func(raw string, fits bool) {
		t.Helper()
		f, _ := ParseFilter(raw)
		if bad := h.Add(f, 1); (bad == nil) != fits {
			t.Errorf("%s: %v", raw, bad)
		}
	}
	add("chat/users/bob/presence", false)
	add("chat/rooms/a/#", true)
	add("chat/rooms/a/presence", false)
	h.Remove("chat/users/ann/presence")
	add("chat/rooms/b/#", false)
	add("chat/users/bob/presence", true)
}
