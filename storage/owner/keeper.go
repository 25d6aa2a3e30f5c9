package owner

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

const (
	renewEvery = 10 * time.Minute
	retryEvery = time.Minute
	logEvery   = time.Hour
	// confirmTime is how long a cluster watches a still marker. After a common outage, the owner renews it meanwhile.
	confirmTime = 5 * time.Minute
	// neverStill is Marker.Renewed of an owner that may run without writing a marker.
	neverStill = math.MaxInt64
)

// Store is the part of storage.Store that a Keeper needs.
type Store interface {
	ClusterIdentity() (storage.ClusterIdentity, error)
}

// Clock is the part of cluster.Node that a Keeper needs.
type Clock interface {
	LogTime() int64
	DestructionHeld() bool
}

// Keeper reads and writes the markers of one place for this cluster. It is safe for concurrent use.
type Keeper struct {
	Key    string // of the place in the configuration
	Place  Place
	Store  Store
	Clock  Clock
	Logger *slog.Logger

	// Presume returns the subject of this cluster, and its owner for the case that no marker names one.
	Presume func(context.Context, *View) (subject string, presumed Marker, err error)
}

// View has the markers of a place at one moment.
type View struct {
	Markers Markers
	Self    storage.ClusterIdentity
	Now     int64
	Subject string
	Owner   Marker
}

// IsOwner reports whether this cluster may delete the objects.
func (v *View) IsOwner() bool { return v.Owner.Cluster == v.Self.ID }

// Origin returns the id of the cluster that began empty, and from which this one descends. It may be this one.
func (v *View) Origin() string { return v.Self.Origin() }

// Look reads the markers.
func (k *Keeper) Look(ctx context.Context) (_ *View, err error) {
	v := &View{Now: k.Clock.LogTime()}
	if v.Self, err = k.Store.ClusterIdentity(); err != nil {
		return nil, err
	}
	if v.Markers, err = Read(ctx, k.Place); err != nil {
		return nil, err
	}
	if v.Subject, v.Owner, err = k.Presume(ctx, v); err != nil {
		return nil, err
	}
	if marked, ok := v.Markers.Owner(v.Subject); ok {
		v.Owner = marked
	}
	return v, nil
}

// hasRival reports whether another running cluster waits for the same owner. Only an admin knows which of the two is
// production. A copy of this cluster is no rival.
func (v *View) hasRival() bool {
	return slices.ContainsFunc(v.Markers, func(m Marker) bool {
		sharesObjects := m.Subject == v.Subject || m.Subject == v.Owner.Subject
		isThird := m.Cluster != v.Self.ID && m.Cluster != v.Owner.Cluster
		return sharesObjects && isThird && m.Parent != v.Self.ID && !m.IsStill(v.Now)
	})
}

// Reason says why this cluster is not the owner, and whether an admin should decide. It returns "" for the owner.
func (v *View) Reason() (text string, needsAdmin bool) {
	switch {
	case v.IsOwner():
		return "", false
	case v.Owner.Renewed == neverStill:
		return "the original was below level 5, so no marker shows whether it still runs", true
	case v.Owner.IsStill(v.Now) && v.hasRival():
		return "the owner has stopped, but another cluster with the same data waits too", true
	}
	lastSign := time.UnixMilli(v.Owner.Renewed).UTC().Format(time.RFC3339)
	if !slices.Contains(v.Self.Predecessors, v.Owner.Cluster) {
		return "another cluster has taken over, and was running at " + lastSign, true
	}
	return "the original may still run; its last sign is from " + lastSign, false
}

// Run renews the marker of this cluster until ctx ends, and takes over from an owner that has stopped. Only the leader
// calls it. timeline may be empty.
func (k *Keeper) Run(ctx context.Context, timeline string) {
	r := renewer{Keeper: k, timeline: timeline}
	retry := backoff.New(time.Second, retryEvery)
	for wait := time.Duration(0); clock.Sleep(ctx, wait); {
		wait = renewEvery
		if err := r.renew(ctx); err != nil {
			wait, r.stillSince = retry.Next(), time.Time{}
			if ctx.Err() == nil && r.takeLogTurn() {
				k.Logger.Warn("cannot renew the marker of this cluster; the leader keeps trying", "place", k.Key, "err", err)
			}
			continue
		}
		retry.Reset()
		if !r.stillSince.IsZero() {
			wait = confirmTime
		}
	}
}

