package alert

import "time"

// overloadMemory is how long the alert outlasts the overload, so that a load near the capacity opens it only once.
const overloadMemory = time.Minute

// overload finds out whether messages wait for the log for most of the time.
type overload struct {
	waited    time.Duration // Facts.WritersWaited at the last evaluation
	checkedAt time.Time
	wasBusy   bool // at the last evaluation
	lastAt    time.Time
}

// update reports whether the node is overloaded. That takes two busy evaluations in a row, so a burst or an election
// does not count. Nor does the wait at a node that takes no writes, which has its own alert.
func (o *overload) update(waited time.Duration, takesWrites bool, now time.Time) bool {
	if elapsed := now.Sub(o.checkedAt); elapsed >= evaluateEvery/2 {
		isBusy := takesWrites && waited-o.waited > elapsed*3/4
		if isBusy && o.wasBusy {
			o.lastAt = now
		}
		o.waited, o.checkedAt, o.wasBusy = waited, now, isBusy
	}
	return now.Sub(o.lastAt) < overloadMemory
}
