package backup_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage/command"
)

func TestRestoreReturnsToAnyMoment(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, tooEarly := newWorld(t), time.Now().Add(-time.Second)
		n := w.start("")
		a := adminOf(t, n)
		a.say("one")
		file := a.attach("r", "a picture")
		first := w.settle()
		a.say("two")
		sim.Sleep(t, 2*time.Millisecond)
		justBefore := time.Now()
		sim.Sleep(t, 2*time.Millisecond)
		a.Must(t, "DELETE /rooms/r", nil)
		sim.Sleep(t, 30*time.Second)
		quiet := time.Now()
		sim.Sleep(t, time.Minute)
		expectLag(t, n, false)
		w.expectAt(quiet)
		a.say("at the stop")
		last := a.attach("r", "the last file")
		n.Stop()

		w.expectAt(first, "one")
		w.expectAt(latest, "at the stop").expectFile(last, "the last file")
		restored := w.expectAt(justBefore, "one", "two")
		restored.expectFile(file, "a picture")
		w.settle()
		restored.expectTexts("GET /search?room=r&q=two", "two")
		w.expectRefusal(tooEarly, "does not have that moment")
		w.expectRefusal(time.Now(), "does not have that moment")
	})
}

func TestRestorePutsDeletedFilesBackIntoTheBucket(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, bucket := newWorld(t), s3test.Start(t)
		w.config.Files.S3 = config.S3{URL: bucket.URL, CredentialsFile: bucket.CredentialsFile}
		n := w.start("", bucket.Settings()...)
		a := adminOf(t, n)
		file := a.attach("r", "a picture")
		before := w.settle()
		a.Must(t, "DELETE /rooms/r", nil)
		sim.Eventually(t, "the bucket is empty", func() bool { return len(bucket.Files()) == 0 })
		n.Stop()
		w.expectAt(before).expectFile(file, "a picture")
	})
}

func TestNewLeaderContinuesTheTimeline(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		c := testcluster.StartCluster(t, 3, 0, w.options())
		w.settle()
		old, a := c.Leader(), adminOf(t, c.Followers()[0])
		first := a.attach("r", "through a follower")
		w.settle()
		if w.nameOf("through a follower") == "" {
			t.Error("the leader has not copied the file")
		}
		w.refuseWrites("")
		a.say("one")
		second := a.attach("r", "left by the old leader")
		c.Kill(old)
		w.server.Intercept(nil)
		adminOf(t, c.LeaderOf(old)).say("two")
		w.settle()
		restored := w.expectAt(latest, "one", "two")
		restored.expectFile(first, "through a follower")
		restored.expectFile(second, "left by the old leader")
		if bases := w.names("/bases/"); len(bases) != 1 {
			t.Errorf("the election has caused a base: %q", bases)
		}
	})
}

func TestFailingTargetDelaysNoMessage(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*world){
		"full":           func(w *world) { w.refuseWrites("") },
		"full for files": func(w *world) { w.refuseWrites("/objects/") },
		"hangs": func(w *world) {
			w.server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
				_, _ = io.Copy(io.Discard, r.Body)
				<-r.Context().Done()
				return true
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				w := newWorld(t)
				n := w.start("")
				a := adminOf(t, n)
				fail(w)
				file := a.attach("r", "a picture")
				sim.Sleep(t, 70*time.Second)
				began := time.Now()
				a.say("one")
				sim.ExpectTime(t, "the message", began, 0, 10*time.Millisecond)
				expectLag(t, n, true)
				w.server.Intercept(nil)
				sim.Sleep(t, 45*time.Second)
				expectLag(t, n, false)
				w.expectAt(latest, "one").expectFile(file, "a picture")
			})
		})
	}
}

func TestCompactedLogLeavesANamedGap(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		a := adminOf(t, w.start("", "cluster.log_age=1m"))
		a.say("one")
		before := w.settle()
		w.refuseWrites("")
		a.say("two")
		inGap := w.settle()
		sim.Sleep(t, 3*time.Minute)
		w.server.Intercept(nil)
		sim.Sleep(t, 3*time.Minute)
		w.expectRefusal(inGap, "does not have that moment")
		w.expectAt(before, "one")
		w.expectAt(latest, "one", "two")
	})
}

func TestRestoreNamesDamage(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		sim.Sleep(t, 5*time.Second) // the first note of the leader has a segment too
		ofBase, a := w.names("/objects/"), adminOf(t, n)
		a.say("one")
		w.settle()
		a.say("two")
		w.settle()
		segment := w.newest("/log/")
		a.attach("r", "a picture")
		w.settle()
		n.Stop()
		ofBase = slices.DeleteFunc(ofBase, func(name string) bool { return name == w.nameOf("") })
		for _, name := range append(ofBase, w.newest("/bases/"), w.nameOf("a picture")) {
			w.flip(name)
			w.expectRefusal(latest, name)
			w.flip(name)
		}

		w.flip(segment)
		_, err := w.restore(latest, "")
		_, advice, _ := strings.Cut(fmt.Sprint(err), "--at ")
		lastGood, err := time.Parse(backup.TimeLayout, advice)
		w.must(err)
		w.expectAt(lastGood, "one")
		w.must(w.target.Delete(t.Context(), segment))
		w.expectRefusal(latest, "are missing")
		w.expectAt(lastGood, "one")
	})
}

