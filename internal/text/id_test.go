package text

import "testing"

func TestSameID(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"alice", "Alice", true},
		{"alice", "aIice", true},
		{"al", "a|", true},
		{"u10", "ulO", true},
		{"modem", "modern", true},
		{"alice", "alicia", false},
		{"ian", "lan", false},
		{"bob", "b0b", false},
		{"a.b", "a-b", false},
	} {
		if SameID(c.a, c.b) != c.same || SameID(c.b, c.a) != c.same {
			t.Errorf("%s and %s: %v", c.a, c.b, !c.same)
		}
	}
}
