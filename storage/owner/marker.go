// Package owner decides which cluster may delete the objects that an original and its restored copies share.
//
// Each cluster renews a marker beside the objects: an empty object, whose name has all fields. So one listing shows all
// markers, no two clusters write the same object, and a reader needs no key. A subject is the set of objects that a
// marker is about. The cluster that took a subject over last is its owner, and all others wait.
package owner

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"
)

const (
	// Patience is how long the marker of an owner must stand still before another cluster takes over by itself.
	Patience = 24 * time.Hour

	markersDir   = "owners"
	markerFormat = "%s %s %s %d %t %d %s" // a name has underscores for the spaces
	noValue      = "none"
	// fromTheStart is Marker.Since of a first owner, so that each takeover is later.
	fromTheStart = 1
)

// Place is a bucket or a directory, with the methods of backup.Target.
type Place interface {
	Put(ctx context.Context, name string, r io.Reader, size int64) error
	Delete(ctx context.Context, name string) error
	List(ctx context.Context, dir string, f func(name string, size int64, modified time.Time)) error
}

// Marker says that a cluster uses the objects of a subject. Its times are log times in milliseconds.
type Marker struct {
	Subject   string
	Cluster   string
	Parent    string // the last predecessor of the cluster
	Since     int64  // when the cluster took over; 0 = never
	IsByAdmin bool   // an admin ordered that
	Renewed   int64
	Timeline  string // that the cluster writes, in a backup
}

func (m Marker) name() string {
	fields := fmt.Sprintf(markerFormat,
		m.Subject, m.Cluster, cmp.Or(m.Parent, noValue), m.Since, m.IsByAdmin, m.Renewed, cmp.Or(m.Timeline, noValue))
	return path.Join(markersDir, strings.ReplaceAll(fields, " ", "_"))
}

func parseMarker(name string) (m Marker, ok bool) {
	_, err := fmt.Sscanf(strings.ReplaceAll(name, "_", " "), markerFormat,
		&m.Subject, &m.Cluster, &m.Parent, &m.Since, &m.IsByAdmin, &m.Renewed, &m.Timeline)
	m.Parent, m.Timeline = strings.TrimPrefix(m.Parent, noValue), strings.TrimPrefix(m.Timeline, noValue)
	return m, err == nil && path.Base(m.name()) == name
}

// IsStill reports whether the marker has stood still for Patience.
func (m Marker) IsStill(now int64) bool { return now-m.Renewed >= Patience.Milliseconds() }

// Markers are the markers of a place, the latest takeover first. A cluster has two while it renews one.
type Markers []Marker

// Read lists the markers of a place. It skips other names.
func Read(ctx context.Context, p Place) (all Markers, err error) {
	err = p.List(ctx, markersDir, func(name string, _ int64, _ time.Time) {
		if m, ok := parseMarker(name); ok {
			all = append(all, m)
		}
	})
	slices.SortFunc(all, func(a, b Marker) int {
		return cmp.Or(cmp.Compare(b.Since, a.Since), cmp.Compare(b.Cluster, a.Cluster), cmp.Compare(b.Renewed, a.Renewed))
	})
	return all, err
}

// Find returns the first marker that matches.
func (all Markers) Find(matches func(Marker) bool) (Marker, bool) {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i], true
	}
	return Marker{}, false
}

// Owner returns the marker of the owner of a subject.
func (all Markers) Owner(subject string) (Marker, bool) {
	return all.Find(func(m Marker) bool { return m.Subject == subject && m.Since > 0 })
}

// Of returns the marker of one cluster.
func (all Markers) Of(subject, cluster string) (Marker, bool) {
	return all.Find(func(m Marker) bool { return m.Subject == subject && m.Cluster == cluster })
}
