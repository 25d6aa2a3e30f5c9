package backup

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/madang-chat/madang/storage"
)

// laterPlan returns the plan for the newest state that follows a moment. That state can be of a cluster that was
// restored since. If its bases are damaged, the plan falls back on those of the moment.
func (c *Catalog) laterPlan(p *Plan) *Plan {
	later := &Plan{at: p.chains[len(p.chains)-1].end, isLatest: true, chains: slices.Clone(p.chains)}
	timelines := []timeline{p.chains[0].timeline}
	if production, isCertain := c.production(math.MaxInt64); isCertain {
		timelines = append(timelines, production.timeline)
	}
	for _, ch := range c.chains {
		if ch.base.time > p.at && slices.Contains(timelines, ch.timeline) {
			later.at, later.chains = ch.end, append(later.chains, ch)
		}
	}
	return later
}

// IgnoreLater makes RestoreLater do nothing.
func (p *Plan) IgnoreLater() { p.later = nil }

// RestoreLater creates the newest store after the moment in o.Dir, as far as the backup is intact. It reports whether
// there is one, and up to which time the backup was read. work is the directory of the call of Resume.
func (p *Plan) RestoreLater(
	ctx context.Context, o storage.Options, work string,
) (until time.Time, isRestored bool, err error) {
	if p.later == nil {
		return p.Time(), false, nil
	}
	o.Logger.Info("reading the backup after the moment, to keep its revocations")
	if err := os.RemoveAll(o.Dir); err != nil { // left by an interrupted call
		return until, false, err
	}
	newest := Plan{at: p.later.at, isLatest: true, isLater: true, chains: p.later.chains[len(p.later.chains)-1:]}
	ownWork := filepath.Join(work, "later")
	if err := newest.chains[0].copyProgress(o, work, ownWork); err != nil {
		return until, false, err
	}
	if _, err = newest.Resume(ctx, o, ownWork); !isUnusable(err) {
		return newest.Time(), err == nil, err
	}
	o.Logger.Warn("a part of the backup after the moment cannot be read; the restore uses what is intact", "err", err)
	if _, err := p.later.Restore(ctx, o); err != nil && !isUnusable(err) {
		return until, false, err
	}
	store, err := storage.Open(o)
	if err != nil {
		return until, false, errors.Join(err, errors.New("add --ignore-later to restore without later revocations"))
	}
	_, reached := store.Applied()
	return time.UnixMilli(max(reached, p.at)), reached > p.at, store.Close()
}

// copyProgress saves a second download of a base. It copies the chain's store between two work directories, if only the
// first has one.
func (c *chain) copyProgress(o storage.Options, from, to string) error {
	o.Dir = c.storeDir(from)
	_, fromErr := os.Stat(o.Dir)
	if _, toErr := os.Stat(c.storeDir(to)); fromErr != nil || toErr == nil {
		return nil //nolint:nilerr // there is nothing to copy
	}
	store, err := storage.Open(o)
	if err != nil {
		return err
	}
	return errors.Join(store.Checkpoint(c.storeDir(to)), store.Close())
}
