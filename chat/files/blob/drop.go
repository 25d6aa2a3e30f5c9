package blob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	dropEvery  = 10 * time.Second // for files that become due by time
	dropGather = time.Second      // after a deletion, so that several share a command
	dropPage   = command.MaxDroppedFiles
	mostStuck  = 64 * dropPage // due objects that the leader reads past while the bucket fails
	deleteTime = 20 * time.Second
	deleters   = 8
)

// keepDropping drops the records of due files, while this node leads. Each voter then unlinks its copy.
func (s *Store) keepDropping() {
	var lastLogged time.Time
	tick := time.NewTicker(dropEvery)
	defer tick.Stop()
	for {
		select {
		case <-s.wakeDrop:
			tick.Reset(dropGather)
			select {
			case <-tick.C:
			case <-s.ctx.Done():
			}
			tick.Reset(dropEvery)
		case <-tick.C:
		case <-s.ctx.Done():
		}
		if s.ctx.Err() != nil {
			return
		}
		err := errors.Join(s.dropDue(s.ctx), s.deletePostponed(s.ctx))
		if err != nil && s.ctx.Err() == nil && clock.Since(lastLogged) > 10*time.Minute {
			lastLogged = clock.Now()
			s.log.Error("cannot delete files that are due; the leader keeps trying", "err", err)
		}
	}
}

// dropDue drops all due files in pages. A file whose object cannot be deleted keeps its record, and delays no file on
// the disks.
func (s *Store) dropDue(ctx context.Context) (failed error) {
	node := s.cfg.Cluster
	stuck := map[command.FileKey]bool{}
	isBucketDown := false
	for node.IsLeader() && len(stuck) < mostStuck {
		now := node.LogTime() // first, since this reading may be the one that accepts a jump of the clock
		if node.DestructionHeld() {
			now = 0 // Only deleted files are due, which no clock decides.
		}
		due, err := s.cfg.Records.DueFiles(now, dropPage+len(stuck))
		if err != nil {
			return err
		}
		due = slices.DeleteFunc(due, func(f storage.File) bool { return stuck[f.Key] })
		if due = due[:min(len(due), dropPage)]; len(due) == 0 {
			break
		}
		errs := s.deleteDueObjects(ctx, due, isBucketDown)
		var page command.DropFiles
		hasDeleted, hasFailed := false, false
		for i, f := range due {
			if errs[i] == nil {
				page.Files = append(page.Files, f.Key)
				hasDeleted = hasDeleted || f.InBucket
				continue
			}
			if stuck[f.Key], hasFailed = true, true; failed == nil {
				failed = errs[i]
			}
		}
		isBucketDown = isBucketDown || hasFailed && !hasDeleted
		if err := s.commitDrop(ctx, &page, stuck); err != nil {
			return err
		}
	}
	return failed
}

// commitDrop commits a page. It adds the files that Apply has kept to stuck.
func (s *Store) commitDrop(ctx context.Context, page *command.DropFiles, stuck map[command.FileKey]bool) error {
	if len(page.Files) == 0 {
		return nil
	}
	if err := s.commit(ctx, page); err != nil {
		return err
	}
	for _, k := range page.Files {
		switch _, found, err := s.cfg.Records.HasFile(k); {
		case err != nil:
			return err
		case found:
			stuck[k] = true
		default:
			s.counts.dropped.Add(1)
		}
	}
	return nil
}

func (s *Store) commit(ctx context.Context, c command.Command) error {
	r, err := command.Wait(ctx, s.cfg.Log, c)
	if err == nil && r.Outcome != command.Done {
		return fmt.Errorf("the log refused to drop files: %v: %s", r.Outcome, r.Detail)
	}
	return err
}

// deleteDueObjects deletes the objects of the files that are in the bucket, and returns an error for each file. It
// gives up on the rest when a bucket that hangs has used up deleteTime.
func (s *Store) deleteDueObjects(ctx context.Context, due []storage.File, isBucketDown bool) []error {
	ctx, cancel := context.WithTimeout(ctx, deleteTime)
	defer cancel()
	if isBucketDown {
		cancel()
	}
	errs, ownerErr := make([]error, len(due)), s.postponeForeign(ctx, due)
	var deleting errgroup.Group
	deleting.SetLimit(deleters)
	for i := range due {
		if due[i].InBucket {
			deleting.Go(func() error {
				errs[i] = cmp.Or(ownerErr, ctx.Err())
				if errs[i] == nil {
					errs[i] = s.deleteObjects(ctx, partsOf(&due[i]))
				}
				return nil
			})
		}
	}
	_ = deleting.Wait() // errs has the errors
	return errs
}

// deleteObjects deletes the parts of a file from the bucket.
func (s *Store) deleteObjects(ctx context.Context, parts []*part) error {
	if s.cfg.Bucket == nil {
		return errNoBucket
	}
	ctx, cancel := context.WithTimeout(ctx, deleteTime)
	defer cancel()
	for _, p := range parts {
		if err := ignoreMissing(s.cfg.Bucket.Delete(ctx, p.name())); err != nil {
			return err
		}
	}
	return nil
}
