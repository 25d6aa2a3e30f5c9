package push

import (
	"math"
	"time"

	"github.com/madang-chat/madang/internal/priority"
)

// place is where a job or a room stands in a queue.
type place struct {
	priority.Place
	order time.Duration // the lowest comes first
}

// Before implements priority.Element.
func (j *job) Before(other *job) bool { return j.order < other.order }

// Before implements priority.Element.
func (r *room) Before(other *room) bool { return r.order < other.order }

func (p *place) queuePlace() *place { return p }

type queued[T any] interface {
	priority.Element[T]
	queuePlace() *place
}

func enqueue[T queued[T]](q *priority.Queue[T], x T, order time.Duration) {
	x.queuePlace().order = order
	q.Add(x)
}

// firstOrder returns the lowest order, or the highest possible one if the queue is empty.
func firstOrder[T queued[T]](q priority.Queue[T]) time.Duration {
	if len(q) == 0 {
		return math.MaxInt64
	}
	return q[0].queuePlace().order
}
