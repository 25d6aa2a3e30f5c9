package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage/command"
)

// The leader reads back what a restore of the latest moment needs. It reads new objects within a minute, and all of
// them again in each pass. Providers charge for downloads, so the pause between passes grows with their size.
const (
	checkEvery       = time.Minute
	minPassPause     = time.Hour
	maxPassPause     = 30 * 24 * time.Hour
	passBytesPerHour = 200 << 20
	requestBytes     = 16 << 10 // what a request counts for
)

func passPause(bytes int64) time.Duration {
	return min(max(time.Duration(bytes/passBytesPerHour)*time.Hour, minPassPause), maxPassPause)
}

// checker reads back the newest base of a timeline, and the log after it.
type checker struct {
	*term
	timeline timeline

	base      base              // the last intact one
	reached   base              // the end of the log that was read
	isRead    map[objectID]bool // in this pass
	listedAt  time.Time         // of the last search for lost objects
	passBegan time.Time
	passBytes int64 // of the base, and of the log after it

	proof         proof     // whose base and log were read in this pass
	proofListedAt time.Time // of the last search for its lost objects
}

// keepChecking runs until ctx ends, or until the backup has got a key that this leader lacks.
func (t *term) keepChecking(ctx context.Context, l timeline) {
	c := checker{term: t, timeline: l}
	retry := backoff.New(2*time.Second, maxBackoff)
	for wait := time.Second; clock.Sleep(ctx, wait); {
		if !t.hasBase.Load() {
			continue
		}
		err := t.prepareKey(ctx, nil, l)
		if errors.Is(err, ErrKey) {
			return
		}
		if err == nil {
			err = c.check(ctx)
		}
		t.report(ctx, &t.checkJob, err)
		if err != nil {
			wait = retry.Next()
			continue
		}
		wait = checkEvery
		retry.Reset()
	}
}

// check reads what is due. After damage it asks for a new base, and the backup lags until that is read back too.
func (c *checker) check(ctx context.Context) error {
	bases, err := c.timeline.bases(ctx)
	if err != nil {
		return err
	}
	var newest base
	if len(bases) == 0 {
		err = fmt.Errorf("%w: it has lost all bases", ErrDamaged)
	} else {
		newest = bases[len(bases)-1]
		err = c.checkFrom(ctx, newest)
	}
	switch {
	case err == nil:
		c.checkJob.setSince(time.Time{})
		c.changeState(func(s *command.BackupState) { s.Checked = c.reached.time })
		return c.checkProofs(ctx, bases, true)
	case errors.Is(err, ErrDamaged):
		c.checkJob.fallBehind()
		c.changeState(func(s *command.BackupState) { s.Checked = 0 })
		if c.brokenBase.Swap(newest.time) != newest.time {
			c.proof = proof{} // the new damage may affect it too
		}
		wakeup.Send(c.baseIsDue)
		return errors.Join(fmt.Errorf("%w; a new base follows", err), c.checkProofs(ctx, bases, false))
	}
	return err
}

func (c *checker) checkFrom(ctx context.Context, b base) error {
	if clock.Since(c.passBegan) >= passPause(c.passBytes) {
		c.base, c.proof, c.isRead, c.passBegan = base{}, proof{}, map[objectID]bool{}, clock.Now()
	}
	if b != c.base || clock.Since(c.listedAt) >= minPassPause {
		bytes, err := c.checkBase(ctx, b)
		if err != nil {
			return err
		}
		c.listedAt = clock.Now()
		if b != c.base {
			c.base, c.reached, c.passBytes = b, b, bytes
		}
	}
	return c.checkLog(ctx)
}

// checkBase looks for lost objects, and then reads those that this pass has not read. It returns the size of the base.
func (c *checker) checkBase(ctx context.Context, b base) (bytes int64, err error) {
	m, err := c.timeline.manifest(ctx, b)
	if err != nil {
		return 0, err
	}
	stored, err := takeInventory(ctx, c.Target)
	if err != nil {
		return 0, err
	}
	for _, object := range m.objects() {
		size, exists := stored.sizes[object.ID]
		if !exists || (size != object.Size && !stored.has(object.ID, object.Size)) {
			delete(c.isRead, object.ID)
			return 0, fmt.Errorf("%w: %s is missing, or has a wrong size", ErrDamaged, object.ID.name())
		}
		bytes += size + requestBytes
	}
	var damage error
	for _, object := range m.objects() {
		if c.isRead[object.ID] {
			continue
		}
		switch err := object.download(ctx, c.Target, object.ID.name(), io.Discard); {
		case err == nil:
			c.isRead[object.ID] = true
		case errors.Is(err, ErrDamaged):
			c.damaged.Store(object.ID, nil)
			damage = err
		default:
			return 0, err
		}
	}
	return bytes, damage
}

// checkLog reads the segments that are new since the last call.
func (c *checker) checkLog(ctx context.Context) error {
	uploaded := c.uploaded.Load()
	rest, err := c.timeline.chainAfter(ctx, c.reached)
	if err != nil {
		return err
	}
	if rest.last < uploaded {
		return fmt.Errorf("%w: it has lost the log after entry %d", ErrDamaged, rest.last)
	}
	err = c.readSegments(ctx, (&Plan{isLatest: true}).neededSegments(&rest), func(s segment) {
		c.reached = base{index: s.last.Index, time: max(c.reached.time, s.reach)}
		c.passBytes += s.size + requestBytes
	})
	if err == nil {
		c.reached.time = rest.end
	}
	return err
}

// readSegments calls onIntact for each segment in order, until it finds one that is damaged and cannot be replaced.
func (c *checker) readSegments(ctx context.Context, segments []segment, onIntact func(segment)) error {
	for page := range slices.Chunk(segments, transfers) {
		_, errs := c.timeline.download(ctx, page)
		for i, s := range page {
			if errors.Is(errs[i], ErrDamaged) {
				errs[i] = c.replaceSegment(ctx, s, errs[i])
			}
			if errs[i] != nil {
				return errs[i]
			}
			onIntact(s)
		}
	}
	return nil
}

// replaceSegment writes a segment again, and reads it back. It returns damage if the log no longer has its entries.
func (c *checker) replaceSegment(ctx context.Context, s segment, damage error) error {
	entries, last, _, err := c.Node.ReadApplied(cluster.Position{Index: s.after}, segmentBytes)
	if err != nil || last.Index < s.last.Index {
		return damage
	}
	entries = slices.DeleteFunc(entries, func(e cluster.RawEntry) bool { return e.Index > s.last.Index })
	name := c.timeline.segmentName(s)
	size, err := putSizedRecord(ctx, c.Target, name, entries)
	if err == nil {
		err = getRecord(ctx, c.Target, name, size, nil)
	}
	if err != nil {
		return errors.Join(damage, err)
	}
	c.Logger.Warn("the leader has replaced a damaged object of the continuous backup", "err", damage)
	return nil
}
