package owner

import (
	"context"
	"io"
	"log/slog"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

// bucket is a Place in memory.
type bucket struct {
	names  sync.Map
	isDown atomic.Bool
}

func (b *bucket) Put(_ context.Context, name string, _ io.Reader, _ int64) error {
	b.names.Store(name, true)
	return nil
}

func (b *bucket) Delete(_ context.Context, name string) error {
	b.names.Delete(name)
	return nil
}

func (b *bucket) List(_ context.Context, _ string, f func(string, int64, time.Time)) error {
	if b.isDown.Load() {
		return io.ErrUnexpectedEOF
	}
	for name := range b.names.Range {
		f(path.Base(name.(string)), 0, time.Time{})
	}
	return nil
}

// leader renews the marker of a cluster.
type leader struct {
	*Keeper
	t    *testing.T
	self storage.ClusterIdentity
	stop context.CancelFunc
}

func (l *leader) ClusterIdentity() (storage.ClusterIdentity, error) { return l.self, nil }
func (*leader) LogTime() int64                                      { return time.Now().UnixMilli() }
func (*leader) DestructionHeld() bool                               { return false }

func start(t *testing.T, p Place, self storage.ClusterIdentity) *leader {
	ctx, stop := context.WithCancel(t.Context())
	l := &leader{t: t, self: self, stop: stop}
	l.Keeper = &Keeper{Place: p, Store: l, Clock: l, Logger: slog.New(slog.DiscardHandler), Presume: PresumeForFiles}
	go l.Run(ctx, "")
	sim.Sleep(t, time.Second)
	return l
}

func (l *leader) successor(id string, lineage storage.Lineage) *leader {
	lineage.BeganAt = l.LogTime()
	predecessors := append(slices.Clone(l.self.Predecessors), l.self.ID)
	return start(l.t, l.Place, storage.ClusterIdentity{ID: id, Predecessors: predecessors, Lineage: lineage})
}

func (l *leader) restore(id string) *leader { return l.successor(id, storage.Lineage{}) }

func (l *leader) view() *View {
	v, err := l.Look(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	return v
}

func (l *leader) expectOwner(after time.Duration, want string, wantsAdmin bool) {
	l.t.Helper()
	sim.Sleep(l.t, after)
	v := l.view()
	if reason, needsAdmin := v.Reason(); v.Owner.Cluster != want || needsAdmin != wantsAdmin {
		l.t.Fatalf("the owner is %q, want %q: %s", v.Owner.Cluster, want, reason)
	}
}

func TestTakeoverNeedsADayWithoutTheOwner(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		b := new(bucket)
		original := start(t, b, storage.ClusterIdentity{ID: "a"})
		restored := original.restore("b")
		drill := restored.restore("c")
		restored.expectOwner(2*Patience, "a", false)
		b.isDown.Store(true)
		sim.Sleep(t, 2*Patience)
		b.isDown.Store(false)
		restored.expectOwner(time.Hour, "a", false)
		original.stop()
		restored.expectOwner(Patience-renewEvery, "a", false)
		drill.expectOwner(2*renewEvery+confirmTime, "b", false)
		start(t, b, original.self).expectOwner(2*Patience, "b", true)
		if markers := restored.view().Markers; len(markers) != 3 {
			t.Errorf("three clusters have the markers %v", markers)
		}
		start(t, b, storage.ClusterIdentity{ID: "unrelated"}).expectOwner(0, "unrelated", false)
	})
}

func TestAdminChoosesBetweenTwoSuccessors(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		original := start(t, new(bucket), storage.ClusterIdentity{ID: "a"})
		staging := original.restore("b")
		original.stop()
		successor := original.restore("c")
		successor.expectOwner(2*Patience, "a", true)
		if err := successor.TakeOver(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
		staging.expectOwner(2*Patience, "c", true)
	})
}

func TestMovePassesOnOnlyWhatTheOldClusterOwns(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		original := start(t, new(bucket), storage.ClusterIdentity{ID: "a"})
		shop := NamespaceSubject(original.self, "shop", storage.Placement{})
		move := func(from *leader, id string) *leader {
			return from.successor(id, storage.Lineage{Subjects: []string{shop}, MovedFrom: from.self.ID})
		}
		move(original.restore("b"), "c").expectOwner(2*Patience, "a", false)
		move(original, "d").expectOwner(0, "d", false)
		anew := NamespaceSubject(original.self, "shop", storage.Placement{Creation: 1})
		if v := original.view(); v.OwnsNamespace(shop) || !v.OwnsNamespace(anew) {
			t.Error("the old cluster must own only a new namespace with that name")
		}
	})
}
