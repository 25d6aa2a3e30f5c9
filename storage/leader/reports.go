package leader

import (
	"context"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// reportAge is how long the reports of a message are kept after the newest one.
const reportAge = 90 * 24 * time.Hour

// dropReports removes old reports with their copies of the message, whether they are resolved or not.
func (d *Duties) dropReports(ctx context.Context) {
	age := reportAge.Milliseconds()
	err := d.Store.OldReports(d.Cluster.LogTime()-age, func(k storage.RoomKey, seqs []uint64) bool {
		_, ok := d.destroy(ctx, &command.DropReports{Room: k, Seqs: seqs, MaxAge: age})
		return ok
	})
	if err != nil {
		d.Logger.Error("remove old reports", "err", err)
	}
}
