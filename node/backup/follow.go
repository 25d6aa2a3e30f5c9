package backup

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/storage"
)

// Origin says from which timeline a store was restored, so that Follow can continue it.
type Origin struct {
	Timeline string
	Index    uint64 // the store has all entries up to it
}

// Origin returns the origin of the store that Restore makes.
func (p *Plan) Origin() Origin {
	c := &p.chains[len(p.chains)-1]
	return Origin{c.timeline.name, c.last}
}

// Follow applies the entries that a timeline has got since the last entry of a store. It lists only the hours from that
// entry on. It returns ErrNotKept if the timeline lacks some of them.
func Follow(ctx context.Context, t Target, o Origin, store *storage.Store) error {
	l := timeline{target: t, name: o.Timeline}
	applied, at := store.Applied()
	c, err := l.chainAfter(ctx, base{index: max(o.Index, applied), time: at})
	if err != nil {
		return err
	}
	if c.gap != "" {
		return fmt.Errorf("%w: it has the log up to %s%s", ErrNotKept, formatTime(c.end), c.gap)
	}
	p := Plan{isLatest: true}
	return p.applySegments(ctx, &c, store, slog.New(slog.DiscardHandler))
}

// Uploads returns the uploaded files of a backup.
func Uploads(t Target) archive.Source { return uploadSource{t} }