// renewer is the state of one call of Run.
type renewer struct {
	*Keeper

	timeline   string
	stillSince time.Time // from which each look has allowed a takeover
	loggedAt   time.Time
}

func (r *renewer) takeLogTurn() bool {
	if clock.Since(r.loggedAt) < logEvery {
		return false
	}
	r.loggedAt = clock.Now()
	return true
}

func (r *renewer) renew(ctx context.Context) error {
	v, err := r.Look(ctx)
	if err != nil {
		return err
	}
	own := v.renewed(v.Subject)
	own.Timeline = r.timeline
	switch {
	case v.IsOwner():
		own.Since, r.stillSince = cmp.Or(own.Since, fromTheStart), time.Time{}
	case !v.Owner.IsStill(v.Now) || v.hasRival() || r.Clock.DestructionHeld():
		r.stillSince = time.Time{}
		r.logWaiting(ctx, v)
	case r.stillSince.IsZero():
		r.stillSince = clock.Now()
	case clock.Since(r.stillSince) >= confirmTime:
		own.Since, own.IsByAdmin = max(v.Now, v.Owner.Since+1), false
		r.Logger.Warn("this cluster takes over the objects, since their owner has stood still for a day",
			"place", r.Key, "owner_cluster", v.Owner.Cluster)
	}
	return r.write(ctx, v, own)
}

func (r *renewer) logWaiting(ctx context.Context, v *View) {
	if !r.takeLogTurn() {
		return
	}
	level := slog.LevelWarn
	reason, needsAdmin := v.Reason()
	if needsAdmin {
		level = slog.LevelError
	}
	r.Logger.Log(ctx, level, "deletions of shared objects wait; if this is production, run `madang cluster take-over`",
		"place", r.Key, "owner_cluster", v.Owner.Cluster, "reason", reason)
}

// renewed returns the next marker of this cluster for a subject.
func (v *View) renewed(subject string) Marker {
	m, _ := v.Markers.Of(subject, v.Self.ID)
	m.Subject, m.Cluster, m.Renewed = subject, v.Self.ID, v.Now
	if n := len(v.Self.Predecessors); n > 0 {
		m.Parent = v.Self.Predecessors[n-1]
	}
	return m
}

// write stores a marker of this cluster, and deletes its earlier ones. The owner also deletes those that stand still.
func (k *Keeper) write(ctx context.Context, v *View, own Marker) error {
	if err := k.Place.Put(ctx, own.name(), strings.NewReader(""), 0); err != nil {
		return err
	}
	for _, m := range v.Markers {
		isObsolete := m.Cluster == own.Cluster || (v.IsOwner() && m.IsStill(v.Now))
		if m.Subject == own.Subject && m != own && isObsolete && k.Place.Delete(ctx, m.name()) != nil {
			break // the new marker takes precedence, and the next renewal tries again
		}
	}
	return nil
}

// TakeOver makes this cluster the owner at once, for an admin. Any node can call it. With a namespace, it also takes
// the files of that namespace from the cluster to which it has moved.
func (k *Keeper) TakeOver(ctx context.Context, namespace string) error {
	v, err := k.Look(ctx)
	if err != nil {
		return err
	}
	for _, subject := range append(v.subjectsWith(namespacePrefix(v.Subject, namespace)), v.Subject) {
		former, _ := v.Markers.Owner(subject)
		own := v.renewed(subject)
		own.Since, own.IsByAdmin = max(v.Now, former.Since+1), true
		if err := k.write(ctx, v, own); err != nil {
			return err
		}
	}
	k.Logger.Warn("an admin has made this cluster the owner of the objects",
		"place", k.Key, "owner_cluster", v.Owner.Cluster)
	return nil
}
