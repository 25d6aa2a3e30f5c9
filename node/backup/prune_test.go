package backup

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/owner"
)

// sharer is a cluster that writes a timeline to a shared directory.
type sharer struct {
	pruner
	t  *testing.T
	id string
}

func (s *sharer) ClusterIdentity() (storage.ClusterIdentity, error) {
	return storage.ClusterIdentity{ID: s.id}, nil
}
func (*sharer) LogTime() int64        { return time.Now().UnixMilli() }
func (*sharer) DestructionHeld() bool { return false }

func newSharer(t *testing.T, dir Dir, id string) *sharer {
	s := &sharer{t: t, id: id}
	s.own = timeline{target: dir, name: "0123456789abcdef-" + time.Now().UTC().Format(startLayout)}
	s.owners = &owner.Keeper{Place: dir, Store: s, Clock: s, Logger: slog.New(slog.DiscardHandler)}
	s.owners.Presume = func(context.Context, *owner.View) (string, owner.Marker, error) {
		return markerSubject, owner.Marker{Cluster: id}, nil
	}
	s.runFor(time.Second)
	return s
}

func (s *sharer) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// runFor renews the marker for a time, and then writes a segment.
func (s *sharer) runFor(d time.Duration) {
	ctx, cancel := context.WithTimeout(s.t.Context(), d)
	defer cancel()
	s.owners.Run(ctx, s.own.name)
	s.must(putRecord(s.t.Context(), s.own.target, s.own.segmentName(segment{time: s.LogTime()}), ""))
}

// writeBase writes a base with one object of its own, and lets two hours pass.
func (s *sharer) writeBase() {
	s.runFor(time.Second)
	ctx, dir, name := s.t.Context(), s.own.target.(Dir), s.own.baseName(base{time: s.LogTime()})
	c := contentOf("", []byte(name))
	s.must(errors.Join(dir.Put(ctx, c.ID.name(), strings.NewReader(name), c.Size),
		os.Chtimes(dir.path(c.ID.name()), time.Now(), time.Now()), putRecord(ctx, dir, name, &manifest{Uploads: c})))
	sim.Sleep(s.t, 2*time.Hour)
}

// expectPruned prunes with a retention of one hour, and counts what all timelines have left.
func (s *sharer) expectPruned(wantBases, wantObjects int) {
	s.t.Helper()
	ctx, objects := s.t.Context(), 0
	s.must(s.prune(ctx, s.LogTime()-time.Hour.Milliseconds()))
	catalog, err := ReadCatalog(ctx, s.own.target, "")
	s.must(errors.Join(err, eachObject(ctx, s.own.target, func(objectID, int64, time.Time) { objects++ })))
	if len(catalog.chains) != wantBases || objects != wantObjects {
		s.t.Fatalf("%d bases and %d objects are left, want %d and %d", len(catalog.chains), objects, wantBases, wantObjects)
	}
}

func TestShortRetentionCutsTheOriginalOnlyAfterATakeover(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		dir := Dir(t.TempDir())
		original := newSharer(t, dir, "a")
		restored := newSharer(t, dir, "b")
		for _, s := range []*sharer{original, original, restored, restored} {
			s.writeBase()
		}
		restored.expectPruned(3, 4)
		sim.Sleep(t, owner.Patience)
		restored.runFor(6 * time.Minute)
		restored.expectPruned(1, 1)
	})
}

func TestOwnerKeepsWhatACopyNeedsForADay(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		dir := Dir(t.TempDir())
		original := newSharer(t, dir, "a")
		original.writeBase()
		original.writeBase()
		drill := newSharer(t, dir, "b")
		original.expectPruned(1, 2) // the first base of the drill may use any object
		drill.writeBase()
		drill.writeBase()
		original.expectPruned(3, 3)
		sim.Sleep(t, owner.Patience)
		original.writeBase()
		original.expectPruned(1, 1)
	})
}
