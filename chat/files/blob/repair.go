package blob

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
)

const (
	repairEvery   = time.Hour
	firstRetry    = 5 * time.Second // after a pass that left work undone; it doubles up to lastRetry
	lastRetry     = time.Minute
	retryShare    = 10          // a node with many files spends at most a tenth of its time listing them
	voterLook     = time.Second // between looks of a replica whether it has got a vote
	barrierTime   = 10 * time.Second
	repairWorkers = 4

	checkHours     = 28 * 24 // each hour has its share of the hashes
	mostCheckHours = 24      // shares that one pass checks, when it catches up
)

// repairs is the state that other goroutines share with keepRepairing.
type repairs struct {
	cancel           context.CancelFunc // ends the running pass; may be nil
	isDue, wantRetry bool
}

// restartRepairLocked ends the running pass and begins another, since the store was replaced.
func (s *Store) restartRepairLocked() {
	s.repairs.isDue, s.lacks.isCounted = true, false
	if s.repairs.cancel != nil {
		s.repairs.cancel()
	}
	wakeup.Send(s.wakeRepair)
}

// retryRepair asks for a pass after a pause.
func (s *Store) retryRepair() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retryRepairLocked()
}

func (s *Store) retryRepairLocked() {
	s.repairs.wantRetry = true
	wakeup.Send(s.wakeRepair)
}

// keepRepairing runs the repair pass: at the start, after a snapshot, when the node gets a vote, and hourly.
func (s *Store) keepRepairing() {
	for failures, lastLogged := 0, (time.Time{}); s.ctx.Err() == nil; {
		ctx, cancel := context.WithCancel(s.ctx)
		s.mu.Lock()
		s.repairs = repairs{cancel: cancel}
		s.mu.Unlock()
		isVoter := s.isVoter()
		compareTime, err := s.repair(ctx, isVoter)
		least := min(retryShare*compareTime, repairEvery)
		pause := repairEvery
		switch {
		case ctx.Err() != nil:
		case err == nil:
			failures = 0
		default:
			pause = backoff.Pause(firstRetry, lastRetry, failures)
			failures++
			if clock.Since(lastLogged) > repairEvery {
				lastLogged = clock.Now()
				s.log.Warn("the repair of files is incomplete; the node keeps trying", "missing", s.Stats().Missing, "err", err)
			}
		}
		cancel()
		retry := backoff.Pause(firstRetry, lastRetry, failures)
		s.awaitRepair(max(pause, least), max(retry, least), isVoter)
	}
}

// awaitRepair waits for pause, or until the next pass is needed. After retryRepair it waits for retry at most.
func (s *Store) awaitRepair(pause, retry time.Duration, wasVoter bool) {
	next := time.NewTimer(pause)
	defer next.Stop()
	var look, again <-chan time.Time
	if !wasVoter {
		look = time.Tick(voterLook)
	}
	for {
		s.mu.Lock()
		state := s.repairs
		s.mu.Unlock()
		if state.isDue || !wasVoter && s.isVoter() {
			return
		}
		if state.wantRetry && again == nil {
			again = time.After(retry)
		}
		select {
		case <-s.wakeRepair:
		case <-look:
		case <-again:
			return
		case <-next.C:
			return
		case <-s.ctx.Done():
			return
		}
	}
}

// repair deletes copies without a record. On a voter it also fetches missing files, and checks a share of the hashes.
func (s *Store) repair(ctx context.Context, isVoter bool) (compareTime time.Duration, err error) {
	began := clock.Now()
	hasCopies, err := s.compare(ctx, isVoter)
	if err == nil { // a barrier that timed out says nothing about the number of files
		compareTime = clock.Since(began)
		err = s.expireUnknown()
	}
	if !isVoter || ctx.Err() != nil {
		return compareTime, err
	}
	err = errors.Join(err, s.fetchLacking(ctx))
	if hasCopies {
		err = errors.Join(err, s.checkHashes(ctx))
	}
	return compareTime, err
}

// maxListed limits the names in memory to about 40 MB. A larger directory needs several passes over the records.
const maxListed = 1 << 20

// compare finds the missing files, and removes the copies without a record.
func (s *Store) compare(ctx context.Context, isVoter bool) (hasCopies bool, err error) {
	s.dir.beginListing()
	defer s.dir.endListing()
	orphans := map[digest]nameSet{}
	for first := 0; first < len(subdirectories{}); {
		copies, end, err := s.dir.list(first, cmp.Or(s.cfg.MaxListed, maxListed))
		if hasCopies = hasCopies || len(copies) > 0; err == nil {
			err = s.comparePart(ctx, isVoter, copies, func(file digest) bool { return int(file[0]) >= first && int(file[0]) < end })
		}
		if err != nil {
			return false, err
		}
		maps.Copy(orphans, copies)
		first = end
	}
	s.mu.Lock()
	s.lacks.isCounted = isVoter && !s.repairs.isDue
	s.mu.Unlock()
	return hasCopies, s.removeOrphans(ctx, orphans)
}

