package alert

import "time"

// RefusalMemory is how long an alert outlasts the last refusal. Libraries wait up to 30 s before their next attempt.
const RefusalMemory = time.Minute

// Refusals counts the clients that a node has turned away since its start.
type Refusals struct {
	Busy uint64 // They got no turn.
	Full uint64 // The node had reached limits.connections.
}

// recentRefusals records when each count has last risen.
type recentRefusals struct {
	counts         Refusals
	busyAt, fullAt time.Time
}

// update returns the text of the alert, or "" if the node has not refused a client lately.
func (r *recentRefusals) update(counts Refusals, now time.Time) string {
	if counts.Busy > r.counts.Busy {
		r.busyAt = now
	}
	if counts.Full > r.counts.Full {
		r.fullAt = now
	}
	r.counts = counts
	switch {
	case now.Sub(r.fullAt) < RefusalMemory:
		return "The node turns clients away, because it has reached limits.connections or its limit of open files. " +
			"Raise that limit, or add a node."
	case now.Sub(r.busyAt) < RefusalMemory:
		return "The node turns clients away, because they arrive faster than it can admit them. They try again. " +
			"If this lasts, add processors or a node."
	}
	return ""
}
