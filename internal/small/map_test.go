package small

import (
	"maps"
	"math/rand/v2"
	"testing"
)

// TestMapIsAMap makes random changes to a Map and to a map of Go, on both sides of the size at which the list ends.
func TestMapIsAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, keys := range []int{1, 3, few, few + 1, 4 * few} {
		var m Map[int, int]
		want := map[int]int{}
		for step := range 2000 {
			switch k, what := random.IntN(keys), random.IntN(200); {
			case what < 150:
				m.Put(k, step)
				want[k] = step
			case what < 199:
				m.Delete(k)
				delete(want, k)
			default:
				seen, before := 0, m.Len()
				for key := range m.All() {
					if seen++; key >= k {
						m.Delete(key)
						delete(want, key)
					}
				}
				if seen != before {
					t.Fatalf("a loop that deletes saw %d of %d keys", seen, before)
				}
			}
			k := random.IntN(keys)
			v, has := want[k]
			if got := maps.Collect(m.All()); !maps.Equal(got, want) || m.Len() != len(want) || m.Has(k) != has || m.Get(k) != v {
				t.Fatalf("%d keys, step %d, key %d: %v, want %v", keys, step, k, got, want)
			}
		}
	}
}

func TestClearReplacesOnlyLargeMaps(t *testing.T) {
	for _, n := range []int{1, reused, reused + 1} {
		var m map[int]bool
		Clear(&m)
		for i := range n {
			m[i] = true
		}
		old := m
		if Clear(&m); len(m) > 0 || (len(old) == 0) != (n <= reused) {
			t.Errorf("of %d keys, %d are left, and %d in the old map", n, len(m), len(old))
		}
	}
}
