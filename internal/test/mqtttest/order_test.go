package mqtttest

import "testing"

// TestOrder checks that Order finds a message that comes too late, and accepts repeats and gaps.
func TestOrder(t *testing.T) {
	var o Order
	for i, m := range []struct {
		from        string
		number      int
		first, late bool
	}{
		{"a", 0, true, false},
		{"a", 1, true, false},
		{"b", 7, true, false}, // publishers do not affect each other
		{"a", 0, false, false},
		{"a", 3, true, false},
		{"a", 2, true, true},
		{"a", 2, false, false},
		{"a", 4, true, false},
		{"b", 6, true, true},
	} {
		first, err := o.Add(m.from, m.number)
		if first != m.first || err != nil != m.late {
			t.Errorf("message %d, %s %d: first %v, error %v", i, m.from, m.number, first, err)
		}
	}
	if o.Count("a") != 5 || o.Count("c") != 0 || !o.Has("b", 6) || o.Has("b", 0) || o.Has("c", 0) {
		t.Errorf("counted %d of a and %d of c", o.Count("a"), o.Count("c"))
	}
}
