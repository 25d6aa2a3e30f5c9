package leader

import (
	"context"
	"time"

	"github.com/madang-chat/madang/storage/command"
)

// finishCorrection proposes the remaining pages of a correction of log time.
func (d *Duties) finishCorrection(ctx context.Context) time.Duration {
	state, err := d.Store.TimeCorrection()
	if err != nil {
		d.report(ctx, "correct the times of records", err)
		return time.Minute
	}
	if state.Next == nil {
		return never
	}
	d.propose(ctx, &command.CorrectTime{})
	return time.Second // An applied page starts the next run at once.
}
