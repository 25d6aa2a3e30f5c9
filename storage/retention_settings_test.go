package storage

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/storage/command"
)

func TestShorterSettingWaitsFromLevel9(t *testing.T) {
	l := newTestLog(t)
	l.raise(8)
	set := func(age time.Duration) command.Command {
		return &command.SetRetention{By: byAdmin, Setting: command.BackupSetting, Rule: &command.Retention{Age: age}}
	}
	expect := func(after string, want time.Duration) {
		t.Helper()
		all := l.s.Retentions()
		if got := all.InForce(command.BackupSetting).Age; got != want || all.InForce("chat").Age != 0 {
			t.Errorf("after %s the backup keeps %v, want %v; rooms keep %+v", after, got, want, all.InForce("chat"))
		}
	}
	if r := l.do(set(time.Hour)); r.Outcome != command.Conflict {
		t.Errorf("level 8 gives %+v", r)
	}
	l.raise(9)
	l.done(set(7 * time.Hour))
	expect("the first value", 7*time.Hour)
	l.done(set(time.Hour))
	expect("a shorter value", 7*time.Hour)
	l.done(set(9 * time.Hour))
	expect("a longer value", 9*time.Hour)
	l.done(set(2 * time.Hour))
	l.done(command.EndWaitOf(command.BackupSetting, l.s.Retentions().Waiting(command.BackupSetting).ID, byAdmin))
	expect("the wait", 2*time.Hour)
	l.verify()
}
