package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Uploaded files are copied beside the log, so that a video delays no segment. New ones wait in a queue. A sweep finds
// all others: after an election, after each base, and when the queue has overflowed.
const (
	maxQueued   = 10_000
	uploadEvery = 250 * time.Millisecond
	// bytesTimeout is how long a file's bytes can arrive after its record.
	bytesTimeout = 10 * time.Minute
)

var errQueueFull = errors.New("too many files could not be copied")

// uploadID depends on the name too. So a second upload of the same bytes cannot meet the deletion of the first.
func uploadID(p archive.Part) objectID {
	return sha256.Sum256(append([]byte(p.Name()), p.SHA256[:]...))
}

type uploadQueue struct {
	mu         sync.Mutex
	files      map[command.FileKey]*queuedFile
	needsSweep atomic.Bool
}

type queuedFile struct {
	addedAt, retryAt time.Time
	since            time.Time // from which the cluster may have had the bytes
	isRunning        bool
}

// add reports whether the queue had room. lag is how long the file has waited already.
func (q *uploadQueue) add(k command.FileKey, lag time.Duration) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.files == nil {
		q.files = map[command.FileKey]*queuedFile{}
	}
	if len(q.files) >= maxQueued {
		q.needsSweep.Store(true)
		return false
	}
	if q.files[k] == nil {
		q.files[k] = &queuedFile{addedAt: clock.Now(), since: clock.Now().Add(-lag)}
	}
	return true
}

// take returns the files that are due, and since when the oldest file waits. Each needs a call of finish.
func (q *uploadQueue) take() (due []command.FileKey, oldest time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := clock.Now()
	for k, f := range q.files {
		if oldest.IsZero() || f.since.Before(oldest) {
			oldest = f.since
		}
		if !f.isRunning && !f.retryAt.After(now) {
			due, f.isRunning = append(due, k), true
		}
	}
	return due, oldest
}

// finish removes a file, or schedules its next attempt. The pause grows with the time that it has waited.
func (q *uploadQueue) finish(k command.FileKey, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f := q.files[k]
	waited, lacksBytes := clock.Since(f.addedAt), errors.Is(err, errNoBytes)
	f.isRunning, f.retryAt = false, clock.Now().Add(min(waited/4, time.Minute))
	if lacksBytes {
		f.since = f.retryAt
	}
	if err == nil || lacksBytes && waited > bytesTimeout {
		delete(q.files, k)
	}
}

// keepUploading copies the files in the queue, until a little after the end of leading.
func (t *term) keepUploading(leading context.Context) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(leading))
	defer cancel()
	context.AfterFunc(leading, func() { time.AfterFunc(flushTimeout, cancel) })
	var copies errgroup.Group
	copies.SetLimit(transfers)
	for isLeading := true; isLeading; {
		isLeading = clock.Sleep(leading, uploadEvery)
		due, oldest := t.uploads.take()
		t.uploadJob.setSince(oldest)
		for _, k := range due {
			copies.Go(func() error {
				f, found, err := t.Store.HasFile(k)
				if found {
					err = t.putParts(ctx, archive.Parts(&f))
				}
				if t.uploads.finish(k, err); !errors.Is(err, errNoBytes) {
					t.report(ctx, &t.uploadJob, err)
				}
				return nil
			})
		}
	}
	_ = copies.Wait() // none returns an error
}

var errNoBytes = errors.New("the cluster does not have the bytes of the file")

func (t *term) putParts(ctx context.Context, parts []archive.Part) error {
	for _, p := range parts {
		if err := ctx.Err(); err != nil {
			return err
		}
		r, err := t.Files.OpenPart(ctx, p)
		if errors.Is(err, fs.ErrNotExist) {
			return errNoBytes
		}
		if err == nil {
			err = t.Target.Put(ctx, uploadID(p).name(), r, p.Size)
			_ = r.Close()
		}
		if err != nil {
			return fmt.Errorf("copy the file %s: %w", p.Name(), err)
		}
	}
	return nil
}

func (t *term) keepSweeping(ctx context.Context) {
	retry := backoff.New(time.Second, maxBackoff)
	for wait := time.Duration(0); clock.Sleep(ctx, wait); {
		if !t.uploads.needsSweep.Swap(false) {
			wait = time.Second
			retry.Reset()
			continue
		}
		err := t.sweep(ctx)
		if t.report(ctx, &t.sweepJob, err); err == nil {
			t.sweepJob.setSince(time.Time{})
			continue
		}
		t.sweepJob.fallBehind()
		t.uploads.needsSweep.Store(true)
		wait = retry.Next()
	}
}

// sweep copies all files that the target lacks. Those that fail go to the queue, so that they hold up no others.
func (t *term) sweep(ctx context.Context) error {
	stored, err := takeInventory(ctx, t.Target)
	if err != nil {
		return err
	}
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(transfers)
	err = t.Store.EachFile(func(f storage.File) error {
		parts := slices.DeleteFunc(archive.Parts(&f), func(p archive.Part) bool { return stored.has(uploadID(p), p.Size) })
		if len(parts) == 0 {
			return ctx.Err()
		}
		isOld := t.Node.LogTime()-f.At > bytesTimeout.Milliseconds()
		if _, isLive, err := t.Store.File(f.Key); err != nil || isOld && !isLive { // pruning may have removed it
			return err
		}
		t.sweepJob.fallBehind()
		copies.Go(func() error {
			err := t.putParts(ctx, parts)
			isLost := errors.Is(err, errNoBytes) && isOld
			lag, _ := t.sweepJob.lag()
			if err != nil && !isLost && !t.uploads.add(f.Key, lag) {
				return fmt.Errorf("%w: %w", errQueueFull, err)
			}
			return nil
		})
		return ctx.Err()
	})
	if failed := copies.Wait(); failed != nil {
		return failed
	}
	return err
}
