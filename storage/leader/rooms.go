package leader

import (
	"context"
	"errors"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func (d *Deletions) workOnRooms(ctx context.Context) {
	if err := d.emptyRooms(ctx); err != nil && !errors.Is(err, errNotLeader) && ctx.Err() == nil {
		d.Logger.Error("remove the members of a deleted room", "err", err)
	}
}

// emptyRooms removes the members of deleted rooms, which take turns. Each page waits for its follow-ups, since those of
// other rooms queue behind them.
func (d *Deletions) emptyRooms(ctx context.Context) error {
	last := map[storage.RoomKey]string{} // a read from the beginning would step over the tombstones of all earlier pages
	for {
		rooms, err := d.Store.RoomDeletions(deletionsAtOnce)
		if err != nil || len(rooms) == 0 {
			return err
		}
		for _, k := range rooms {
			page, err := d.Store.NextRemoval(k, last[k])
			if err != nil {
				return err
			}
			if delete(last, k); len(page.Users) == storage.MaxPageUsers {
				last[k] = page.Users[len(page.Users)-1]
			}
			if err := d.propose(ctx, page); err != nil {
				return err
			}
			if err := d.waitForOutbox(ctx); err != nil {
				return err
			}
		}
	}
}

// fillChildren copies the users of parents to their new children, which take turns. Each page waits for its follow-ups.
func (d *Deletions) fillChildren(ctx context.Context) time.Duration {
	for pause := never; ; {
		rooms, err := d.Store.FillingRooms(deletionsAtOnce)
		if err != nil {
			d.Logger.Error("read the children that need members", "err", err)
			return defaultEvery
		}
		isIdle := true
		for _, k := range rooms {
			err := d.propose(ctx, &command.FillChild{Room: k})
			if errors.Is(err, errRefused) { // The namespace is paused, or its new cluster continues.
				pause = defaultEvery
				continue
			}
			if err != nil || d.waitForOutbox(ctx) != nil {
				return time.Second
			}
			isIdle = false
		}
		if isIdle {
			return pause
		}
	}
}