// comparePart waits for the log, reads the records, and leaves only the orphans in copies. A record is committed before
// its bytes are stored. So a listed copy without a record was dropped, however far the node lagged.
func (s *Store) comparePart(ctx context.Context, isVoter bool, copies map[digest]nameSet, isInPart func(digest) bool) error {
	if len(copies) > 0 {
		waiting, cancel := context.WithTimeout(ctx, barrierTime)
		defer cancel()
		if err := s.cfg.Barrier(waiting); err != nil {
			return err
		}
	}
	s.mu.Lock()
	stale := maps.Clone(s.lacks.files)
	s.mu.Unlock()
	err := s.cfg.Records.EachFile(func(f storage.File) error {
		file := digestOf(f.Key)
		need := hasFile
		if f.Thumb != nil {
			need |= hasThumb
		}
		if isVoter && !f.InBucket && isInPart(file) && copies[file]&need != need && s.findLack(f.Key) {
			delete(stale, file)
		}
		delete(copies, file)
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for file := range stale {
		if isInPart(file) {
			s.lacks.set(file, notLacking)
		}
	}
	return nil
}

// removeOrphans deletes the copies that have no record. If the directory is older than the node's data, the data may be
// the wrong ones, such as an old backup. Then it only sets the copies aside.
func (s *Store) removeOrphans(ctx context.Context, orphans map[digest]nameSet) error {
	if !s.dir.exists(s.dir.root) {
		return nil
	}
	isAdopted := s.dir.isAdopted()
	remove := s.dir.setAsideLocked
	if isAdopted {
		remove = s.dir.removeLocked
	}
	var failed error
	var changed subdirectories
	count := 0
	for file := range orphans {
		if ctx.Err() != nil {
			failed = ctx.Err()
			break
		}
		unlock := s.dir.lock(file)
		if !s.dir.wasPlaced(file) { // else an import has added the id again
			if err := remove(file); err != nil {
				failed = err
			} else {
				count++
				changed[file[0]] = true
			}
		}
		unlock()
	}
	switch {
	case count > 0 && isAdopted:
		s.log.Info("deleted the copies of files that the cluster has deleted", "files", count, "dir", s.dir.root)
	case count > 0:
		s.log.Warn("files.dir has files that the node's data do not know, as after a restore of an older backup; they were set aside. "+
			"The node deletes them later, so restore the right data if these are the wrong ones",
			"files", count, "dir", s.dir.unknown(""), "days", unknownDays)
	}
	if count > 0 && !isAdopted {
		failed = errors.Join(failed, s.dir.syncUnknown())
	}
	// The receipt comes last: a power cut must not bring copies back that the next pass would then delete.
	if failed = errors.Join(failed, s.dir.sync(&changed)); isAdopted || failed != nil {
		return failed
	}
	return s.dir.adopt()
}

// fetchLacking fetches the files that compare has found missing.
func (s *Store) fetchLacking(ctx context.Context) error {
	if stats := s.Stats(); stats.Missing+stats.Lost == 0 {
		return nil
	}
	return s.mendEach(ctx, false, func(file digest) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.lacks.files[file] != notLacking
	})
}

// checkHashes checks the shares of the hours since the last check, and replaces damaged copies.
func (s *Store) checkHashes(ctx context.Context) error {
	path := filepath.Join(s.dir.root, checkedFile)
	now := clock.Now().Unix() / int64(time.Hour/time.Second)
	last, err := strconv.ParseInt(s.dir.readNote(path), 10, 64)
	if err != nil || last > now || last < 0 {
		last = now - 1
	}
	last = max(last, now-checkHours)
	hours := min(now-last, mostCheckHours)
	if hours == 0 {
		return nil
	}
	err = s.mendEach(ctx, true, func(file digest) bool {
		share := (int64(file[1])<<8 | int64(file[2])) % checkHours
		return (share-(last+1)%checkHours+checkHours)%checkHours < hours
	})
	if ctx.Err() != nil {
		return err
	}
	return errors.Join(err, s.dir.writeNote(path, strconv.FormatInt(last+hours, 10)))
}

// mendEach calls mend for the chosen files that can be read. It returns one of the errors, apart from ErrLost.
func (s *Store) mendEach(ctx context.Context, checksHash bool, isChosen func(digest) bool) error {
	var working errgroup.Group
	working.SetLimit(repairWorkers)
	err := s.cfg.Records.EachFile(func(f storage.File) error {
		if f.InBucket || !isChosen(digestOf(f.Key)) || ctx.Err() != nil {
			return ctx.Err()
		}
		working.Go(func() error {
			f, isLive, err := s.cfg.Records.File(f.Key)
			if isLive {
				err = s.mend(ctx, &f, checksHash)
			}
			if errors.Is(err, ErrLost) {
				return nil
			}
			return err
		})
		return nil
	})
	return errors.Join(err, working.Wait())
}
