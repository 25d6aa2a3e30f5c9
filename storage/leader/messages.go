package leader

import (
	"context"
	"errors"
)

// workOnMessages deletes the messages that mutes and bans cover. The deletions take turns, and a failed one waits for
// the next check. Those of a paused namespace wait too, or continue in its new cluster.
func (d *Deletions) workOnMessages(ctx context.Context) {
	for hasProgress := true; hasProgress; {
		hasProgress = false
		pages, err := d.Store.BulkDeletions(deletionsAtOnce)
		if err != nil {
			d.Logger.Error("read the deletions of messages", "err", err)
		}
		for _, page := range pages {
			if place := d.Store.Placement(page.Room.NS); !place.IsServed() {
				continue
			}
			if err = d.Store.FillPage(page); err == nil {
				err = d.propose(ctx, page)
			}
			switch {
			case err == nil:
				hasProgress = true
			case errors.Is(err, errNotLeader), ctx.Err() != nil:
				return
			case !errors.Is(err, errRefused): // Apply refuses a page if the namespace has just been paused.
				d.Logger.Error("delete the messages of a muted or banned user", "room", page.Room.Room, "err", err)
			}
		}
	}
}
