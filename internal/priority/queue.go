// Package priority has a priority queue from which any element can be removed.
package priority

import "container/heap"

// Place is where an element stands in a Queue. Each element embeds one, so it is in at most one queue.
type Place struct {
	number int // index + 1; 0 = in no queue
}

func (p *Place) place() *Place { return p }

// IsQueued reports whether the element is in a queue.
func (p *Place) IsQueued() bool { return p.number > 0 }

// Element is a pointer to a struct that embeds a Place.
type Element[T any] interface {
	place() *Place
	// Before reports whether the element leaves the queue before another one.
	Before(other T) bool
}

// Queue is a priority queue with its first element at index 0. The zero value is empty.
type Queue[T Element[T]] []T

// Add inserts an element that is in no queue.
func (q *Queue[T]) Add(x T) { heap.Push((*elements[T])(q), x) }

// Remove takes an element out of the queue.
func (q *Queue[T]) Remove(x T) { heap.Remove((*elements[T])(q), x.place().number-1) }

// Fix moves an element whose order has changed.
func (q *Queue[T]) Fix(x T) { heap.Fix((*elements[T])(q), x.place().number-1) }

// TakeFirst removes and returns the first element. The queue must not be empty.
func (q *Queue[T]) TakeFirst() T {
	first := (*q)[0]
	q.Remove(first)
	return first
}

// elements implements heap.Interface.
type elements[T Element[T]] []T

func (e elements[T]) Len() int           { return len(e) }
func (e elements[T]) Less(i, j int) bool { return e[i].Before(e[j]) }

func (e elements[T]) Swap(i, j int) {
	e[i], e[j] = e[j], e[i]
	e[i].place().number, e[j].place().number = i+1, j+1
}

func (e *elements[T]) Push(x any) {
	element, _ := x.(T)
	*e = append(*e, element)
	element.place().number = len(*e)
}

func (e *elements[T]) Pop() any {
	last := len(*e) - 1
	(*e)[last].place().number = 0
	clear((*e)[last:])
	*e = (*e)[:last]
	return nil
}
