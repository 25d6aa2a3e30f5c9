package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
)

// verifier reads each object of a catalog once.
type verifier struct {
	isRead map[string]bool // by name
	damage []error         // of the current chain
}

// Verify reads all bases and the log after them, and calls fault for each damaged object and each gap. It returns the
// number of objects. An error means that the target could not be read.
func (c *Catalog) Verify(ctx context.Context, fault func(error)) (objects int, err error) {
	v := verifier{isRead: map[string]bool{}}
	reached := map[string]uint64{} // by timeline
	for _, ch := range c.chains {
		v.damage = nil
		if err := v.readBase(ctx, &ch); err != nil {
			return 0, err
		}
		if ch.last > reached[ch.timeline.name] {
			reached[ch.timeline.name] = ch.last
			if err := v.readLog(ctx, &ch); err != nil {
				return 0, err
			}
		}
		if len(v.damage) == 0 {
			continue
		}
		bases, err := ch.timeline.bases(ctx)
		if err != nil {
			return 0, err
		}
		if !slices.Contains(bases, ch.base) { // the leader has deleted it meanwhile
			delete(reached, ch.timeline.name)
			continue
		}
		for _, damage := range v.damage {
			fault(damage)
		}
	}
	return len(v.isRead), nil
}

// note records the result of a read, and returns an error that is no damage.
func (v *verifier) note(name string, err error) error {
	v.isRead[name] = err == nil
	if errors.Is(err, ErrDamaged) {
		v.damage = append(v.damage, err)
		return nil
	}
	return err
}

func (v *verifier) readBase(ctx context.Context, c *chain) error {
	m, readErr := c.timeline.manifest(ctx, c.base)
	if err := v.note(c.timeline.baseName(c.base), readErr); readErr != nil {
		return err
	}
	for _, object := range m.objects() {
		name := object.ID.name()
		if v.isRead[name] {
			continue
		}
		err := object.download(ctx, c.timeline.target, name, io.Discard)
		if err != nil {
			err = fmt.Errorf("base of %s: %w", formatTime(c.base.time), err)
		}
		if err := v.note(name, err); err != nil {
			return err
		}
	}
	return nil
}

func (v *verifier) readLog(ctx context.Context, c *chain) error {
	if c.gap != "" {
		v.damage = append(v.damage, fmt.Errorf("%w: it has the log up to %s%s", ErrDamaged, formatTime(c.end), c.gap))
	}
	unread := slices.DeleteFunc((&Plan{isLatest: true}).neededSegments(c), func(s segment) bool {
		return v.isRead[c.timeline.segmentName(s)]
	})
	for page := range slices.Chunk(unread, segmentsAtOnce) {
		_, errs := c.timeline.download(ctx, page)
		for i, s := range page {
			if err := v.note(c.timeline.segmentName(s), errs[i]); err != nil {
				return err
			}
		}
	}
	return nil
}
