package backup

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/owner"
)

// The leader commits the state of the backup once a minute, also while its uploads fail. So the next leader continues
// the lag, and followers notice a leader that writes no backup. In a quiet cluster, the segment with that entry takes
// the place of the empty one.
const (
	noteEvery = quietEvery
	// startGrace is the time for the first upload of a leader. After it, the lag counts from the committed position.
	startGrace = 5 * time.Second
	watchEvery = 5 * time.Second
	maxSilence = noteEvery + 20*time.Second
)

var errSilentLeader = errors.New("it reports no position of the backup; set backup.url on all voters, or on none")

// committedState returns the zero state if the store cannot be read. The node then ends anyway.
func (w *Writer) committedState() command.BackupState {
	state, _ := w.Store.BackupState()
	return state
}

func (w *Writer) place() string {
	sum := sha256.Sum256([]byte(w.URL))
	return fmt.Sprintf("%x", sum[:8])
}

// age returns the time since a log time.
func (w *Writer) age(ms int64) time.Duration {
	return time.Duration(w.Node.LogTime()-ms) * time.Millisecond
}

// inheritState continues where the last leader has ended. It returns the time of the committed position.
func (t *term) inheritState() time.Time {
	t.state = t.committedState()
	if t.state.At == 0 {
		return clock.Now()
	}
	position := clock.Now().Add(-t.age(t.state.Position))
	t.replay.Store(t.state.ReplayMS * int64(time.Millisecond))
	if m, ok := Unwrap(t.Target).(*Mount); ok && t.state.Place == t.place() {
		m.hadBackup.Store(true)
	}
	if t.state.Place != t.place() {
		t.state.Verified = 0
	}
	if t.state.IsBehind {
		t.logJob.setSince(position)
		t.baseJob.setSince(position)
		t.sweepJob.setSince(position)
	}
	return position
}

// changeState changes what the next note says, and returns it.
func (t *term) changeState(change func(*command.BackupState)) command.BackupState {
	t.stateMu.Lock()
	defer t.stateMu.Unlock()
	change(&t.state)
	return t.state
}

func (t *term) keepNoting(ctx context.Context, inherited time.Time) {
	if !clock.Sleep(ctx, startGrace) {
		return
	}
	if !t.hasUploaded.Load() {
		t.logJob.setSince(inherited)
	}
	for isLeading := true; isLeading; isLeading = clock.Sleep(ctx, noteEvery) {
		_, _ = command.Wait(ctx, t.Log, &command.NoteBackup{State: t.changeState(t.completeState)}) // it is repeated
	}
}

func (t *term) completeState(s *command.BackupState) {
	lag, cause := t.lag()
	s.At = t.Node.LogTime()
	s.Position = s.At - lag.Milliseconds()
	s.IsBehind = lag > noteEvery || (cause != nil && !errors.Is(cause, errUnfinished))
	s.ReplayMS = time.Duration(t.replay.Load()).Milliseconds()
	if errors.Is(cause, errVanished) {
		s.Verified = 0
	}
	if t.hasBase.Load() {
		s.Place = t.place()
	}
	if errors.Is(cause, owner.ErrUnlisted) { // no restore would find a base
		s.Place, s.Checked, s.Verified = "", 0, 0
	}
}

// watchLeader notices a leader that commits no state. It also records that the cluster should have a backup, since
// even the first leader may lack backup.url.
func (w *Writer) watchLeader(ctx context.Context) {
	var lastAt int64
	var silence time.Duration
	for isRunning := true; isRunning; isRunning = clock.Sleep(ctx, watchEvery) {
		switch state := w.committedState(); {
		case state.At == 0:
			state.At = w.Node.LogTime()
			state.Position = state.At
			_, _ = command.Wait(ctx, w.Log, &command.NoteBackup{State: state, IsFirst: true}) // it is repeated
		case state.At != lastAt || w.Node.IsLeader():
			lastAt, silence = state.At, 0
		case w.Node.Leader() != "":
			silence += watchEvery
		}
		w.isLeaderSilent.Store(silence >= maxSilence)
	}
}

// warnOfMissingURL is the job of a leader without backup.url. It warns once if the cluster has a recent backup.
func (w *Writer) warnOfMissingURL(ctx context.Context) {
	for isLeading := true; isLeading; isLeading = clock.Sleep(ctx, watchEvery) {
		if state := w.committedState(); state.At != 0 && w.age(state.At) < w.Retention {
			w.Logger.Warn("this leader has no backup.url, so the continuous backup has stopped; set it on all voters",
				"since", formatTime(state.Position))
			return
		}
	}
}
