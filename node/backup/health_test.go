package backup_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage/command"
)

// largest returns the name of the largest object whose name contains part.
func (w *world) largest(part string) string {
	objects := w.server.Objects()
	bySize := func(a, b string) int { return len(objects["files/"+a]) - len(objects["files/"+b]) }
	return slices.MaxFunc(w.names(part), bySize)
}

func (w *world) lose(name string) { w.must(w.target.Delete(w.t.Context(), name)) }

func (w *world) truncate(name string) {
	w.must(backup.Unwrap(w.target).Put(w.t.Context(), name, strings.NewReader(""), 0))
}

func (a admin) backupStatus() *api.BackupStatus {
	a.t.Helper()
	var status api.ClusterStatus
	if _, answer := a.Send(a.t, "GET /cluster", ""); json.Unmarshal(answer, &status) != nil || status.Node == "" {
		a.t.Fatalf("status: %s", answer)
	}
	return status.Backup
}

func TestLeaderRepairsDamage(t *testing.T) {
	t.Parallel()
	harms := map[string]func(*world, string){"lost": (*world).lose, "empty": (*world).truncate, "flipped": (*world).flip}
	for name, harm := range harms {
		for _, part := range []string{"objects", "log", "bases"} {
			t.Run(name+" "+part, func(t *testing.T) {
				sim.Always(t, func(t *testing.T) {
					w := newWorld(t)
					n := w.start("", w.newKey())
					adminOf(t, n).say("one")
					w.settle()
					n.Stop()
					harm(w, w.largest("/"+part+"/"))
					n.Begin()
					sim.Sleep(t, 10*time.Second)
					expectLag(t, n, false)
					w.expectAt(latest, "one")
				})
			})
		}
	}
}

func TestRunningLeaderReadsEverythingAgain(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		a := adminOf(t, n)
		a.say("one")
		file := a.attach("r", "a picture")
		moment := w.settle()
		sim.Sleep(t, 2*time.Minute)
		w.flip(w.largest("/log/"))
		w.flip(w.nameOf("a picture"))
		sim.Sleep(t, 61*time.Minute)
		expectLag(t, n, false)
		w.expectAt(moment, "one").expectFile(file, "a picture")
	})
}

func TestDamageThatStaysIsLag(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		w.refuseWrites("/objects/")
		w.lose(w.largest("/objects/"))
		n.Restart()
		sim.Sleep(t, 70*time.Second)
		expectLag(t, n, true)
		if status := adminOf(t, n).backupStatus(); status.CheckedUntil != 0 {
			t.Errorf("a damaged backup has the status %+v", status)
		}
	})
}

func TestElectionResetsNoLag(t *testing.T) {
	t.Parallel()
	for _, part := range []string{"log", "objects"} {
		t.Run(part, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				w := newWorld(t)
				c := testcluster.StartCluster(t, 3, 0, w.options())
				sim.Sleep(t, 2*time.Second)
				w.refuseWrites("/" + part + "/")
				old, a, began := c.Leader(), adminOf(t, c.Followers()[0]), time.Now()
				a.attach("r", "a picture")
				sim.Sleep(t, 70*time.Second)
				status := a.backupStatus()
				if began.Sub(time.UnixMilli(status.CompleteUntil)).Abs() > 2*time.Second || status.CheckedUntil == 0 {
					t.Errorf("a follower has the status %+v for a fault since %d", status, began.UnixMilli())
				}
				c.Kill(old)
				next := c.LeaderOf(old)
				sim.Sleep(t, 6*time.Second)
				expectLag(t, next, true)
			})
		})
	}
}

// warningCounter counts the warnings of a leader without backup.url.
type warningCounter struct{ atomic.Int64 }

func (c *warningCounter) Write(line []byte) (int, error) {
	c.Add(int64(strings.Count(string(line), "this leader has no backup.url")))
	return len(line), nil
}

func TestLeaderWithoutURLShows(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, warnings, without := newWorld(t), new(warningCounter), ""
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Log: warnings, SetOf: func(node string) []string {
			if node == without {
				return nil
			}
			return w.options().Set
		}})
		old, next := c.Leader(), c.Followers()[0]
		without = next.Name()
		next.Restart()
		sim.Sleep(t, 10*time.Second)
		w.must(old.Transfer(t.Context(), without))
		sim.Sleep(t, time.Second)
		if n := warnings.Load(); n != 1 {
			t.Errorf("the leader has logged %d warnings", n)
		}
		sim.Sleep(t, time.Minute)
		expectLag(t, old, false)
		sim.Sleep(t, 25*time.Second)
		expectAlert(t, old, "set backup.url on all voters")
		expectLag(t, old, true)
	})
}

func TestRestoredClusterInheritsNoState(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		a := adminOf(t, w.start(""))
		sim.Sleep(t, 5*time.Second)
		if own, restored := a.backupStatus(), w.expectAt(latest).backupStatus(); own == nil || restored != nil {
			t.Errorf("the original has %+v, and the restored node %+v", own, restored)
		}
	})
}

func TestVanishedMountShows(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "mount")
		w := newWorld(t)
		w.target = backup.Dir(dir)
		n := testcluster.Start(t, testcluster.Options{Set: []string{"backup.url=" + dir}})
		sim.Sleep(t, 10*time.Second)
		w.must(os.Rename(dir, dir+".away"))
		w.must(os.Mkdir(dir, 0o700))
		adminOf(t, n).say("one")
		expectAlert(t, n, "has vanished")
		n.Restart()
		expectAlert(t, n, "has vanished")
		w.must(os.Remove(dir)) // it is still empty
		w.must(os.Rename(dir+".away", dir))
		sim.Sleep(t, time.Minute)
		expectLag(t, n, false)
		w.expectAt(latest, "one")
	})
}

// countSegments returns the number of segments that are uploaded while f runs.
func (w *world) countSegments(f func()) int64 {
	var puts atomic.Int64
	w.server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/log/") {
			puts.Add(1)
		}
		return false
	})
	f()
	return puts.Load()
}

func TestQuietClusterUploadsOnceAMinute(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		w.start("")
		sim.Sleep(t, 90*time.Second)
		if puts := w.countSegments(func() { sim.Sleep(t, 5*time.Minute) }); puts != 5 {
			t.Errorf("%d segments in five minutes", puts)
		}
	})
}

func TestIntervalSavesRequests(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("", "backup.interval=10s")
		a := adminOf(t, n)
		admin{webtest.Login(t, n.At().Web, "shop/ann", "x"), t}.say("one")
		puts := w.countSegments(func() {
			for range 30 {
				a.say("one")
				sim.Sleep(t, time.Second)
			}
		})
		if puts != 3 {
			t.Errorf("%d segments in 30 s", puts)
		}
		puts = w.countSegments(func() {
			a.Must(t, "PUT /cluster/namespaces/shop", map[string]any{"state": "paused", "move": "m"})
			w.settle()
		})
		if puts == 0 {
			t.Error("the pause of a move waits for the interval")
		}
	})
}

func TestLongReplayCausesABase(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		state, err := n.Store().BackupState()
		w.must(err)
		state.ReplayMS = (5*time.Minute - 30*time.Millisecond).Milliseconds()
		_, err = n.Node().ProposeWait(t.Context(), command.Encode(&command.NoteBackup{State: state}))
		w.must(err)
		n.Restart()
		w.settle()
		before, a := len(w.names("/bases/")), adminOf(t, n)
		for range 30 {
			a.say("one")
			w.settle()
		}
		if after := len(w.names("/bases/")); before != 1 || after != 2 {
			t.Errorf("%d bases before the load, and %d after it", before, after)
		}
	})
}
