package backup

import (
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/logentry"
)

// A restore should apply the log for ten minutes at most. A base is due at half of that, since the log grows during its
// upload. The costs are those of a slow machine and a distant bucket.
const (
	maxReplay        = 5 * time.Minute
	replayPerSegment = 2 * time.Millisecond
	replayPerCommand = 50 * time.Microsecond
	replayPerByte    = 30 * time.Nanosecond
)

// replayTime estimates the time that a restore needs for a segment.
func replayTime(entries []cluster.RawEntry) time.Duration {
	total := replayPerSegment
	for _, raw := range entries {
		total += time.Duration(len(raw.Data)) * replayPerByte
		e, _ := logentry.Decode(raw.Index, raw.Data) // the store has applied it
		for _, g := range e.Groups {
			total += time.Duration(len(g.Commands)) * replayPerCommand
		}
	}
	return total
}
