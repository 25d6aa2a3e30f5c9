package gate

import (
	"time"

	"github.com/madang-chat/madang/internal/priority"
)

// step is a part of a start that waits for its turn.
type step struct {
	start  *Start
	queue  *priority.Queue[*step]
	answer func(error) // It is called once, with nil if the turn has come.

	// Admission.mu guards these fields.
	since time.Time
	late  *time.Timer
	priority.Place
}

// Before puts the steps of the oldest start first.
func (s *step) Before(other *step) bool { return s.start.number < other.start.number }

// queue has the steps of one kind.
type queue = priority.Queue[*step]
