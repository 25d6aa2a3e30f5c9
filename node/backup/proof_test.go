package backup_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
)

// verify does what `madang verify` does. It returns the moment in ms, and the output.
func (w *world) verify(at time.Time, timeline string) (int64, string, error) {
	w.t.Helper()
	catalog, err := backup.ReadCatalog(w.t.Context(), w.target, timeline)
	w.must(err)
	plan, err := catalog.Plan(at)
	w.must(err)
	var out strings.Builder
	err = app.VerifyMoment(w.t.Context(), catalog, plan, &out, noLog, w.must)
	return plan.Time().UnixMilli(), out.String(), err
}

// prove verifies a moment, and returns it in ms.
func (w *world) prove(at time.Time, timeline string) int64 {
	w.t.Helper()
	moment, out, err := w.verify(at, timeline)
	if err != nil || !strings.Contains(out, "proof  recorded") {
		w.t.Fatalf("verify: %v, with the output %s", err, out)
	}
	return moment
}

// expectVerified checks the status and the metric, after the leader has had time for a check and a note.
func expectVerified(t *testing.T, n *testcluster.Node, want int64) {
	t.Helper()
	sim.Sleep(t, 125*time.Second)
	status, metric := adminOf(t, n).backupStatus(), n.Metric("madang_backup_verified_timestamp_seconds")
	if status.VerifiedMoment != want || int64(metric) != want/1000 {
		t.Fatalf("want the verified moment %d, got the status %+v and the metric %v", want, status, metric)
	}
}

func TestNewestVerifiedMomentShowsOnAllNodes(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		c := testcluster.StartCluster(t, 3, 0, w.options(w.newKey()))
		old, follower := c.Leader(), c.Followers()[0]
		expectVerified(t, follower, 0)
		earlier := w.settle()
		adminOf(t, follower).say("a secret")
		w.settle()
		moment := w.prove(latest, "")
		w.prove(earlier, "")
		w.expectAllEncrypted()
		expectVerified(t, follower, moment)
		c.Kill(old)
		expectVerified(t, c.LeaderOf(old), moment)
	})
}

func TestVerifyWithoutWriteAccessSucceedsAndSaysSo(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		w.server.Intercept(func(out http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodPut || !strings.Contains(r.URL.Path, "/proofs/") {
				return false
			}
			_, _ = io.Copy(io.Discard, r.Body)
			s3test.Fail(out, r, http.StatusForbidden, "AccessDenied")
			return true
		})
		_, out, err := w.verify(latest, "")
		if err != nil || !strings.Contains(out, "proof  not recorded") || !strings.HasSuffix(out, "\nok\n") {
			t.Errorf("verify: %v, with the output %s", err, out)
		}
		expectVerified(t, n, 0)
	})
}

func TestProofEndsWithItsBase(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("", "backup.retention=1h")
		moment := w.prove(latest, "")
		sim.Sleep(t, 55*time.Minute)
		expectVerified(t, n, moment)
		sim.Sleep(t, 20*time.Minute) // the second base is now older than the retention
		expectVerified(t, n, 0)
		w.expectRefusal(time.UnixMilli(moment), "does not have that moment")
		if left := w.names("/proofs/"); len(left) > 0 {
			t.Errorf("pruning has left %q", left)
		}
	})
}

func TestProofEndsWithDamage(t *testing.T) {
	t.Parallel()
	cases := map[string]struct {
		part     string
		harm     func(*world, string)
		downtime time.Duration // after ten minutes, the leader writes a newer base before it finds the damage
	}{
		"manifest of the newest base": {"/bases/", (*world).flip, 0},
		"manifest of an older base":   {"/bases/", (*world).flip, 10 * time.Minute},
		"log of the newest base":      {"/log/", (*world).lose, 0},
		"log of an older base":        {"/log/", (*world).lose, 10 * time.Minute},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				w := newWorld(t)
				n := w.start("", "backup.retention=1h")
				adminOf(t, n).say("one")
				w.settle()
				needed := w.newest(c.part)
				adminOf(t, n).say("two")
				w.settle()
				moment := w.prove(latest, "")
				n.Stop()
				sim.Sleep(t, c.downtime)
				n.Begin()
				expectVerified(t, n, moment)
				c.harm(w, needed)
				n.Restart()
				expectVerified(t, n, 0)
				if _, err := w.restore(time.UnixMilli(moment), ""); err == nil {
					t.Error("the damage does not affect the moment")
				}
			})
		})
	}
}

func TestRunningLeaderReadsAProvedMomentAgain(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("", "backup.retention=2h")
		first, earlier := w.newest("/bases/"), w.prove(latest, "")
		sim.Sleep(t, 20*time.Minute)
		second, later := w.newest("/bases/"), w.prove(latest, "")
		expectVerified(t, n, later)
		sim.Sleep(t, 20*time.Minute)
		if second == first || second == w.newest("/bases/") {
			t.Fatalf("want a base before and after %s, got %q", second, w.names("/bases/"))
		}
		w.flip(second)
		sim.Sleep(t, 20*time.Minute) // the second pass begins
		expectVerified(t, n, earlier)
	})
}

func TestVerifyWithdrawsProofsOnlyAfterAFaultOfTheBackup(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		adminOf(t, n).attach("r", "a picture")
		w.settle()
		moment := w.prove(latest, "")
		w.refuseReads("/objects/")
		if _, _, err := w.verify(latest, ""); err == nil {
			t.Error("verify succeeds without reading objects")
		}
		w.server.Intercept(nil)
		expectVerified(t, n, moment)
		w.flip(w.nameOf("a picture"))
		if _, _, err := w.verify(latest, ""); err == nil {
			t.Error("verify succeeds with a damaged file")
		}
		expectVerified(t, n, 0)
	})
}

func TestProofCountsOnlyForItsTimeline(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		original := w.start("")
		ofOriginal := w.prove(latest, "")
		expectVerified(t, original, ofOriginal)
		restored := w.startRestored()
		expectVerified(t, restored, 0)
		parts := strings.Split(w.newest("/bases/"), "/")
		ofRestored := w.prove(latest, parts[slices.Index(parts, "bases")-1])
		expectVerified(t, restored, ofRestored)
		expectVerified(t, original, ofOriginal)
	})
}

func TestProofCountsOnlyAtItsPlace(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, dir := newWorld(t), filepath.Join(t.TempDir(), "mount")
		n := testcluster.Start(t, testcluster.Options{Set: []string{"backup.url=" + dir}})
		sim.Sleep(t, 10*time.Second)
		w.must(os.CopyFS(dir+".copy", os.DirFS(dir)))
		w.target = backup.Dir(dir + ".copy")
		w.prove(latest, "")
		expectVerified(t, n, 0)
		w.target = backup.Dir(dir)
		moment := w.prove(latest, "")
		expectVerified(t, n, moment)
		w.must(os.Rename(dir, dir+".away"))
		expectVerified(t, n, 0)
		w.must(os.Rename(dir+".away", dir))
		sim.Sleep(t, 5*time.Minute) // the longest pause after failed checks
		expectVerified(t, n, moment)
	})
}
