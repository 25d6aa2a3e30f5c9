package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

const (
	basesPerRetention = 7
	maxBaseInterval   = 24 * time.Hour
	pruneEvery        = time.Hour
	maxBackoff        = 5 * time.Minute
)

// baseKeeper writes the bases of a timeline, and deletes old ones.
type baseKeeper struct {
	*term
	timeline timeline
	pruner   pruner
	tables   map[string]content  // of the last base. A table never changes, so it is read once.
	unlisted map[string]objectID // files that failed attempts have uploaded, by name

	repairs    backoff.Backoff // pauses between bases that replace a lost or damaged one
	nextRepair time.Time
}

func (t *term) keepBases(ctx context.Context, l timeline) {
	k := baseKeeper{term: t, timeline: l, unlisted: map[string]objectID{}}
	k.pruner = pruner{own: l, owners: t.Owners()}
	k.repairs = backoff.New(time.Second, maxBackoff)
	retry := backoff.New(time.Second, maxBackoff)
	for ctx.Err() == nil {
		wait, err := k.maintain(ctx)
		t.report(ctx, &t.baseJob, err)
		if err != nil {
			clock.Sleep(ctx, retry.Next())
			continue
		}
		retry.Reset()
		select {
		case <-time.After(wait):
		case <-t.baseIsDue:
		case <-ctx.Done():
		}
	}
}

// maintain does what is due, and returns the time until its next call. It prunes first, since the target may be full.
func (k *baseKeeper) maintain(ctx context.Context) (time.Duration, error) {
	bases, err := k.timeline.bases(ctx)
	if err != nil {
		return 0, err
	}
	interval := min(k.Retention/basesPerRetention, maxBaseInterval)
	left := -interval // until the next base
	if len(bases) > 0 {
		k.hasBase.Store(true)
		newest := bases[len(bases)-1]
		if hasGap, err := k.hasGapAfter(ctx, newest); err != nil {
			return 0, err
		} else if !hasGap && newest.time != k.brokenBase.Load() {
			left = interval - k.age(newest.time)
		}
	}
	if left <= -interval {
		k.baseJob.fallBehind()
	} else {
		k.baseJob.setSince(time.Time{})
	}
	age := k.Retention
	if k.PruneAge != nil {
		age = k.PruneAge()
	}
	if now := k.Node.LogTime(); age > 0 && !k.Node.DestructionHeld() {
		if err := k.pruner.prune(ctx, now-age.Milliseconds()); err != nil && ctx.Err() == nil {
			k.Logger.Error("old parts of the continuous backup were not deleted; the leader tries again", "err", err)
		}
	}
	if left > 0 && time.Duration(k.replay.Load()) < maxReplay {
		return min(left, pruneEvery), nil
	}
	if wait := clock.Until(k.nextRepair); wait > 0 {
		return wait, nil
	}
	if err = k.writeBase(ctx); err == nil && left <= -interval {
		k.delayNextRepair()
	}
	return segmentEvery, err
}

// delayNextRepair backs off while the target keeps losing or damaging its bases.
func (k *baseKeeper) delayNextRepair() {
	if clock.Since(k.nextRepair) > maxBackoff {
		k.repairs.Reset()
	}
	k.nextRepair = clock.Now().Add(k.repairs.Next())
}

// hasGapAfter reports whether the target has lost a segment since a base.
func (k *baseKeeper) hasGapAfter(ctx context.Context, b base) (bool, error) {
	uploaded := k.uploaded.Load()
	c, err := k.timeline.chainAfter(ctx, b)
	last := chainOf(k.timeline, b, slices.DeleteFunc(c.segments, func(s segment) bool { return s.size == 0 })).last
	if err == nil && last < uploaded {
		k.Logger.Error("backup.url has lost a part of the log; a new base follows", "entry", last+1)
	}
	return last < uploaded, err
}

