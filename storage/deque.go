package storage

// dequeChunk is the number of items in one chunk of a deque.
const dequeChunk = 512

// deque is a first-in-first-out list with access by index. It grows by whole chunks and moves at most one of them, so an
// append costs the same at any length. A slice would copy all items when it grows, while publishers wait. The zero
// value is empty.
type deque[T any] struct {
	front  []T   // the oldest items; it grows on demand, because most lists are short
	chunks [][]T // the items after front; all but the last are full
}

func (q *deque[T]) len() int {
	if last := len(q.chunks) - 1; last >= 0 {
		return len(q.front) + last*dequeChunk + len(q.chunks[last])
	}
	return len(q.front)
}

func (q *deque[T]) place(i int) *T {
	if i < len(q.front) {
		return &q.front[i]
	}
	i -= len(q.front)
	return &q.chunks[i/dequeChunk][i%dequeChunk]
}

// at returns item i, counted from the oldest.
func (q *deque[T]) at(i int) T { return *q.place(i) }

// set replaces item i.
func (q *deque[T]) set(i int, v T) { *q.place(i) = v }

func (q *deque[T]) push(v T) {
	switch last := len(q.chunks) - 1; {
	case last < 0 && len(q.front) < dequeChunk:
		q.front = append(q.front, v)
	case last < 0 || len(q.chunks[last]) == dequeChunk:
		q.chunks = append(q.chunks, append(make([]T, 0, dequeChunk), v))
	default:
		q.chunks[last] = append(q.chunks[last], v)
	}
}

// pop removes the oldest item. The deque must not be empty.
func (q *deque[T]) pop() {
	clear(q.front[:1])
	switch q.front = q.front[1:]; {
	case len(q.front) > 0:
	case len(q.chunks) == 0:
		*q = deque[T]{}
	default:
		q.front, q.chunks[0] = q.chunks[0], nil
		q.chunks = q.chunks[1:]
	}
}
