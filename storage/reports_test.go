package storage

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

// reportOf returns a report whose copy has a writer and a text.
func reportOf(r RoomKey, by string, seq uint64, writer, text string) *command.Report {
	return &command.Report{
		Room: r, By: from(by), Seq: seq, Reason: "spam", Text: "says " + by, PerDay: 100,
		Copy: fmt.Appendf(nil, `{"seq":%d,"from":{"user":%q},"data":%q}`, seq, writer, text),
	}
}

func drawReport(t *rapid.T, r RoomKey, by command.Actor) command.Command {
	seq := rapid.Uint64Range(1, 3).Draw(t, "reported")
	switch rapid.IntRange(0, 4).Draw(t, "of reports") {
	case 0:
		by.Admin = true
		return &command.ResolveReport{Room: r, By: by, Seq: seq, Action: "dismiss"}
	case 1:
		return &command.DropReports{Room: r, Seqs: []uint64{seq}, MaxAge: 1000}
	}
	c := reportOf(r, by.User, seq, "a", "x")
	c.Edit, c.PerDay = rapid.Uint64Range(0, 4).Draw(t, "edit"), 3
	return c
}

// Most random logs report nothing, so this one is at level 3 and has messages.
func TestReportsAreDeterministic(t *testing.T) {
	checkDeterministic(t, func(t *rapid.T) []logentry.Entry {
		l, r := newLog(t, nil), room("r")
		entries := []logentry.Entry{
			l.entry(l.group("a", &command.RaiseLevel{Level: 3})),
			l.entry(l.group("a", &command.FeedHooks{Names: []string{"h"}}, say("r", "a", "1"), say("r", "b", "2"))),
		}
		for range rapid.IntRange(1, 12).Draw(t, "commands") {
			l.now += rapid.Int64Range(0, 1500).Draw(t, "time step")
			entries = append(entries, l.entry(l.group("a", drawReport(t, r, from(rapid.SampledFrom(testUsers).Draw(t, "user"))))))
		}
		return entries
	})
}

// reportLog is a log at level 3. olga owns the public room r, in which walt has written message 1.
type reportLog struct {
	*testLog
	t *testing.T
}

func newReportLog(t *testing.T) reportLog {
	fs := vfs.NewMem()
	l := newLog(t, openOn(t, fs))
	t.Cleanup(func() {
		if err := l.s.Close(); err != nil {
			t.Error(err)
		}
		if _, found := faults(t, fs); found != nil {
			t.Errorf("verify: %v", found)
		}
	})
	l.raise(3)
	l.done(&command.RoomCreate{Room: room("r"), By: from("olga"), Kind: command.Public})
	l.done(say("r", "walt", "rude"))
	return reportLog{l, t}
}

func (l reportLog) list(isResolved bool) (all []*ListedReport) {
	l.t.Helper()
	if err := l.s.Reports(RoomKey{NS: "chat"}, isResolved, ReportReader{}, nil, func(r *ListedReport) bool {
		all = append(all, r)
		return true
	}); err != nil {
		l.t.Fatal(err)
	}
	return all
}

// wantCopies checks the copies of the only open report.
func (l reportLog) wantCopies(writer string, texts ...string) {
	l.t.Helper()
	var want, got []string
	for _, text := range texts {
		want = append(want, fmt.Sprintf(`{"seq":1,"from":%s,"data":%q}`, writer, text))
	}
	for _, b := range l.list(false)[0].Copies {
		got = append(got, string(b))
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("copies %q, want %q", got, want)
	}
}

func TestReportKeepsTheFirstVersionsAndTheNewest(t *testing.T) {
	l := newReportLog(t)
	report := func(by string, edit uint64) {
		c := reportOf(room("r"), by, 1, "walt", fmt.Sprint("v", edit))
		c.Edit = edit
		l.done(c)
	}
	for i, edit := range []uint64{0, 0, 2, 3, 5, 4} {
		report(fmt.Sprint("u", i), edit)
	}
	l.wantCopies(`{"user":"walt"}`, "v0", "v2", "v5")
	l.done(&command.ResolveReport{Room: room("r"), By: from("olga"), Seq: 1, Action: "dismiss"})
	report("u0", 6)
	if len(l.list(false)) != 0 || len(l.list(true)) != 1 {
		t.Fatal("a repeated report has opened the message again")
	}
	report("new", 6)
	l.wantCopies(`{"user":"walt"}`, "v6")
	if len(l.list(true)) != 0 {
		t.Error("the open message is listed as resolved")
	}
}

