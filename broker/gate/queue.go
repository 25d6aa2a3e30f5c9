package gate

import "time"

// step is a part of a start that waits for its turn.
type step struct {
	start  *Start
	queue  *queue
	answer func(error) // It is called once, with nil if the turn has come.

	// Admission.mu guards these fields.
	since    time.Time
	late     *time.Timer
	index    int
	isQueued bool
}

func (s *step) isBefore(other *step) bool { return s.start.number < other.start.number }

// queue is a heap.Interface whose first step belongs to the oldest start.
type queue struct{ steps []*step }

func (q *queue) first() *step {
	if len(q.steps) == 0 {
		return nil
	}
	return q.steps[0]
}

func (q *queue) Len() int           { return len(q.steps) }
func (q *queue) Less(i, j int) bool { return q.steps[i].isBefore(q.steps[j]) }

func (q *queue) Swap(i, j int) {
	q.steps[i], q.steps[j] = q.steps[j], q.steps[i]
	q.steps[i].index, q.steps[j].index = i, j
}

func (q *queue) Push(x any) {
	s := x.(*step)
	s.index, s.isQueued = len(q.steps), true
	q.steps = append(q.steps, s)
}

func (q *queue) Pop() any {
	last := len(q.steps) - 1
	s := q.steps[last]
	s.isQueued = false
	q.steps[last], q.steps = nil, q.steps[:last]
	return s
}
