package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/storage"
)

// The work directory of a restore has one of two directories, whose name is all the progress that it records:
//
//	base/            files of a base. Their hashes show which ones are complete
//	TIMELINE-BASE/   a store with that base, and with a part of the log after it
//
// Only the log ever changes that store. The caller gets a copy of hard links, for the new identity and era.
const partialBaseDir = "base"

func (c *chain) storeDir(work string) string {
	return filepath.Join(work, fmt.Sprintf("%s-"+baseFormat, c.timeline.name, c.base.index, c.base.time))
}

// Resume is Restore with a directory beside o.Dir that keeps its progress. A later call continues from there, if that
// leads to its own moment. Call DiscardWork when the whole restore is complete.
func (p *Plan) Resume(ctx context.Context, o storage.Options, work string) (applied uint64, err error) {
	applied, err = p.resume(ctx, o, work)
	switch {
	case err == nil:
		return applied, nil
	case isUnusable(err):
		return 0, errors.Join(err, DiscardWork(work))
	}
	return 0, fmt.Errorf("%w; repeat this command to continue the restore", err)
}

// isUnusable reports whether the content of the backup has caused an error, so that a repeat would fail too.
func isUnusable(err error) bool {
	causes := []error{ErrDamaged, ErrKey, storage.ErrDamaged, storage.ErrFormat, cluster.ErrNewer}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

func (p *Plan) resume(ctx context.Context, o storage.Options, work string) (uint64, error) {
	result := o.Dir
	for _, c := range p.chains {
		o.Dir = c.storeDir(work)
		if !p.canContinue(&c, o) {
			continue
		}
		if !p.isLater {
			o.Logger.Info("continuing an interrupted restore")
		}
		if applied, err := p.replay(ctx, &c, o, result); !isUnusable(err) { // a newer base may be past the damage
			return applied, err
		}
	}
	o.Dir = filepath.Join(work, partialBaseDir)
	if _, err := os.Stat(o.Dir); err != nil {
		if err := DiscardWork(work); err != nil {
			return 0, err
		}
	}
	c, err := p.unpackNewest(ctx, o)
	if err != nil {
		return 0, err
	}
	if err := errors.Join(disk.OS().Rename(o.Dir, c.storeDir(work)), disk.OS().SyncDir(work)); err != nil {
		return 0, err
	}
	o.Dir = c.storeDir(work)
	return p.replay(ctx, c, o, result)
}

// canContinue reports whether o.Dir has an intact store without any entry from after the moment.
func (p *Plan) canContinue(c *chain, o storage.Options) bool {
	if _, err := os.Stat(o.Dir); err != nil {
		return false
	}
	if _, err := storage.CheckBlocks(o); err != nil {
		return false
	}
	store, err := storage.Open(o)
	if err != nil {
		return false
	}
	applied, at := store.Applied()
	return store.Close() == nil && applied <= c.last && (p.isLatest || at <= p.at)
}

// DiscardWork removes the directory of Resume. It renames it first, so that a crash leaves no part of a store there.
func DiscardWork(work string) error {
	discarded := work + ".old"
	if err := os.RemoveAll(discarded); err != nil {
		return err
	}
	if err := disk.OS().Rename(work, discarded); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(discarded)
}
