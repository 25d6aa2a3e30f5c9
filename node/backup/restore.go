package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage"
)

// segmentsAtOnce is the number of segments that a restore downloads at the same time. Most are small.
const segmentsAtOnce = 32

// Plan restores one moment.
type Plan struct {
	at       int64
	isLatest bool
	isLater  bool    // RestoreLater has made the plan, and has put the store of the moment in its work directory
	chains   []chain // each reaches the moment; oldest first
	later    *Plan   // of the newest state; nil = none is read

	Readmits bool   // the restore does not repeat the later bans, kicks and other restrictions
	restored *chain // that Restore has used
}

// Time returns the moment.
func (p *Plan) Time() time.Time { return time.UnixMilli(p.at) }

// Restore creates the store of the moment in o.Dir, and returns its last entry. If a base is damaged, it uses an older one.
func (p *Plan) Restore(ctx context.Context, o storage.Options) (applied uint64, err error) {
	c, err := p.unpackNewest(ctx, o)
	if err != nil {
		return 0, err
	}
	p.restored = c
	return p.replay(ctx, c, o, "")
}

// unpackNewest downloads the newest intact base. After a failure of the network, o.Dir keeps the files so far.
func (p *Plan) unpackNewest(ctx context.Context, o storage.Options) (_ *chain, err error) {
	for _, c := range slices.Backward(p.chains) {
		if err != nil {
			o.Logger.Warn("a base cannot be used, so the restore starts from the one before", "err", err)
		}
		err = c.unpack(ctx, o)
		if err == nil || isTransient(err) || ctx.Err() != nil {
			return &c, err
		}
	}
	return nil, err
}

func (c *chain) unpack(ctx context.Context, o storage.Options) error {
	m, err := c.timeline.manifest(ctx, c.base)
	if err == nil {
		var bytes int64
		for _, file := range m.Store {
			bytes += file.Size
		}
		o.Logger.Info("downloading a base", "of", formatTime(c.base.time), "bytes", bytes)
		err = m.unpack(ctx, c.timeline.target, func(c content) string { return c.ID.name() }, o.Dir)
	}
	if err == nil {
		_, err = storage.CheckBlocks(o)
	}
	if err != nil {
		return fmt.Errorf("restore the base of %s: %w", formatTime(c.base.time), err)
	}
	return nil
}

// neededSegments returns the segments with entries between the base and the moment.
func (p *Plan) neededSegments(c *chain) (needed []segment) {
	index, reached := c.base.index, c.base.time
	for _, s := range c.segments {
		if !p.isLatest && reached >= p.at && s.reach > reached {
			break
		}
		if reached = max(reached, s.reach); s.last.Index > index {
			needed, index = append(needed, s), s.last.Index
		}
	}
	return needed
}

// replay applies the entries that a store lacks. If copyTo is set, it then makes a copy of the store there.
func (p *Plan) replay(ctx context.Context, c *chain, o storage.Options, copyTo string) (applied uint64, err error) {
	store, err := storage.Open(o)
	if err != nil {
		return 0, err
	}
	rest := *c
	applied, _ = store.Applied()
	rest.base.index = max(rest.base.index, applied)
	if err = p.applySegments(ctx, &rest, store, o.Logger); errors.Is(err, errReached) {
		err = nil
	}
	if err == nil && copyTo != "" {
		err = store.Checkpoint(copyTo)
	}
	applied, _ = store.Applied()
	return applied, errors.Join(err, store.Close())
}

func (p *Plan) applySegments(ctx context.Context, c *chain, store *storage.Store, log *slog.Logger) error {
	reached, progress := c.base.time, rate.Sometimes{Interval: progressEvery}
	needed, done := p.neededSegments(c), 0
	for page := range slices.Chunk(needed, segmentsAtOnce) {
		progress.Do(func() {
			log.Info("applying the log", "percent", 100*done/len(needed), "at", formatTime(reached), "until", formatTime(p.at))
		})
		done += len(page)
		entries, errs := c.timeline.download(ctx, page)
		for i, s := range page {
			if errors.Is(errs[i], ErrDamaged) {
				return fmt.Errorf("%w; the last moment before the damage is --at %s", errs[i], formatTime(reached))
			}
			if errs[i] == nil {
				errs[i] = p.apply(store, entries[i], c.timeline.correction)
			}
			if errs[i] != nil {
				return errs[i]
			}
			reached = max(reached, s.reach)
		}
	}
	return nil
}

// download returns the entries or the error of each segment.
func (l timeline) download(ctx context.Context, segments []segment) ([][]cluster.RawEntry, []error) {
	entries, errs := make([][]cluster.RawEntry, len(segments)), make([]error, len(segments))
	var downloads sync.WaitGroup
	for i, s := range segments {
		downloads.Go(func() { errs[i] = getRecord(ctx, l.target, l.segmentName(s), s.size, &entries[i]) })
	}
	downloads.Wait()
	return entries, errs
}

// errReached ends a replay at the first entry after the moment.
var errReached = errors.New("the moment is reached")

// apply applies the entries of a segment, up to the moment.
func (p *Plan) apply(store *storage.Store, raw []cluster.RawEntry, c correction) error {
	entries := make([]logentry.Entry, 0, len(raw))
	for _, r := range raw {
		e, err := logentry.Decode(r.Index, r.Data)
		if err != nil {
			return err
		}
		if !p.isLatest && e.Time-c.excess(e.Time) > p.at {
			break
		}
		entries = append(entries, e)
	}
	_, err := store.Apply(entries)
	if err == nil && len(entries) < len(raw) {
		return errReached
	}
	return err
}

// Uploads returns the uploaded files of the backup.
func (p *Plan) Uploads() archive.Source { return Uploads(p.chains[0].timeline.target) }

type uploadSource struct{ target Target }

func (uploadSource) Path(p archive.Part) string { return uploadID(p).name() }

// Open ends a damaged object early. Package archive then finds a wrong hash, names the file and restores the others.
func (s uploadSource) Open(ctx context.Context, p archive.Part) (io.ReadCloser, error) {
	r, err := s.target.Open(ctx, s.Path(p), p.Size)
	if errors.Is(err, ErrDamaged) || errors.Is(err, fs.ErrInvalid) {
		return io.NopCloser(strings.NewReader("")), nil
	}
	return untilDamage{r}, err
}

type untilDamage struct{ io.ReadCloser }

func (u untilDamage) Read(p []byte) (int, error) {
	n, err := u.ReadCloser.Read(p)
	if errors.Is(err, ErrDamaged) {
		err = io.EOF
	}
	return n, err
}
