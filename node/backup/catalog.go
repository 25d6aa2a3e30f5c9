package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/storage/owner"
)

// TimeLayout is how times are shown, in UTC. `madang restore --at` accepts it.
const TimeLayout = "2006-01-02T15:04:05.000Z"

func formatTime(ms int64) string { return time.UnixMilli(ms).UTC().Format(TimeLayout) }

// ErrNotKept means that the backup cannot give the store of a moment.
var ErrNotKept = errors.New("the backup does not have that moment")

// Catalog knows which moments a target has. It has read only names.
type Catalog struct {
	chains  []chain // by the time of their bases
	spans   []*span // oldest first
	markers owner.Markers
}

// chain is a base and the segments that follow it without a gap.
type chain struct {
	timeline timeline
	base     base
	segments []segment
	last     uint64 // index
	end      int64
	gap      string // the missing entries that end it, if there are later ones
}

// ReadCatalog lists a target. If only is set, it leaves out the other timelines.
func ReadCatalog(ctx context.Context, t Target, only string) (*Catalog, error) {
	if err := CheckKey(ctx, t); err != nil {
		return nil, err
	}
	all, err := listTimelines(ctx, t)
	c := &Catalog{}
	if err == nil {
		c.markers, err = owner.Read(ctx, t)
	}
	for i := 0; i < len(all) && err == nil; i++ {
		if only == "" || only == all[i].name {
			err = c.add(ctx, all[i])
		}
	}
	switch {
	case err != nil:
		return nil, err
	case len(c.chains) == 0 && only != "":
		return nil, fmt.Errorf("the backup has no timeline %q with a base; see --list without --timeline", only)
	case len(c.chains) == 0:
		return nil, errors.New("there is no continuous backup with a complete base at this place; check backup.url")
	}
	slices.SortStableFunc(c.chains, func(a, b chain) int { return cmp.Compare(a.base.time, b.base.time) })
	return c, nil
}

func (c *Catalog) add(ctx context.Context, l timeline) error {
	bases, err := l.bases(ctx)
	if err != nil {
		return err
	}
	hours, err := l.hours(ctx)
	if err != nil {
		return err
	}
	segments, err := l.segments(ctx, hours...)
	written := &span{timeline: l, segments: segments}
	c.spans = append(c.spans, written)
	for _, s := range segments {
		written.end = max(written.end, s.reach)
	}
	for _, b := range bases {
		c.chains, written.end = append(c.chains, chainOf(l, b, segments)), max(written.end, b.time)
	}
	return err
}

func chainOf(l timeline, b base, segments []segment) chain {
	c := chain{timeline: l, base: b, segments: segments, last: b.index, end: b.time}
	for i, s := range segments {
		if s.after > c.last {
			c.segments, c.gap = segments[:i], fmt.Sprintf(", then entries %d to %d are missing", c.last+1, s.after)
			break
		}
		c.last, c.end = max(c.last, s.last.Index), max(c.end, s.reach)
	}
	return c
}

// String returns one line for each period that can be restored.
func (c *Catalog) String() string {
	var out strings.Builder
	ends := map[string]int64{}
	for _, ch := range c.chains {
		if name := ch.timeline.name; ch.end > ends[name] {
			ends[name] = ch.end
			fmt.Fprintf(&out, "%s to %s, timeline %s%s\n", formatTime(ch.base.time), formatTime(ch.end), name, ch.gap)
		}
	}
	return out.String()
}

// Plan chooses the bases for a moment; the zero time means the latest. It takes the timeline of production.
func (c *Catalog) Plan(at time.Time) (*Plan, error) {
	p := &Plan{at: at.UnixMilli(), isLatest: at.IsZero()}
	if p.isLatest {
		p.at = math.MaxInt64
	}
	periods := strings.TrimSpace(c.String())
	production, isCertain := c.production(p.at)
	if !isCertain {
		return nil, fmt.Errorf("two copies of the cluster have run at the same time; choose one with --timeline:\n%s", periods)
	}
	if p.isLatest {
		p.at = production.end
	}
	for _, ch := range c.chains {
		if production != nil && ch.timeline == production.timeline && ch.base.time <= p.at && p.at <= ch.end {
			p.chains = append(p.chains, ch)
		}
	}
	if len(p.chains) == 0 {
		return nil, fmt.Errorf("%w (%s); choose --at from these periods:\n%s", ErrNotKept, formatTime(p.at), periods)
	}
	if !p.isLatest {
		p.later = c.laterPlan(p)
	}
	return p, nil
}
