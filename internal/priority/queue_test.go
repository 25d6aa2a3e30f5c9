package priority

import (
	"math/rand/v2"
	"slices"
	"testing"
)

type number struct {
	Place
	value int
}

func (n *number) Before(other *number) bool { return n.value < other.value }

func TestQueueKeepsItsOrderThroughChanges(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var q Queue[*number]
	all := make([]number, 200)
	for range 5000 {
		n := &all[random.IntN(len(all))]
		switch {
		case !n.IsQueued():
			n.value = random.IntN(1000)
			q.Add(n)
		case random.IntN(2) == 0:
			q.Remove(n)
		default:
			n.value = random.IntN(1000)
			q.Fix(n)
		}
	}
	var want, got []int
	for i := range all {
		if all[i].IsQueued() {
			want = append(want, all[i].value)
		}
	}
	slices.Sort(want)
	for len(q) > 0 {
		got = append(got, q.TakeFirst().value)
	}
	if len(got) < 100 || !slices.Equal(got, want) {
		t.Errorf("the queue gave %v, want %v", got, want)
	}
}
