package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/leading"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/owner"
)

// Writer keeps the continuous backup while its node leads. It reads the log from the disk, so no message waits for it.
type Writer struct {
	Target    Target // nil without backup.url
	URL       string
	Retention time.Duration
	Interval  time.Duration // between segments
	Node      *cluster.Node
	Store     *storage.Store
	FS        vfs.FS // of the store
	Log       command.Log
	Files     *archive.Node
	Version   string
	Logger    *slog.Logger
	OnBase    func() // is called after each complete base

	// PruneAge returns the longest retention among the voters; 0 = delete nothing now. nil = Retention.
	PruneAge func() time.Duration

	term           atomic.Pointer[term]
	isLeaderSilent atomic.Bool
}

// Lag returns the age of the oldest change that a restore would lack, and the cause. A follower has a lag only if the
// leader commits no position, so that one fault does not alert on all nodes.
func (w *Writer) Lag() (lag time.Duration, cause error) {
	if t := w.term.Load(); t != nil {
		return t.lag()
	}
	if w.isLeaderSilent.Load() {
		return w.age(w.committedState().Position), errSilentLeader
	}
	return 0, nil
}

func (t *term) lag() (lag time.Duration, cause error) {
	for _, j := range []*job{&t.logJob, &t.baseJob, &t.sweepJob, &t.uploadJob, &t.checkJob} {
		l, err := j.lag()
		if l > lag && !IsRefusal(cause) {
			cause = err
		}
		lag = max(lag, l)
	}
	return lag, cause
}

// Run writes the backup during each leadership of this node, until ctx ends.
func (w *Writer) Run(ctx context.Context) {
	if w.Target == nil {
		leading.Run(ctx, w.Node, w.warnOfMissingURL)
		return
	}
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { w.watchLeader(ctx) })
	running.Go(func() {
		if err := CheckKey(ctx, w.Target); errors.Is(err, ErrKey) && !w.Node.IsLeader() {
			w.Logger.Error("this node will write no continuous backup when it leads", "err", err)
		}
	})
	leading.Run(ctx, w.Node, w.lead)
}

// IsRefusal reports whether the cause of a lag lasts until an operator acts. Its text then says what to do.
func IsRefusal(cause error) bool {
	refusals := []error{
		errOtherCluster, ErrKey, errOriginalRuns, errVanished, errSilentLeader, owner.ErrUnlisted,
	}
	return slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(cause, refusal) })
}

// term is the work of one leadership.
type term struct {
	*Writer
	logJob, baseJob, sweepJob, uploadJob, checkJob, uploadCheckJob job

	uploads  uploadQueue
	uploaded atomic.Uint64 // index of the last entry that the timeline has
	isReset  atomic.Bool   // a snapshot has replaced the store

	correctedAt atomic.Uint64 // The timeline began after the correction of log time with this index.

	hasUploaded atomic.Bool
	hurryUntil  atomic.Int64 // ms since the epoch; see hurryTime

	hasBase    atomic.Bool
	baseIsDue  chan struct{}
	brokenBase atomic.Int64 // time of a base from which no restore reaches the present
	damaged    sync.Map     // has the objectID of each object that a base must upload again
	replay     atomic.Int64 // replayTime of the log after the newest base

	stateMu sync.Mutex
	state   command.BackupState // for the next note
}

func (w *Writer) lead(ctx context.Context) {
	t := &term{Writer: w, baseIsDue: make(chan struct{}, 1)}
	t.logJob.name, t.baseJob.name, t.sweepJob.name, t.uploadJob.name = "log", "base", "older files", "new files"
	t.checkJob.name, t.uploadCheckJob.name = "check", "check of files"
	position := t.inheritState()
	t.logJob.fallBehind()
	var noting sync.WaitGroup
	defer noting.Wait()
	noting.Go(func() { t.keepNoting(ctx, position) })
	t.uploads.needsSweep.Store(true) // the last leader may have left some
	defer w.Store.WatchFor(t.noteChanges).Close()
	w.term.Store(t)
	defer w.term.Store(nil)
	unlisted := backoff.New(segmentEvery, checkEvery) // each of these attempts writes an object
	for ctx.Err() == nil {
		l, at, err := t.findTimeline(ctx)
		if err == nil {
			t.writeTimeline(ctx, l, at)
		} else {
			t.report(ctx, &t.logJob, err)
		}
		if !errors.Is(err, owner.ErrUnlisted) {
			unlisted.Reset()
		}
		clock.Sleep(ctx, unlisted.Next())
	}
}

// noteChanges queues new files. Apply calls it.
func (t *term) noteChanges(ch *storage.Changes) bool {
	for _, k := range ch.AddedFiles {
		t.uploads.add(k, 0)
	}
	if ch.Placed {
		t.hurryUntil.Store(clock.UnixMilli() + hurryTime.Milliseconds())
	}
	if ch.Reset {
		t.isReset.Store(true)
	}
	return false
}

// writeTimeline runs all jobs until ctx ends, or the log no longer continues the timeline.
func (t *term) writeTimeline(ctx context.Context, l timeline, at cluster.Position) {
	ctx, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	t.uploaded.Store(at.Index)
	t.hasBase.Store(false)
	running.Go(func() { t.keepBases(ctx, l) })
	running.Go(func() { t.Owners().Run(ctx, l.name) })
	running.Go(func() { t.keepUploading(ctx) })
	running.Go(func() { t.keepSweeping(ctx) })
	running.Go(func() { t.keepCheckingUploads(ctx) })
	running.Go(func() {
		defer stop()
		t.keepChecking(ctx, l)
	})
	t.streamLog(ctx, l, at)
}

var errUnfinished = errors.New("has not ended")

// job is the state of one part of the work.
type job struct {
	name string

	mu       sync.Mutex
	since    time.Time // of the oldest change that the target may lack; zero = none
	err      error
	loggedAt time.Time
}

func (j *job) setSince(since time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.since = since
}

// fallBehind starts the lag, unless there is one.
func (j *job) fallBehind() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.since.IsZero() {
		j.since = clock.Now()
	}
}

func (j *job) lag() (time.Duration, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case j.since.IsZero():
		return 0, nil
	case j.err == nil:
		return clock.Since(j.since), fmt.Errorf("the upload of the %s %w", j.name, errUnfinished)
	}
	return clock.Since(j.since), j.err
}

// report records the outcome of an attempt, and logs one failure a minute.
func (t *term) report(ctx context.Context, j *job, err error) {
	if ctx.Err() != nil {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.err = err
	if err == nil || clock.Since(j.loggedAt) <= time.Minute {
		return
	}
	j.loggedAt = clock.Now()
	if IsRefusal(err) {
		t.Logger.Error("this leader writes no continuous backup", "err", err)
	} else {
		t.Logger.Warn("the continuous backup has failed; the leader keeps trying", "part", j.name, "err", err)
	}
}
