package lru

import "testing"

func TestLRUIsBounded(t *testing.T) {
	c := New[int, int](3)
	set := func(k int) { c.Update(k, func(int, bool) int { return k }) }
	for _, k := range []int{1, 2, 3} {
		set(k)
	}
	c.Get(1)
	set(4) // removes 2
	if _, ok := c.Get(2); ok || c.Len() != 3 {
		t.Errorf("2 is still there, or %d entries", c.Len())
	}
	for _, k := range []int{1, 3, 4} {
		if v, ok := c.Get(k); !ok || v != k {
			t.Errorf("%d is %d, %v", k, v, ok)
		}
	}
	c.Delete(1)
	c.Delete(1)
	c.Clear()
	if c.Len() != 0 {
		t.Error("not cleared")
	}
}
