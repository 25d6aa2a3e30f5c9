package backup

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage/command"
)

const (
	segmentEvery = time.Second
	segmentBytes = 8 << 20
	// quietEvery is the time between the empty segments of a quiet cluster. They distinguish silence from a gap.
	quietEvery   = time.Minute
	hurryTime    = 10 * time.Second // after the pause of a namespace, whose move cannot wait for backup.interval
	flushTimeout = 2 * time.Second  // for the last uploads of a node that stops
	// ClusterIDName is the secret that identifies a cluster, also after a restore.
	ClusterIDName = "backup"
)

var errOtherCluster = errors.New("backup.url has the backup of another cluster, so this one writes nothing there; " +
	"if this node has lost its data, stop it, move its data directory away, and run `madang restore --at latest` " +
	"with its configuration; for a new cluster, choose an empty backup.url")

// ownTimelines returns all timelines of the target, or errOtherCluster. A node that has lost its disk starts as a new
// cluster. It must not displace the backup that it needs.
func (w *Writer) ownTimelines(ctx context.Context) ([]timeline, error) {
	all, err := listTimelines(ctx, w.Target)
	if err != nil {
		return nil, err
	}
	id, err := w.Store.Secret(ClusterIDName)
	isOther := func(l timeline) bool { return !strings.HasPrefix(l.name, hex.EncodeToString(id)+"-") }
	if err == nil && slices.ContainsFunc(all, isOther) {
		return nil, errOtherCluster
	}
	return all, err
}

// findTimeline returns the timeline that this node's log continues, or a new one, and the position of its end.
func (t *term) findTimeline(ctx context.Context) (l timeline, at cluster.Position, err error) {
	all, err := t.ownTimelines(ctx)
	if err == nil && len(all) == 0 { // a bucket that lists nothing may still contain a backup
		if err = t.checkListing(ctx); err == nil {
			all, err = t.ownTimelines(ctx)
		}
	}
	if err == nil {
		err = t.recordCorrection(ctx, all)
	}
	if err != nil {
		return l, at, err
	}
	for _, l := range slices.Backward(all) {
		head, err := l.head(ctx)
		if err != nil {
			return l, at, err
		}
		if head.last.Index < t.correctedAt.Load() || l.correction.by != 0 {
			continue
		}
		if own, err := t.Node.PositionAt(head.last.Index); err == nil && own == head.last {
			return l, own, t.prepareKey(ctx, all, l)
		}
	}
	if err := t.prepareKey(ctx, all, timeline{}); err != nil {
		return l, at, err
	}
	return t.startTimeline(ctx)
}

// startTimeline commits the cluster's ID, of which the first wins. That also gives a quiet log an entry to start from.
func (t *term) startTimeline(ctx context.Context) (l timeline, at cluster.Position, err error) {
	id := make([]byte, 8)
	_, _ = rand.Read(id) // never fails (crypto/rand)
	if _, err = command.Wait(ctx, t.Log, &command.Secret{Name: ClusterIDName, Value: id}); err == nil {
		id, err = t.Store.Secret(ClusterIDName)
	}
	if err != nil {
		return l, at, err
	}
	applied, now := t.Store.Applied()
	l = timeline{target: t.Target, name: hex.EncodeToString(id) + "-" + time.UnixMilli(now).UTC().Format(startLayout)}
	t.baseJob.fallBehind()
	t.setVerified(0)
	t.Logger.Info("the continuous backup starts a timeline", "timeline", l.name)
	at, err = t.Node.PositionAt(applied)
	return l, at, err
}

// streamLog uploads new entries in each interval, until ctx ends or the log lacks the next one.
func (t *term) streamLog(ctx context.Context, l timeline, at cluster.Position) {
	s := logStream{term: t, timeline: l, at: at}
	tick := time.NewTicker(segmentEvery)
	defer tick.Stop()
	for ctx.Err() == nil {
		err := s.upload(ctx)
		if errors.Is(err, errCorrected) {
			return
		}
		if errors.Is(err, cluster.ErrNotInLog) {
			t.Logger.Error("the continuous backup has a gap, because the log was compacted before its upload; a new base follows",
				"entry", s.at.Index+1)
			return
		}
		t.report(ctx, &t.logJob, err)
		for waited := segmentEvery; ctx.Err() == nil; waited += segmentEvery {
			select {
			case <-tick.C:
			case <-ctx.Done():
			}
			if waited >= t.Interval || err != nil || clock.UnixMilli() < t.hurryUntil.Load() {
				break
			}
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
	defer cancel()
	s.wroteAt = time.Time{}
	if err := s.upload(ctx); err != nil {
		t.Logger.Warn("the continuous backup lacks the last entries until a node leads again", "err", err)
	}
}

type logStream struct {
	*term
	timeline timeline
	at       cluster.Position
	wroteAt  time.Time
}

// quietTime returns the time after which an empty segment is due. The leader's note comes just before that.
func (s *logStream) quietTime() time.Duration {
	return quietEvery + s.Interval + segmentEvery
}

// upload writes segments until the timeline has all applied entries.
func (s *logStream) upload(ctx context.Context) error {
	for {
		began, now := clock.Now(), s.Store.Now()
		entries, last, hasMore, err := s.Node.ReadApplied(s.at, segmentBytes)
		if err == nil {
			err = s.checkCorrection()
		}
		if err != nil {
			return err
		}
		next := segment{after: s.at.Index, last: last, time: now}
		if hasMore || !s.Node.IsLeader() { // the log has newer entries, or may have
			if len(entries) == 0 {
				return nil
			}
			e, err := logentry.Decode(last.Index, entries[len(entries)-1].Data)
			if err != nil {
				return err
			}
			next.time = e.Time
		}
		if last != s.at || began.Sub(s.wroteAt) >= s.quietTime() {
			if err := putRecord(ctx, s.Target, s.timeline.segmentName(next), entries); err != nil {
				return err
			}
			s.at, s.wroteAt = last, began
			s.uploaded.Store(last.Index)
			if time.Duration(s.replay.Add(int64(replayTime(entries)))) >= maxReplay {
				wakeup.Send(s.baseIsDue)
			}
		}
		s.hasUploaded.Store(true)
		s.logJob.setSince(began.Add(time.Duration(next.time-now) * time.Millisecond))
		if !hasMore {
			return nil
		}
	}
}
