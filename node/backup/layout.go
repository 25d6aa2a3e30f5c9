package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"path"
	"regexp"
	"slices"
	"time"

	"github.com/madang-chat/madang/cluster"
)

// Names of objects. Listings skip all other names, so a foreign file is neither read nor deleted.
const (
	timelinesDir  = "timelines"
	objectsDir    = "objects"
	proofsDir     = "proofs"
	startLayout   = "20060102T150405.000Z"
	hourLayout    = "2006-01-02T15"
	baseFormat    = "%016d-%d"
	segmentFormat = "%016d-%016d-%d-%08x"
	proofFormat   = baseFormat + "-%d"
)

var (
	timelineName = regexp.MustCompile(`^[0-9a-f]{16}-\d{8}T\d{6}\.\d{3}Z$`)
	hourName     = regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d$`)
	shardName    = regexp.MustCompile(`^[0-9a-f]{2}$`)
)

// listNames returns the matching names in a directory, sorted.
func listNames(ctx context.Context, t Target, dir string, pattern *regexp.Regexp) (names []string, err error) {
	err = t.List(ctx, dir, func(name string, _ int64, _ time.Time) {
		if pattern.MatchString(name) {
			names = append(names, name)
		}
	})
	slices.Sort(names)
	return names, err
}

// objectID names an object that bases share.
type objectID [sha256.Size]byte

func (id objectID) name() string { return fmt.Sprintf("%s/%x/%x", objectsDir, id[:1], id[:]) }

func eachObject(ctx context.Context, t Target, f func(id objectID, size int64, modified time.Time)) error {
	shards, err := listNames(ctx, t, objectsDir, shardName)
	for i := 0; i < len(shards) && err == nil; i++ {
		err = t.List(ctx, path.Join(objectsDir, shards[i]), func(name string, size int64, modified time.Time) {
			if id, err := hex.DecodeString(name); err == nil && len(id) == len(objectID{}) {
				f(objectID(id), size, modified)
			}
		})
	}
	return err
}

// inventory has the sizes of a target's shared objects.
type inventory struct {
	target Target
	sizes  map[objectID]int64
}

func takeInventory(ctx context.Context, t Target) (inventory, error) {
	stored := inventory{t, map[objectID]int64{}}
	return stored, eachObject(ctx, t, func(id objectID, size int64, _ time.Time) { stored.sizes[id] = size })
}

// has reports whether an object needs no upload. A plain object in an encrypted backup needs one.
func (v inventory) has(id objectID, size int64) bool {
	stored, ok := v.sizes[id]
	return ok && stored == storedSize(v.target, size)
}

// timeline is the directory of one unbroken log and its bases.
type timeline struct {
	target     Target
	name       string
	correction correction
}

// base has all entries up to index. It may have later ones, but none from after its time.
type base struct {
	index      uint64
	time, size int64
	excess     int64 // The time in its name is ahead by this much.
}

// segment has the entries after one index, up to a position. With it, the log is complete up to its time.
type segment struct {
	after      uint64
	last       cluster.Position
	time, size int64
	reach      int64 // its time, unless a later segment proves that wrong
	excess     int64 // The time in its name is ahead by this much.
}

// listTimelines returns the timelines, oldest first.
func listTimelines(ctx context.Context, t Target) (all []timeline, err error) {
	corrections := map[string]correction{}
	err = t.List(ctx, timelinesDir, func(name string, _ int64, _ time.Time) {
		if timelineName.MatchString(name) {
			all = append(all, timeline{target: t, name: name})
		} else if of, c, ok := parseCorrection(name); ok && c.by > corrections[of].by {
			corrections[of] = c
		}
	})
	for i := range all {
		all[i].correction = corrections[all[i].name]
	}
	slices.SortFunc(all, func(a, b timeline) int {
		return cmp.Or(cmp.Compare(a.start(), b.start()), cmp.Compare(a.name, b.name))
	})
	return all, err
}

func hourOf(ms int64) string { return time.UnixMilli(ms).UTC().Format(hourLayout) }

func (l timeline) basesDir() string { return path.Join(timelinesDir, l.name, "bases") }
func (l timeline) logDir() string   { return path.Join(timelinesDir, l.name, "log") }

func (l timeline) baseName(b base) string {
	return path.Join(l.basesDir(), fmt.Sprintf(baseFormat, b.index, b.time+b.excess))
}

func (l timeline) segmentName(s segment) string {
	s.time += s.excess
	return path.Join(l.logDir(), hourOf(s.time), fmt.Sprintf(segmentFormat, s.after, s.last.Index, s.time, s.last.Check))
}

// bases returns the bases, oldest first.
func (l timeline) bases(ctx context.Context) (all []base, err error) {
	err = l.target.List(ctx, l.basesDir(), func(name string, size int64, _ time.Time) {
		b := base{size: size}
		if _, err := fmt.Sscanf(name, baseFormat, &b.index, &b.time); err == nil && path.Base(l.baseName(b)) == name {
			b.excess = l.correction.excess(b.time)
			b.time -= b.excess
			all = append(all, b)
		}
	})
	slices.SortFunc(all, func(a, b base) int { return cmp.Compare(a.time, b.time) })
	return all, err
}

func (l timeline) manifest(ctx context.Context, b base) (*manifest, error) {
	m := new(manifest)
	return m, getRecord(ctx, l.target, l.baseName(b), b.size, m)
}

func (l timeline) hours(ctx context.Context) ([]string, error) {
	return listNames(ctx, l.target, l.logDir(), hourName)
}

// segments returns the segments of some hours, in the order of their first entries. They overlap if an upload succeeded
// after its timeout, or after an election.
func (l timeline) segments(ctx context.Context, hours ...string) (all []segment, err error) {
	for i := 0; i < len(hours) && err == nil; i++ {
		err = l.target.List(ctx, path.Join(l.logDir(), hours[i]), func(name string, size int64, _ time.Time) {
			s := segment{size: size}
			_, err := fmt.Sscanf(name, segmentFormat, &s.after, &s.last.Index, &s.time, &s.last.Check)
			if err == nil && path.Base(l.segmentName(s)) == name {
				s.excess = l.correction.excess(s.time)
				s.time -= s.excess
				all = append(all, s)
			}
		})
	}
	orderSegments(all)
	return all, err
}

// orderSegments sorts segments, and sets their reach. A paused leader can wake after an election, and write an old position
// with a new time.
func orderSegments(all []segment) {
	slices.SortFunc(all, func(a, b segment) int { return cmp.Or(cmp.Compare(a.after, b.after), cmp.Compare(a.time, b.time)) })
	reach := int64(math.MaxInt64)
	for i := range slices.Backward(all) {
		reach = min(reach, all[i].time)
		all[i].reach = reach
	}
}

// firstHour returns the oldest hour that a base of this time can need. The time is from the end of its checkpoint, so its
// first segment can be a little older.
func firstHour(baseTime int64) string { return hourOf(baseTime - time.Hour.Milliseconds()) }

// chainAfter returns the segments that continue b. It lists only the hours from b on.
func (l timeline) chainAfter(ctx context.Context, b base) (chain, error) {
	hours, err := l.hours(ctx)
	if err != nil {
		return chain{}, err
	}
	hours = slices.DeleteFunc(hours, func(hour string) bool { return hour < firstHour(b.time) })
	segments, err := l.segments(ctx, hours...)
	return chainOf(l, b, segments), err
}

// head returns the last segment, or the zero segment.
func (l timeline) head(ctx context.Context) (segment, error) {
	hours, err := l.hours(ctx)
	for i := len(hours) - 1; i >= 0 && err == nil; i-- {
		var segments []segment
		if segments, err = l.segments(ctx, hours[i]); len(segments) > 0 {
			return segments[len(segments)-1], err
		}
	}
	return segment{}, err
}
