package backup_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/config"
)

func TestRestoreWithoutABucketPutsFilesOnTheDisk(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, bucket := newWorld(t), s3test.Start(t)
		a := adminOf(t, w.start("", bucket.Settings()...))
		var picture bytes.Buffer
		w.must(png.Encode(&picture, image.NewGray(image.Rect(0, 0, 40, 30))))
		file := a.attach("r", picture.String())
		a.Send(t, "PUT /users/admin/avatar", picture.String(), "Content-Type: image/png")
		avatar := regexp.MustCompile(`/avatars/[^ \]]+`).FindString(fmt.Sprint(a.Must(t, "GET /users/admin", nil)))
		w.settle()
		dir, err := w.restore(latest, "")
		w.must(err)
		restored := adminOf(t, testcluster.Start(t, testcluster.Options{Dir: dir}))
		for _, path := range []string{file, file + "/thumb", avatar} {
			status, want := a.Send(t, "GET "+path, "")
			if status != http.StatusOK {
				t.Fatalf("%s: %d %s", path, status, want)
			}
			restored.expectFile(path, string(want))
		}
		_, export := restored.Send(t, "GET /rooms/r/export", "")
		if !bytes.Contains(export, base64.StdEncoding.AppendEncode(nil, picture.Bytes()[:30])) {
			t.Errorf("the export lacks the picture: %s", export)
		}
		restored.Must(t, "DELETE /rooms/r", nil)
		sim.Eventually(t, "only the avatar is left", func() bool {
			copies, _ := filepath.Glob(dir + "/files/??/*")
			return len(copies) == 1
		})
		a.expectFile(file, picture.String())
	})
}

func (a admin) takeOver() {
	a.t.Helper()
	a.Must(a.t, "PUT /cluster/owners", map[string]any{"confirm": a.Must(a.t, "GET /cluster/owners", nil)["cluster"]})
}

func (a admin) awaitPostponed(want int) {
	a.t.Helper()
	sim.EventuallyWithBackoff(a.t, fmt.Sprint(want, " deletions wait"), func() bool {
		return fmt.Sprint(a.Must(a.t, "GET /cluster/owners", nil)["postponed"]) == fmt.Sprint(want)
	})
}

// withBucket returns a bucket for files, which restores use too.
func (w *world) withBucket() *s3test.Server {
	bucket := s3test.Start(w.t)
	w.config.Files.S3 = config.S3{URL: bucket.URL, CredentialsFile: bucket.CredentialsFile}
	return bucket
}

// startRestored runs a node with the latest moment, which writes to the same backup.
func (w *world) startRestored(set ...string) *testcluster.Node {
	w.t.Helper()
	w.settle()
	dir, err := w.restore(latest, "")
	w.must(err)
	return w.start(dir, set...)
}

// expectObjects checks the contents of a bucket, after the leader has had time to delete.
func expectObjects(t *testing.T, bucket *s3test.Server, want ...string) {
	t.Helper()
	sim.Sleep(t, 12*time.Second)
	var got []string
	for _, content := range bucket.Files() {
		got = append(got, string(content))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Fatalf("the bucket has %q, want %q", got, want)
	}
}

func TestRestoredClusterDeletesInheritedFilesOnlyAfterATakeover(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		bucket := w.withBucket()
		n := w.start("", bucket.Settings()...)
		original := adminOf(t, n)
		file, kept := original.attach("r", "imported again"), original.attach("kept", "kept")
		admin{webtest.Login(t, n.At().Web, "shop/ann", "x"), t}.attach("r", "of shop")
		_, export := original.Send(t, "GET /rooms/r/export", "")
		second := w.startRestored(bucket.Settings()...)
		restored := adminOf(t, second)
		restored.attach("r", "own upload")
		restored.Must(t, "DELETE /rooms/r", nil)
		restored.Must(t, "PUT /cluster/namespaces/shop", map[string]any{"state": "deleted", "confirm": "shop"})
		restored.awaitPostponed(2)
		if status, answer := restored.Ask(t, "PUT /cluster/owners", nil); answer["code"] != "bad_payload" {
			t.Errorf("a takeover without a confirmation: %d %v", status, answer)
		}
		expectObjects(t, bucket, "imported again", "kept", "of shop")
		if !second.Store().Placement("shop").IsDropped {
			t.Error("the records of the namespace wait for its objects")
		}
		const lines = "Content-Type: application/x-ndjson"
		if status, answer := restored.Send(t, "POST /rooms/r/import", string(export), lines); status != http.StatusOK {
			t.Fatalf("import: %d %s", status, answer)
		}

		second.Restart()
		restored = adminOf(t, second)
		restored.takeOver()
		original.Must(t, "DELETE /rooms/kept", nil)
		expectObjects(t, bucket, "kept")
		restored.awaitPostponed(0)
		restored.expectFile(file, "imported again")
		restored.expectFile(kept, "kept")
		original.takeOver()
		expectObjects(t, bucket)
	})
}

func TestLatestMomentIsOfProduction(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		original := w.start("")
		staging := adminOf(t, w.startRestored())
		adminOf(t, original).say("original")
		before := w.settle()
		original.Stop()
		staging.say("staging")
		adminOf(t, w.startRestored()).say("successor")
		w.settle()
		w.expectAt(latest, "original", "successor")
		staging.takeOver()
		w.expectAt(latest, "staging")
		w.expectAt(before, "original")
	})
}

func TestRestoreRefusesTheFilesDirOfARunningNode(t *testing.T) {
	t.Parallel()
	for _, isDefault := range []bool{true, false} {
		sim.Always(t, func(t *testing.T) {
			w, data := newWorld(t), t.TempDir()
			w.config.Files.Dir = filepath.Join(data, "files")
			var set []string
			if !isDefault {
				w.config.Files.Dir = t.TempDir()
				set = []string{"files.dir=" + w.config.Files.Dir}
			}
			n := w.start(data, set...)
			w.expectRefusal(latest, "is in use by another madang")
			n.Stop()
			_, err := w.restore(latest, "")
			w.must(err)
		})
	}
}
