package backup

import (
	"context"
	"errors"

	"github.com/madang-chat/madang/storage/owner"
)

// Each cluster owns the timeline that it writes, and its marker names that timeline. The owner of the backup also owns
// the shared objects, and the timelines that no cluster writes any more.
const markerSubject = "backup"

// Owners returns the keeper of the backup's markers.
func (w *Writer) Owners() *owner.Keeper {
	return &owner.Keeper{
		Key: "backup.url", Place: w.Target, Store: w.Store, Clock: w.Node, Logger: w.Logger, Presume: w.presumeOwner,
	}
}

// presumeOwner implements owner.Keeper.Presume. An original below level 5 writes no marker, but a segment each minute.
func (w *Writer) presumeOwner(ctx context.Context, v *owner.View) (string, owner.Marker, error) {
	presumed := owner.Marker{Cluster: v.Self.ID}
	all, err := w.ownTimelines(ctx)
	if _, isMarked := v.Markers.Owner(markerSubject); isMarked || v.Origin() == v.Self.ID {
		return markerSubject, presumed, err
	}
	hasOlder := len(all) > 1 || (len(all) == 1 && all[0].start() < v.Self.Lineage.BeganAt)
	if !hasOlder && len(v.Markers) == 0 { // this cluster is the first at this place
		return markerSubject, presumed, err
	}
	presumed.Cluster = v.Origin()
	for i := 0; i < len(all) && err == nil; i++ {
		if _, isMarked := writerOf(v.Markers, all[i]); !isMarked {
			var head segment
			head, err = all[i].head(ctx)
			presumed.Renewed = max(presumed.Renewed, head.time)
		}
	}
	return markerSubject, presumed, err
}

// writerOf returns the marker of the cluster that writes a timeline.
func writerOf(all owner.Markers, l timeline) (owner.Marker, bool) {
	return all.Find(func(m owner.Marker) bool { return m.Timeline == l.name })
}

// isInUse reports whether another cluster may still write a timeline whose last segment has a time. The takeover of an
// admin says that the clusters that had stopped by then are gone.
func isInUse(v *owner.View, l timeline, lastWrite int64) bool {
	if v.Now-lastWrite < runningAge.Milliseconds() {
		return true
	}
	m, isMarked := writerOf(v.Markers, l)
	isDismissed := v.Owner.IsByAdmin && lastWrite <= v.Owner.Since
	return isMarked && m.Cluster != v.Self.ID && !m.IsStill(v.Now) && !isDismissed
}

// TimelineOf returns the name of the timeline that a cluster writes, or "" if it has no marker.
func TimelineOf(ctx context.Context, t Target, cluster string) (string, error) {
	markers, err := owner.Read(ctx, t)
	m, _ := markers.Of(markerSubject, cluster)
	return m.Timeline, err
}

// CheckUnused returns an error unless a new cluster can write its backup to a target.
func CheckUnused(ctx context.Context, t Target) error {
	switch all, err := listTimelines(ctx, t); {
	case err != nil:
		return err
	case len(all) > 0:
		return errors.New("has the backup of another cluster; choose an empty directory or prefix")
	}
	return owner.CheckAccess(ctx, t)
}

// checkListing returns an error unless the bucket lists what it stores, because a restore finds objects only that way.
func (w *Writer) checkListing(ctx context.Context) error {
	place := Unwrap(w.Target)
	if _, isDirectory := place.(*Mount); isDirectory {
		return nil
	}
	return owner.CheckListing(ctx, place)
}
