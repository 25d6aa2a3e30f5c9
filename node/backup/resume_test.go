package backup_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
)

var noLog = slog.New(slog.DiscardHandler)

// slowDown answers some requests with 503.
func (w *world) slowDown(isRefused func(*http.Request) bool) {
	w.server.Intercept(func(out http.ResponseWriter, r *http.Request) bool {
		if !isRefused(r) {
			return false
		}
		s3test.Fail(out, r, http.StatusServiceUnavailable, "SlowDown")
		return true
	})
}

func (w *world) refuseReads(part string) {
	w.slowDown(func(r *http.Request) bool { return strings.Contains(r.URL.Path, part) })
}

func (w *world) plan(at time.Time) (*backup.Catalog, *backup.Plan) {
	w.t.Helper()
	catalog, err := backup.ReadCatalog(w.t.Context(), w.target, "")
	w.must(err)
	plan, err := catalog.Plan(at)
	w.must(err)
	return catalog, plan
}

func (w *world) restoreInto(dir string, at time.Time) error {
	w.t.Helper()
	c := w.config
	c.Node.DataDir = dir
	_, plan := w.plan(at)
	_, err := app.RestoreMoment(w.t.Context(), &c, plan, sim.Dial, noLog, w.must)
	return err
}

func TestRestoreWaitsForTheBucket(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("", w.newKey())
		a, content := adminOf(t, n), strings.Repeat("x", 300_000)
		a.say("one")
		file := a.attach("r", content)
		n.Stop()
		w.target = backup.Patient(w.target, noLog)

		w.refuseReads("")
		began := time.Now()
		w.expectRefusal(latest, "SlowDown")
		sim.ExpectTime(t, "the first request", began, 0, 5*time.Second)

		w.refuseReads("/log/")
		began = time.Now()
		if err := w.restoreInto(t.TempDir(), latest); !strings.Contains(fmt.Sprint(err), "repeat this command") {
			t.Errorf("after a long outage: %v", err)
		}
		sim.ExpectTime(t, "the restore", began, 10*time.Minute, 11*time.Minute)

		outage := time.Now()
		w.slowDown(func(r *http.Request) bool {
			stages := []bool{
				r.URL.Query().Has("list-type"), strings.Contains(r.URL.Path, "/log/"),
				strings.HasPrefix(r.Header.Get("Range"), "bytes=262144-"), false,
			}
			return stages[min(int(time.Since(outage).Minutes()), 3)]
		})
		w.expectAt(latest, "one").expectFile(file, content)
		sim.ExpectTime(t, "the restore", outage, 3*time.Minute, 4*time.Minute)
	})
}

func TestOnlyARepeatedRestoreLogsAnInterruption(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		a := adminOf(t, n)
		a.attach("r", "a picture")
		moment := w.settle()
		a.say("later")
		n.Stop()
		restore := func(dir string) (interruptions int, err error) {
			var log process.Output
			c := w.config
			c.Node.DataDir = dir
			_, plan := w.plan(moment)
			_, err = app.RestoreMoment(t.Context(), &c, plan, sim.Dial, slog.New(slog.NewTextHandler(&log, nil)), w.must)
			return strings.Count(log.String(), "interrupted restore"), err
		}
		if got, err := restore(t.TempDir()); got != 0 || err != nil {
			t.Errorf("a first restore logs %d interruptions: %v", got, err)
		}

		dir := t.TempDir()
		w.refuseReads(w.nameOf("a picture"))
		if _, err := restore(dir); !strings.Contains(fmt.Sprint(err), "SlowDown") {
			t.Fatalf("without the picture: %v", err)
		}
		w.slowDown(func(*http.Request) bool { return false })
		if got, err := restore(dir); got != 1 || err != nil {
			t.Errorf("a repeated restore logs %d interruptions: %v", got, err)
		}
	})
}

func TestRestoreResumesOnlyTowardsItsMoment(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		table, a := w.largest("/objects/"), adminOf(t, n)
		a.say("one")
		early, segment := w.settle(), w.largest("/log/")
		a.say("two")
		a.attach("r", "a picture")
		w.settle()
		a.say("three")
		n.Stop()
		all := []string{"one", "two", "three"}
		for _, c := range []struct {
			failing string
			at      time.Time
			reads   int64 // of the table and the first segment
			want    []string
		}{
			{table, latest, 2, all},
			{w.newest("/log/"), latest, 0, all},
			{w.nameOf("a picture"), latest, 0, all},
			{w.nameOf("a picture"), early, 2, all[:1]},
		} {
			dir := t.TempDir()
			w.refuseReads(c.failing)
			if err := w.restoreInto(dir, latest); !strings.Contains(fmt.Sprint(err), "SlowDown") {
				t.Fatalf("without %s: %v", c.failing, err)
			}
			var reads atomic.Int64
			w.slowDown(func(r *http.Request) bool {
				if strings.HasSuffix(r.URL.Path, table) || strings.HasSuffix(r.URL.Path, segment) {
					reads.Add(1)
				}
				return false
			})
			w.must(w.restoreInto(dir, c.at))
			if left, _ := filepath.Glob(dir + "/restor*"); reads.Load() != c.reads || len(left) > 0 {
				t.Errorf("after a failure of %s: %d reads, and %q is left", c.failing, reads.Load(), left)
			}
			adminOf(t, testcluster.Start(t, testcluster.Options{Dir: dir})).expectTexts("GET /rooms/r/messages", c.want...)
		}
	})
}

func TestNodeDoesNotStartEmptyAfterAnInterruptedRestore(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, dir := newWorld(t), t.TempDir()
		n := w.start(dir)
		n.Stop()
		w.must(os.RemoveAll(dir))
		w.refuseReads("/objects/")
		restoreErr := w.restoreInto(dir, latest)
		if err := n.TryOpen(); !strings.Contains(fmt.Sprint(err), "run `madang restore` again") {
			t.Errorf("after a restore with %v, the start gives %v", restoreErr, err)
		}
	})
}

func TestVerifyNamesEachDamagedObject(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("", "backup.retention=1h")
		oldBase, oldTable := w.newest("/bases/"), w.largest("/objects/")
		adminOf(t, n).attach("r", "a picture")
		n.Stop()
		oldSegment := w.largest("/log/")
		sim.Sleep(t, 10*time.Minute)
		n.Begin()
		w.settle()
		n.Stop()
		verify := func() error {
			catalog, plan := w.plan(latest)
			return app.VerifyMoment(t.Context(), catalog, plan, io.Discard, noLog, w.must)
		}
		w.must(verify())
		for _, name := range []string{oldBase, oldTable, oldSegment, w.newest("/bases/"), w.nameOf("a picture")} {
			w.flip(name)
			if err := verify(); !strings.Contains(fmt.Sprint(err), name) {
				t.Errorf("with damage in %s: %v", name, err)
			}
			w.flip(name)
		}
	})
}
