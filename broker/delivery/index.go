package delivery

import (
	"iter"

	"github.com/madang-chat/madang/internal/small"
)

// index has subscribers by a key. A key without subscribers is not in the map.
type index[K comparable] map[K]small.Set[*Subscriber]

// of returns the subscribers of a key. The loop may remove its current one.
func (x index[K]) of(k K) iter.Seq2[*Subscriber, struct{}] { return x[k].All() }

func (x index[K]) has(k K, c *Subscriber) bool {
	set := x[k]
	return set.Has(c)
}

func (x index[K]) add(k K, c *Subscriber) {
	set := x[k]
	set.Add(c)
	x[k] = set
}

func (x index[K]) remove(k K, c *Subscriber) {
	set := x[k]
	if set.Delete(c); set.Len() == 0 {
		delete(x, k)
	} else {
		x[k] = set
	}
}
