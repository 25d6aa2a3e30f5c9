package backup

import (
	"bytes"
	"context"
	"math"
	"path"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/storage/owner"
)

// clockSkew is how far the target's clock may differ. S3 refuses requests beyond it.
const clockSkew = 15 * time.Minute

// pruner deletes what no kept moment needs. Manifests go first, so an interruption leaves no base without its parts.
type pruner struct {
	own     timeline
	owners  *owner.Keeper
	isSwept bool // no base was deleted since the last search for unused objects
}

// prune keeps all moments from cutoff on, and always the newest base. Unless this cluster owns the backup, it deletes
// only manifests and segments of its own timeline.
func (p *pruner) prune(ctx context.Context, cutoff int64) error {
	if err := p.pruneTimeline(ctx, p.own, cutoff, false); err != nil {
		return err
	}
	v, err := p.owners.Look(ctx)
	if err != nil || !v.IsOwner() {
		return err
	}
	all, err := listTimelines(ctx, p.own.target)
	if err != nil {
		return err
	}
	if maySweep, err := p.pruneOthers(ctx, v, all, cutoff); err != nil || !maySweep || p.isSwept {
		return err
	}
	err = deleteUnused(ctx, p.own.target, all, cutoff)
	p.isSwept = err == nil
	return err
}

// pruneOthers prunes the timelines that no cluster writes any more. It reports whether unused objects may go. They
// must stay while another cluster writes its first base, which reuses objects that no manifest may list any more.
func (p *pruner) pruneOthers(ctx context.Context, v *owner.View, all []timeline, cutoff int64) (bool, error) {
	ownBases, err := p.own.bases(ctx)
	if err != nil {
		return false, err
	}
	maySweep := true
	for _, l := range all {
		if l.name == p.own.name {
			continue
		}
		head, err := l.head(ctx)
		switch {
		case err != nil:
		case !isInUse(v, l, head.time):
			err = p.pruneTimeline(ctx, l, cutoff, len(ownBases) > 0 && head.time < cutoff)
		case v.Now-l.start() < owner.Patience.Milliseconds():
			var bases []base
			bases, err = l.bases(ctx)
			maySweep = maySweep && len(bases) > 0
		}
		if err != nil {
			return false, err
		}
	}
	return maySweep, nil
}

func (p *pruner) pruneTimeline(ctx context.Context, l timeline, cutoff int64, hasExpired bool) error {
	bases, err := l.bases(ctx)
	for err == nil && (hasExpired && len(bases) > 0 || len(bases) > 1 && bases[1].time <= cutoff) {
		err = l.target.Delete(ctx, l.baseName(bases[0]))
		bases, p.isSwept = bases[1:], false
	}
	if err != nil {
		return err
	}
	if len(bases) > 0 {
		cutoff = bases[0].time
	}
	_ = l.deleteProofs(ctx, cutoff) // a proof without its base does not count, so a failure must not stop the pruning
	hours, err := l.hours(ctx)
	for i := 0; err == nil && i < len(hours) && (hasExpired || hours[i] < firstHour(cutoff)); i++ {
		var segments []segment
		if segments, err = l.segments(ctx, hours[i]); err == nil {
			err = deleteAll(ctx, l.target, segments, l.segmentName)
		}
	}
	return err
}

// deleteUnused deletes the objects that are older than all bases, and in none of them. A newer object may belong to an
// entry of the log, or to an unfinished base.
func deleteUnused(ctx context.Context, t Target, timelines []timeline, cutoff int64) error {
	used, oldest := map[objectID]bool{}, int64(math.MaxInt64)
	for _, l := range timelines {
		bases, err := l.bases(ctx)
		for i := 0; i < len(bases) && err == nil; i++ {
			oldest, err = min(oldest, bases[i].time), markUsed(ctx, l, bases[i], used)
		}
		if err != nil {
			return err
		}
	}
	before := time.UnixMilli(min(oldest, cutoff)).Add(-clockSkew)
	var unused []string
	err := eachObject(ctx, t, func(id objectID, _ int64, modified time.Time) {
		if !used[id] && modified.Before(before) {
			unused = append(unused, id.name())
		}
	})
	if err == nil {
		err = t.List(ctx, unfinishedDir, func(name string, _ int64, modified time.Time) {
			if modified.Before(before) {
				unused = append(unused, path.Join(unfinishedDir, name))
			}
		})
	}
	if err != nil {
		return err
	}
	return deleteAll(ctx, t, unused, path.Clean)
}

func markUsed(ctx context.Context, l timeline, b base, used map[objectID]bool) error {
	m, err := l.manifest(ctx, b)
	if err != nil {
		return err
	}
	var ids bytes.Buffer
	if err := m.Uploads.download(ctx, l.target, m.Uploads.ID.name(), &ids); err != nil {
		return err
	}
	used[m.Uploads.ID] = true
	for chunk := range slices.Chunk(ids.Bytes(), len(objectID{})) {
		var id objectID
		copy(id[:], chunk)
		used[id] = true
	}
	for _, c := range m.Store {
		used[c.ID] = true
	}
	return nil
}

func deleteAll[T any](ctx context.Context, t Target, items []T, nameOf func(T) string) error {
	deletions, ctx := errgroup.WithContext(ctx)
	deletions.SetLimit(transfers)
	for _, item := range items {
		deletions.Go(func() error { return t.Delete(ctx, nameOf(item)) })
	}
	return deletions.Wait()
}
