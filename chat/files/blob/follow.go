package blob

import (
	"context"
	"errors"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	// uploadTime is how long a voter waits for the request of the uploading node. Then it fetches a new file unasked.
	uploadTime = 5 * time.Second
	// youngTime is how long a voter keeps trying that. The repair pass takes over afterwards.
	youngTime  = 10 * time.Minute
	mostWanted = 10_000
)

// wantedFile is a file that keepFetching will fetch or check.
type wantedFile struct {
	at        time.Time
	isSuspect bool // the copy seemed damaged
}

// noteChanges queues the work that applied commands cause. Apply calls it, so it touches no disk. It returns false, since
// nobody waits for the watcher.
func (s *Store) noteChanges(ch *storage.Changes) bool {
	if ch.FilesDue {
		wakeup.Send(s.wakeDrop)
	}
	if len(ch.AddedFiles) == 0 && len(ch.DroppedFiles) == 0 && !ch.Reset {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(ch.DroppedFiles) > 0 {
		s.dropped = append(s.dropped, ch.DroppedFiles...)
		wakeup.Send(s.wakeUnlink)
	}
	for _, k := range ch.AddedFiles {
		s.wantLocked(k, wantedFile{at: clock.Now().Add(uploadTime)})
	}
	if ch.Reset {
		s.restartRepairLocked()
	}
	close(s.added)
	s.added = make(chan struct{})
	return false
}

// keepUnlinking deletes the copies of dropped files.
func (s *Store) keepUnlinking() {
	for {
		select {
		case <-s.wakeUnlink:
		case <-s.ctx.Done():
			return
		}
		s.mu.Lock()
		dropped := s.dropped
		s.dropped = nil
		s.mu.Unlock()
		var failed error
		var changed subdirectories
		for _, k := range dropped {
			changed[digestOf(k)[0]] = true
			if err := s.unlink(k); err != nil {
				failed = err
			}
		}
		if failed = errors.Join(failed, s.dir.sync(&changed)); failed != nil && s.ctx.Err() == nil {
			s.log.Error("cannot delete the copy of a deleted file; the node tries again", "err", failed)
			s.retryRepair()
		}
	}
}

// unlink deletes the copy of a dropped file, and ends a fetch of it.
func (s *Store) unlink(k command.FileKey) error {
	file := digestOf(k)
	defer s.dir.lock(file)()
	switch _, found, err := s.cfg.Records.HasFile(k); {
	case err != nil:
		return err
	case found: // an import has added the id again, perhaps with other bytes
		s.want(k, true)
		return nil
	}
	s.mu.Lock()
	if running := s.fetches[file]; running != nil {
		running.cancel(errDropped)
	}
	s.mu.Unlock()
	s.setLack(file, notLacking)
	return s.dir.removeLocked(file)
}

// want has keepFetching fetch a file that this node lacks, or check a suspect copy.
func (s *Store) want(k command.FileKey, isSuspect bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, isKnown := s.lacks.files[digestOf(k)]; isSuspect || !isKnown {
		s.wantLocked(k, wantedFile{at: clock.Now(), isSuspect: isSuspect})
	}
}

func (s *Store) wantLocked(k command.FileKey, w wantedFile) {
	switch old, isQueued := s.wanted[k]; {
	case isQueued && (old.isSuspect || !w.isSuspect):
	case len(s.wanted) >= mostWanted:
		s.retryRepairLocked()
	default:
		s.wanted[k] = w
		wakeup.Send(s.wakeWanted)
	}
}

// keepFetching fetches and checks the wanted files. So a voter that missed the request of an upload has the file
// within seconds.
func (s *Store) keepFetching() {
	for {
		select {
		case <-s.wakeWanted:
		case <-s.ctx.Done():
			return
		}
		for s.fetchWanted() {
			if !clock.Sleep(s.ctx, time.Second) {
				return
			}
		}
	}
}

// fetchWanted handles the wanted files whose time has come. It reports whether more are waiting.
func (s *Store) fetchWanted() (hasMore bool) {
	due := map[command.FileKey]wantedFile{}
	now := clock.Now()
	s.mu.Lock()
	for k, w := range s.wanted {
		if !w.at.After(now) {
			due[k] = w
			delete(s.wanted, k)
		}
	}
	s.mu.Unlock()
	if !s.isVoter() {
		clear(due)
	}
	for k, w := range due { // first count them all, since the fetches may take long
		if !s.findLack(k) && !w.isSuspect {
			delete(due, k)
		}
	}
	for k, w := range due {
		f, isLive, err := s.cfg.Records.File(k)
		if isLive && !f.InBucket {
			err = s.mend(s.ctx, &f, w.isSuspect)
		}
		isYoung := s.cfg.Cluster.LogTime()-f.At < youngTime.Milliseconds()
		s.mu.Lock()
		switch {
		case err == nil:
		case isYoung:
			s.wantLocked(k, wantedFile{at: clock.Now().Add(2 * uploadTime)})
		case !errors.Is(err, ErrLost):
			s.retryRepairLocked()
		}
		s.mu.Unlock()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.wanted) > 0
}

// findLack reports whether this node lacks the copy of a file that can be read, and then counts it as missing.
func (s *Store) findLack(k command.FileKey) bool {
	defer s.dir.lock(digestOf(k))()
	f, isLive, err := s.cfg.Records.File(k)
	if err != nil || !isLive || f.InBucket || s.hasCopy(&f) {
		s.setLack(digestOf(k), notLacking)
		return false
	}
	s.noteMissing(digestOf(k))
	return true
}

func (s *Store) hasCopy(f *storage.File) bool {
	for _, p := range partsOf(f) {
		if !s.dir.exists(s.dir.path(p.name())) {
			return false
		}
	}
	return true
}

// mend fetches a file at the rate of repairs, and records whether it is still missing or is lost.
func (s *Store) mend(ctx context.Context, f *storage.File, checksHash bool) error {
	err := s.obtain(ctx, f, obtainOptions{checksHash: checksHash})
	if err == nil || ctx.Err() != nil {
		return err
	}
	if !s.findLack(f.Key) || !errors.Is(err, ErrLost) {
		return err
	}
	if f.Seq == 0 && !f.Avatar { // its upload is still running, or has failed: nobody was promised these bytes
		s.setLack(digestOf(f.Key), notLacking)
	} else if s.setLack(digestOf(f.Key), lost) {
		s.log.Error("no voter has the bytes of a file; copy it from a backup to this path", "path", s.dir.path(Name(f.Key, false)),
			"room", f.Key.Room.NS+"/"+f.Key.Room.Room, "seq", f.Seq)
	}
	return err
}
