package leader

import (
	"context"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// reportAge is how long the reports of a message are kept after the newest one.
const reportAge = 90 * 24 * time.Hour

// dropReports removes old reports with their copies of the message, whether they are resolved or not. It reads them only when one
// can be due.
func (d *Duties) dropReports(ctx context.Context) {
	age, now := reportAge.Milliseconds(), d.Cluster.LogTime()
	if now <= d.reportsDue && d.reportsDue <= now+age { // A later time is from before a correction.
		return
	}
	oldest, err := d.Store.OldReports(now-age, func(k storage.RoomKey, seqs []uint64) bool {
		_, ok := d.destroy(ctx, &command.DropReports{Room: k, Seqs: seqs, MaxAge: age})
		return ok
	})
	if err != nil {
		d.Logger.Error("remove old reports", "err", err)
		return
	}
	d.reportsDue = min(oldest, now) + age
}
