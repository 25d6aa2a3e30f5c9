package shard_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/shard"
)

func backupSettings(s *s3test.Server) []string {
	return []string{"backup.url=" + s.URL, "backup.credentials_file=" + s.CredentialsFile}
}

// startRestored runs a restore of the old cluster, which writes to the same backup.
func (w *world) startRestored(set ...string) *testcluster.Node {
	sim.Sleep(w.t, 2*time.Second)
	c := w.config
	c.Node.DataDir, c.Backup.S3 = w.t.TempDir(), config.S3{URL: w.backup.URL, CredentialsFile: w.backup.CredentialsFile}
	target, err := app.BackupTarget(&c, sim.Dial)
	w.must(err)
	defer target.(interface{ Close() }).Close()
	catalog, err := backup.ReadCatalog(w.t.Context(), target, "")
	w.must(err)
	plan, err := catalog.Plan(time.Time{})
	w.must(err)
	_, err = app.RestoreMoment(w.t.Context(), &c, plan, sim.Dial, slog.New(slog.DiscardHandler), w.must)
	w.must(err)
	defer sim.Sleep(w.t, 2*time.Second)
	return testcluster.Start(w.t, testcluster.Options{Dir: c.Node.DataDir, Set: append(backupSettings(w.backup), set...)})
}

func TestFilesOfAMovedNamespaceBelongToItsNewCluster(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		bucket := s3test.Start(t)
		o := testcluster.Options{Set: bucket.Settings()}
		w := newWorld(t, 1, o)
		w.config.Files.S3 = config.S3{URL: bucket.URL, CredentialsFile: bucket.CredentialsFile}
		ann := w.login(w.old, "shop/ann")
		upload(t, ann, "before the restore", true)
		restored := w.login(w.startRestored(bucket.Settings()...), "admin")
		ann.Must(t, "POST /rooms/other/files?name=a.txt", map[string]any{"after": "the restore"})
		ann.Must(t, "POST /rooms/other/messages", hey)
		w.must(w.move("shop")) // the second timeline does not block it
		ann = at(ann, w.startNew(o))
		expectObjects := func(want int) {
			t.Helper()
			sim.Sleep(t, 15*time.Second)
			if got := bucket.Files(); len(got) != want {
				t.Fatalf("the bucket has %q, want %d objects", got, want)
			}
		}
		ann.Must(t, "DELETE /rooms/other", nil)
		expectObjects(1)

		id := restored.Must(t, "GET /cluster/owners", nil)["cluster"]
		restored.Must(t, "PUT /cluster/owners", map[string]any{"confirm": id})
		restored.Must(t, "PUT /cluster/namespaces/shop", map[string]any{"state": shard.Deleted, "confirm": "shop"})
		expectObjects(1)
		restored.Must(t, "PUT /cluster/owners", map[string]any{"confirm": id, "namespace": "shop"})
		expectObjects(0)
	})
}

func TestMoveChecksThatTheNewNodeCanStart(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w, empty := newWorld(t, 1, testcluster.Options{}), s3test.Start(t)
		missing := filepath.Join(t.TempDir(), "missing", "file")
		check := func(ctx context.Context, set []string) error {
			free := []string{"listeners.mqtt.bind=127.0.0.1:0", "listeners.web.bind=127.0.0.1:0", "listeners.ops.bind="}
			c, err := config.Load(config.Options{Dev: true, Set: append(free, set...)})
			if err != nil {
				return err
			}
			return app.CheckStart(ctx, c, app.Options{Listen: sim.Listen, DialHooks: sim.Dial})
		}
		w.onCall = func(in shard.NamespaceStateInput, _ bool) {
			if in.State != "" {
				t.Errorf("the namespace becomes %s", in.State)
			}
		}
		for _, hasDownloaded := range []bool{false, true} {
			for words, set := range map[string][]string{
				"listeners.web.cert_file": {"listeners.web.cert_file=" + missing, "listeners.web.key_file=" + missing},
				"choose a free port":      {"listeners.web.bind=" + w.old.At().Web},
				"of another cluster":      backupSettings(w.backup),
				"backup.url":              {"backup.url=" + missing},
				"files.s3.url":            append(empty.Settings(), "files.s3.url="+strings.Replace(empty.URL, "/files", "x", 1)),
			} {
				w.canStart = func(ctx context.Context) error {
					if _, err := os.Stat(w.config.Node.DataDir + "/moving"); err != nil && hasDownloaded {
						return nil
					}
					return check(ctx, set)
				}
				if err := w.move("shop"); err == nil || !strings.Contains(err.Error(), words) {
					t.Fatalf("want an error with %q, got %v", words, err)
				}
			}
			if left, _ := filepath.Glob(w.config.Node.DataDir + "/[a-z]*"); (len(left) > 0) != hasDownloaded {
				t.Errorf("the new node has %q", left)
			}
		}
		w.onCall = func(shard.NamespaceStateInput, bool) {}
		w.canStart = func(ctx context.Context) error { return check(ctx, backupSettings(empty)) }
		w.must(w.move("shop"))
	})
}

func TestNewClusterKeepsNoBytesOfOtherNamespaces(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w, own := newWorld(t, 1, testcluster.Options{Set: []string{"backup.retention=1h"}}), s3test.Start(t)
		secret, err := w.old.Store().Secret(backup.ClusterIDName)
		w.must(err)
		foreign := [][]byte{secret}
		write := func() {
			for _, ns := range []string{"", "zoo/"} {
				word := strings.ToLower(rand.Text())
				foreign = append(foreign, []byte(word[4:20]))
				user := w.login(w.old, ns+word)
				user.Must(t, "POST /rooms/"+word+"/messages", map[string]any{"data": map[string]any{"text": word}})
				user.Ask(t, "POST /rooms", map[string]any{"room": word}) // the log refuses it with a text
			}
		}
		write()
		sim.Sleep(t, 9*time.Minute) // for a base
		write()
		w.must(w.move("shop"))
		expectNone := func(name string, content []byte) {
			for _, text := range foreign {
				if bytes.Contains(content, text) {
					t.Errorf("%s has %q", name, text)
				}
			}
		}
		w.must(filepath.WalkDir(w.config.Node.DataDir, func(name string, _ fs.DirEntry, err error) error {
			content, _ := os.ReadFile(name) // a directory has none
			expectNone(name, content)
			return err
		}))
		w.startNew(testcluster.Options{Set: backupSettings(own)})
		sim.Sleep(t, 2*time.Second)
		if len(own.Files()) < 5 {
			t.Fatal("the new backup has no base")
		}
		for name, content := range own.Objects() {
			expectNone(name, content)
		}
	})
}
