package leader

import (
	"context"
	"errors"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// workOnMessages deletes the messages that mutes, bans and clears cover. The deletions take turns, and a failed one
// waits for the next check. Those of a paused namespace wait too, or continue in its new cluster.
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
			if room, _ := d.Store.PeekRoom(page.Room); room != nil && room.IsOnHold() { // FillPage reports a failed read.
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
			case !errors.Is(err, errRefused): // Apply refuses a page after a new pause or hold.
				d.Logger.Error("delete the messages that a moderator's action covers", "room", page.Room.Room, "err", err)
			}
		}
	}
}

// publishEvery spaces the pages of a room, so that its readers get at most 32 of these deletions a second.
const publishEvery = 2 * time.Second

// publishDeletions appends the entries for the messages that clears have erased.
func (d *Deletions) publishDeletions(ctx context.Context) {
	for {
		pages, err := d.Store.UnpublishedDeletions()
		if err != nil {
			d.Logger.Error("read the cleared messages", "err", err)
		}
		if len(pages) == 0 {
			return
		}
		for _, page := range pages {
			if place := d.Store.Placement(page.Room.NS); place.IsServed() {
				_ = d.propose(ctx, page) // The next round retries, since the page stays.
			}
		}
		if !clock.Sleep(ctx, publishEvery) {
			return
		}
	}
}