// writeBase uploads the files of a checkpoint that the target lacks, and then its manifest.
func (k *baseKeeper) writeBase(ctx context.Context) error {
	if err := k.checkListing(ctx); err != nil {
		return err
	}
	stored, err := takeInventory(ctx, k.Target)
	if err != nil {
		return err
	}
	for id := range k.damaged.Range {
		stored.sizes[id.(objectID)] = -1
	}
	replay := k.replay.Load()
	uploaded := k.uploaded.Load() // also counts raft's own entries, which the store never sees
	return k.Node.WithCheckpoint(k.Version, func(dir string, info cluster.BackupInfo) (err error) {
		b, m := base{index: max(info.Applied, uploaded), time: k.Store.Now()}, manifest{Info: info}
		if err := k.checkCorrection(); err != nil {
			return err
		}
		if m.Store, err = k.putStore(ctx, dir, stored); err != nil {
			return err
		}
		if m.Uploads, err = k.putUploadList(ctx, dir); err != nil {
			return err
		}
		clear(k.unlisted) // a manifest can arrive in spite of an error
		if err := putRecord(ctx, k.Target, k.timeline.baseName(b), &m); err != nil {
			return err
		}
		var total, written int64
		for _, c := range m.Store {
			if total += c.Size; !stored.has(c.ID, c.Size) {
				written += c.Size
				k.damaged.Delete(c.ID)
			}
		}
		k.Logger.Info("the continuous backup has a new base", "entry", b.index, "bytes", total, "new_bytes", written)
		k.baseJob.setSince(time.Time{})
		k.uploads.needsSweep.Store(true)
		k.hasBase.Store(true)
		k.replay.Add(-replay)
		k.OnBase()
		return nil
	})
}

func (k *baseKeeper) putStore(ctx context.Context, dir string, stored inventory) (files []content, err error) {
	names, err := k.FS.List(dir)
	if err != nil {
		return nil, err
	}
	if k.isReset.Swap(false) {
		k.tables = nil
	}
	for name, id := range k.unlisted { // otherwise repeated attempts would fill the target
		if !slices.Contains(names, name) {
			if err := k.Target.Delete(ctx, id.name()); err != nil {
				return nil, err
			}
			delete(k.unlisted, name)
			delete(stored.sizes, id)
		}
	}
	tables := map[string]content{}
	for _, name := range names {
		c, isKnown := k.tables[name]
		if !isKnown || !stored.has(c.ID, c.Size) {
			if c, err = k.putStoreFile(ctx, dir, name, stored); err != nil {
				return nil, err
			}
		}
		if files = append(files, c); strings.HasSuffix(name, ".sst") {
			tables[name] = c
		}
	}
	k.tables = tables
	return files, nil
}

func (k *baseKeeper) putStoreFile(ctx context.Context, dir, name string, stored inventory) (content, error) {
	path := k.FS.PathJoin(dir, name)
	f, err := k.FS.Open(path)
	if err != nil {
		return content{}, err
	}
	defer f.Close()
	h := sha256.New()
	size, err := io.Copy(h, f)
	c := content{Name: name, Size: size, ID: objectID(h.Sum(nil))}
	if err = errors.Join(err, ctx.Err()); err != nil || stored.has(c.ID, size) {
		return c, err
	}
	if err := k.Store.CheckFile(path); err != nil {
		return c, err
	}
	if _, isReplaced := stored.sizes[c.ID]; !isReplaced { // an earlier base may need a replaced object
		k.unlisted[name] = c.ID
	}
	return c, k.Target.Put(ctx, c.ID.name(), io.NewSectionReader(f, 0, size), size)
}

// putUploadList stores which uploaded files a checkpoint needs, so that they are kept as long as its base.
func (k *baseKeeper) putUploadList(ctx context.Context, dir string) (content, error) {
	var ids []byte
	err := storage.EachStoredFile(storage.Options{Dir: dir, FS: k.FS, Logger: k.Logger}, func(f storage.File) error {
		for _, p := range archive.Parts(&f) {
			id := uploadID(p)
			ids = append(ids, id[:]...)
		}
		return ctx.Err()
	})
	if err != nil {
		return content{}, err
	}
	c := contentOf("", ids)
	return c, k.Target.Put(ctx, c.ID.name(), bytes.NewReader(ids), c.Size)
}
