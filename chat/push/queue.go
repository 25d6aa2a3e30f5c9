package push

import (
	"container/heap"
	"math"
	"time"
)

// place is where an element stands in a queue.
type place struct {
	order time.Duration // the lowest comes first
	index int
}

func (p *place) queuePlace() *place { return p }

// queue is a priority queue from which any element can be removed. An element is in at most one queue.
type queue[T interface{ queuePlace() *place }] []T

func (q *queue[T]) add(x T, order time.Duration) {
	x.queuePlace().order = order
	heap.Push(q, x)
}

func (q *queue[T]) remove(x T) { heap.Remove(q, x.queuePlace().index) }

func (q *queue[T]) takeFirst() T {
	first := (*q)[0]
	q.remove(first)
	return first
}

// firstOrder returns the lowest order, or the highest possible one if the queue is empty.
func (q *queue[T]) firstOrder() time.Duration {
	if len(*q) == 0 {
		return math.MaxInt64
	}
	return (*q)[0].queuePlace().order
}

// Len implements heap.Interface.
func (q *queue[T]) Len() int { return len(*q) }

// Less implements heap.Interface.
func (q *queue[T]) Less(i, j int) bool {
	return (*q)[i].queuePlace().order < (*q)[j].queuePlace().order
}

// Swap implements heap.Interface.
func (q *queue[T]) Swap(i, j int) {
	all := *q
	all[i], all[j] = all[j], all[i]
	all[i].queuePlace().index, all[j].queuePlace().index = i, j
}

// Push implements heap.Interface.
func (q *queue[T]) Push(x any) {
	element := x.(T) //nolint:errcheck // only add calls heap.Push
	element.queuePlace().index = len(*q)
	*q = append(*q, element)
}

// Pop implements heap.Interface. It returns nothing, since remove has the element already.
func (q *queue[T]) Pop() any {
	last := len(*q) - 1
	clear((*q)[last:])
	*q = (*q)[:last]
	return nil
}
