package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/madang-chat/madang/storage/command"
)

// The names of a timeline have log times, which must not decrease. So a correction of log time starts a new timeline.
// An empty object beside the old one records the correction, and listings subtract it from the times that were ahead.
const (
	correctionInfix  = ".corrected-"
	correctionFormat = "%d-%d"
	aheadTolerance   = 10 * time.Second
)

var errCorrected = errors.New("log time was corrected, so a new timeline follows")

// correction says that log time went back to a time, by some ms. The zero value changes nothing.
type correction struct{ to, by int64 }

// parseCorrection returns the timeline and the correction that the name of an object has.
func parseCorrection(name string) (of string, c correction, ok bool) {
	of, numbers, _ := strings.Cut(name, correctionInfix)
	_, err := fmt.Sscanf(numbers, correctionFormat, &c.to, &c.by)
	return of, c, err == nil
}

// excess returns by how much a log time from before the correction was ahead.
func (c correction) excess(at int64) int64 {
	if c.by == 0 || at <= c.to {
		return 0
	}
	return max(c.by, at-c.to)
}

// recordCorrection stores the last correction for the timelines that ended before it and are still ahead.
func (t *term) recordCorrection(ctx context.Context, all []timeline) error {
	last, err := t.Store.TimeCorrection()
	if err != nil || last.Index == 0 {
		return err
	}
	t.correctedAt.Store(last.Index)
	for i, l := range all {
		head, err := l.head(ctx)
		if err != nil {
			return err
		}
		if head.last.Index >= last.Index || t.age(max(l.start(), head.time)) > -aheadTolerance {
			continue
		}
		c := correction{to: last.To, by: last.By + l.correction.by}
		name := path.Join(timelinesDir, l.name+correctionInfix+fmt.Sprintf(correctionFormat, c.to, c.by))
		if err := t.Target.Put(ctx, name, strings.NewReader(""), 0); err != nil {
			return err
		}
		all[i].correction = c
		t.changeState(func(s *command.BackupState) { s.FilesDue, s.Checked = 0, 0 })
	}
	return nil
}

// checkCorrection returns errCorrected if log time has gone back since the leader chose its timeline.
func (t *term) checkCorrection() error {
	last, err := t.Store.TimeCorrection()
	if err == nil && last.Index != t.correctedAt.Load() {
		return errCorrected
	}
	return err
}