func TestEmptyNodeLeavesTheBackupAlone(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		w.start("").Stop()
		before := w.names("")
		empty := w.start("")
		expectAlert(t, empty, "move its data directory away, and run `madang restore --at latest`")
		sim.Sleep(t, 70*time.Second)
		expectLag(t, empty, true)
		if after := w.names(""); !slices.Equal(before, after) {
			t.Errorf("the backup has changed from %q to %q", before, after)
		}
	})
}

func TestRolledBackDiskStartsATimeline(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, dir, copied := newWorld(t), t.TempDir(), t.TempDir()
		run := func(dir, text string) time.Time {
			o := w.options()
			o.Dir, o.ShortLog = dir, true
			n := testcluster.Start(t, o)
			defer n.Stop()
			w.settle()
			adminOf(t, n).say(text)
			return w.settle()
		}
		run(dir, "one")
		w.must(os.CopyFS(copied, os.DirFS(dir)))
		second := run(dir, "two")
		if bases := w.names("/bases/"); len(bases) != 1 {
			t.Errorf("a restart has caused a base: %q", bases)
		}
		run(copied, "other")
		w.expectAt(second, "one", "two")
		w.expectAt(latest, "one", "other")
	})
}

func TestTwoRunningCopiesNeedAChoice(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		original := adminOf(t, n)
		timeline := strings.Split(w.newest("/bases/"), "/")[1]
		dir, err := w.restore(latest, "")
		w.must(err)
		rehearsal := adminOf(t, w.start(dir))
		original.say("original")
		n.Stop()
		sim.Sleep(t, 5*time.Minute)
		rehearsal.say("rehearsal")
		w.settle()
		w.expectRefusal(latest, "--timeline")
		dir, err = w.restore(latest, timeline)
		w.must(err)
		restored := adminOf(t, testcluster.Start(t, testcluster.Options{Dir: dir}))
		restored.expectTexts("GET /rooms/r/messages", "original")
		headOf := func(a admin) float64 { return a.Must(t, "GET /rooms/r", nil)["head"].(float64) }
		if skipped := headOf(restored) - headOf(rehearsal); skipped < 30e6 || skipped > 31e6 {
			t.Errorf("the second restore must skip the numbers of five minutes, not %v", skipped)
		}
	})
}

func TestRetentionDeletesWhatNoMomentNeeds(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		w.start("", "backup.retention=1h").Stop()
		oldTimeline := "/timelines/" + strings.Split(w.newest("/bases/"), "/")[1]
		dir, err := w.restore(latest, "")
		w.must(err)
		n := w.start(dir, "backup.retention=1h")
		w.must(w.target.Put(t.Context(), "objects/00/README", strings.NewReader("foreign"), 7))
		a := adminOf(t, n)
		a.takeOver()
		kept := a.attach("r", "kept")
		a.attach("early", "deleted early")
		late := a.attach("late", "deleted late")
		first, firstSegment := w.settle(), w.newest("/log/")
		a.Must(t, "DELETE /rooms/early", nil)
		n.Stop()
		sim.Sleep(t, 3*time.Hour)
		n.Begin()
		sim.Sleep(t, 10*time.Minute)
		a = adminOf(t, n)
		brief := a.attach("late", "in no base")
		beforeDeletion := w.settle()
		a.Must(t, "DELETE /rooms/late", nil)
		sim.Sleep(t, 59*time.Minute)
		n.Stop()

		if w.nameOf("deleted early") != "" || len(w.names(firstSegment))+len(w.names(oldTimeline)) > 0 || w.nameOf("foreign") == "" {
			t.Errorf("the wrong objects are left: %q", w.names(""))
		}
		w.expectRefusal(first, "does not have that moment")
		restored := w.expectAt(beforeDeletion)
		restored.expectFile(late, "deleted late")
		restored.expectFile(brief, "in no base")
		w.flip(w.newest("/bases/")) // the base before it serves too
		w.expectAt(latest).expectFile(kept, "kept")
	})
}

func TestShorterRetentionOfTheBackupWaits(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, dir := newWorld(t), t.TempDir()
		for _, retention := range []string{"48h", "48h", "1h"} {
			n := w.start(dir, "backup.retention="+retention)
			sim.Sleep(t, 70*time.Second)
			age := n.Store().Retentions().InForce(command.BackupSetting).Age
			alert := n.Metric(`madang_alert{name="retention_waiting"}`)
			if age != 48*time.Hour || (alert == 1) != (retention == "1h") {
				t.Errorf("with %s the backup keeps %v, and the alert is %v", retention, age, alert)
			}
			n.Stop()
		}
	})
}

func TestLeaderWritesABaseAfterALostSegment(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		adminOf(t, n).say("one")
		w.settle()
		w.must(w.target.Delete(t.Context(), w.newest("/log/")))
		n.Restart() // it checks at each election, and hourly
		w.settle()
		w.expectAt(latest, "one")
	})
}