func TestSummaryListsTheNewestReporters(t *testing.T) {
	l := newReportLog(t)
	for i := range maxRecentReporters + 5 {
		l.done(reportOf(room("r"), fmt.Sprint("u", i), 1, "walt", "rude"))
	}
	if m := l.list(false)[0]; m.Count() != 25 || len(m.Reports) != 20 || m.Recent[0] != "u24" || m.Reports[19].Text != "says u5" {
		t.Errorf("%+v", m)
	}
}

// Apply checks again what the reporter's node has checked on a state that may be old.
func TestApplyRefusesReports(t *testing.T) {
	l := newReportLog(t)
	l.done(&command.Moderate{Room: room("r"), By: from("olga"), Act: command.ActBan, User: "ben"})
	deleted := l.done(say("r", "walt", "deleted")).Seq
	l.done(changeOf(room("r"), "walt", TypeDelete, deleted, ""))
	l.done(&command.RoomCreate{Room: room("p"), By: from("walt"), Kind: command.Private})
	l.done(say("p", "walt", "secret"))
	for want, c := range map[command.Outcome]*command.Report{
		command.Banned:    reportOf(room("r"), "ben", 1, "walt", ""),
		command.Forbidden: reportOf(room("r"), "walt", 1, "walt", ""),
		command.Conflict:  reportOf(room("r"), "rita", deleted, "walt", ""),
		command.NotFound:  reportOf(room("r"), "rita", 99, "walt", ""),
		command.NotMember: reportOf(room("p"), "rita", 1, "walt", ""),
	} {
		if got := l.do(c).Outcome; got != want {
			t.Errorf("%+v: %v, want %v", c, got, want)
		}
	}
	if all := l.list(false); len(all) > 0 {
		t.Errorf("stored: %+v", all[0])
	}
}

func TestReportsOfADayAreLimited(t *testing.T) {
	l := newReportLog(t)
	first, second := reportOf(room("r"), "rita", 1, "walt", ""), reportOf(room("r"), "rita", l.done(say("r", "walt", "more")).Seq, "walt", "")
	first.PerDay, second.PerDay = 1, 1
	l.done(first)
	if !l.done(first).Present || l.do(second).Limit != "limits.reports_per_day" {
		t.Error("a repeat must pass, and another report must be refused")
	}
	l.now += msPerDay
	l.done(second)
}

func TestDroppedReportsLeaveNothing(t *testing.T) {
	l := newReportLog(t)
	l.done(reportOf(room("r"), "rita", 1, "walt", "rude"))
	l.now += 1000
	l.done(reportOf(room("r"), "rolf", 1, "walt", "rude"))
	drop := &command.DropReports{Room: room("r"), Seqs: []uint64{1}, MaxAge: 500}
	if l.done(drop); len(l.list(false)) != 1 {
		t.Fatal("the age must count from the newest report")
	}
	l.now += 501
	l.done(drop)
	for k := range dump(t, l.s) {
		if k[0] == prefixReport {
			t.Errorf("%q is left", k)
		}
	}
}

// The copy in a command can be older than the deletion of its writer.
func TestLateReportHasNoNameOfADeletedWriter(t *testing.T) {
	l := newReportLog(t)
	l.done(&command.DeleteUser{Key: someone("walt"), By: from("walt"), Mode: command.Anonymise})
	l.done(&command.DeletePage{Key: someone("walt"), Run: 1, Room: "r", Entries: []uint64{1}, Done: true})
	l.done(reportOf(room("r"), "rita", 1, "walt", "rude"))
	l.wantCopies(`{"user":"deleted~","deleted":true}`, "rude")
}
