package backup_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3"
	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
)

func TestMain(m *testing.M) { testcluster.VerifyTestMain(m) }

var latest time.Time

// world has a bucket for a backup.
type world struct {
	t      *testing.T
	server *s3test.Server
	config config.Config // of a restore
	target backup.Target
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, server: s3test.Start(t)}
	w.config.Backup.S3 = config.S3{URL: w.server.URL, CredentialsFile: w.server.CredentialsFile}
	w.config.Node.Name = "one"
	var err error
	w.target, err = app.BackupTarget(&w.config, sim.Dial)
	w.must(err)
	t.Cleanup(w.target.(*s3.Bucket).Close)
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// options returns those of a node that writes the backup.
func (w *world) options(set ...string) testcluster.Options {
	return testcluster.Options{Set: append([]string{"backup.url=" + w.server.URL, "backup.credentials_file=" + w.server.CredentialsFile}, set...)}
}

// start runs a node that writes the backup. dir may be empty.
func (w *world) start(dir string, set ...string) *testcluster.Node {
	o := w.options(set...)
	o.Dir = dir
	n := testcluster.Start(w.t, o)
	w.settle()
	return n
}

// settle returns the present, once the backup should have it.
func (w *world) settle() time.Time {
	sim.Sleep(w.t, 10*time.Millisecond)
	defer sim.Sleep(w.t, 2*time.Second)
	return time.Now()
}

// restore returns a data directory. It checks that a failure leaves none, unless only uploaded files are missing.
func (w *world) restore(at time.Time, timeline string) (string, error) {
	w.t.Helper()
	catalog, err := backup.ReadCatalog(w.t.Context(), w.target, timeline)
	if err != nil {
		return "", err
	}
	plan, err := catalog.Plan(at)
	if err != nil {
		return "", err
	}
	c := w.config
	c.Node.DataDir = w.t.TempDir()
	_, err = app.RestoreMoment(w.t.Context(), &c, plan, sim.Dial, slog.New(slog.DiscardHandler), w.must)
	if err == nil {
		w.must(app.Verify(&c, io.Discard))
	} else if strings.Contains(err.Error(), "all else is restored") {
		// Verify checks the files only if the log and the store are intact.
		if err := app.Verify(&c, io.Discard); err == nil || !strings.Contains(err.Error(), "this node has the only copy") {
			w.t.Errorf("verify after a restore without a file: %v", err)
		}
	} else if left, _ := filepath.Glob(c.Node.DataDir + "/[a-z]*"); len(left) > 0 {
		w.t.Errorf("a failed restore has left %q", left)
	}
	return c.Node.DataDir, err
}

// expectAt restores a moment, checks the texts of the room r, and returns an admin of the restored node.
func (w *world) expectAt(at time.Time, texts ...string) admin {
	w.t.Helper()
	dir, err := w.restore(at, "")
	w.must(err)
	o := testcluster.Options{Dir: dir}
	if s := w.config.Files.S3; s.URL != "" {
		o.Set = []string{"files.s3.url=" + s.URL, "files.s3.credentials_file=" + s.CredentialsFile}
	}
	a := adminOf(w.t, testcluster.Start(w.t, o))
	a.expectTexts("GET /rooms/r/messages", texts...)
	return a
}

func (w *world) expectRefusal(at time.Time, words string) {
	w.t.Helper()
	_, err := w.restore(at, "")
	if err == nil || !strings.Contains(err.Error(), words) {
		w.t.Fatalf("want an error with %q, got %v", words, err)
	}
}

// names returns the sorted names of the objects that contain part.
func (w *world) names(part string) (names []string) {
	for key := range w.server.Objects() {
		if strings.Contains(key, part) {
			names = append(names, strings.TrimPrefix(key, "files/"))
		}
	}
	slices.Sort(names)
	return names
}

func (w *world) newest(part string) string { return slices.Max(w.names(part)) }

// nameOf returns the name of an object with this content, or "".
func (w *world) nameOf(content string) string {
	for key, data := range w.server.Files() {
		if string(data) == content {
			return strings.TrimPrefix(key, "files/")
		}
	}
	return ""
}

// flip changes a byte of an object, or changes it back.
func (w *world) flip(name string) {
	data := slices.Clone(w.server.Objects()["files/"+name])
	data[len(data)-5] ^= 1
	w.must(backup.Unwrap(w.target).Put(w.t.Context(), name, bytes.NewReader(data), int64(len(data))))
}

// refuseWrites makes the bucket full for the objects whose names contain part.
func (w *world) refuseWrites(part string) {
	w.server.Intercept(func(out http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPut || !strings.Contains(r.URL.Path, part) {
			return false
		}
		_, _ = io.Copy(io.Discard, r.Body)
		s3test.Fail(out, r, http.StatusInsufficientStorage, "XMinioStorageFull")
		return true
	})
}

type admin struct {
	webtest.Caller
	t *testing.T
}

func adminOf(t *testing.T, n *testcluster.Node) admin {
	return admin{webtest.Login(t, n.At().Web, "admin", "x"), t}
}

func (a admin) say(text string) {
	a.t.Helper()
	a.Must(a.t, "POST /rooms/r/messages", map[string]any{"data": map[string]any{"text": text}})
}

// attach sends a file to a room, and returns its path.
func (a admin) attach(room, content string) string {
	a.t.Helper()
	var file struct{ ID string }
	if _, answer := a.Send(a.t, "POST /rooms/"+room+"/files?name=a.txt", content, "Content-Type: text/plain"); json.Unmarshal(answer, &file) != nil {
		a.t.Fatalf("upload: %s", answer)
	}
	a.Must(a.t, "POST /rooms/"+room+"/messages", map[string]any{"files": []string{file.ID}})
	return fmt.Sprintf("/rooms/%s/files/%s", room, file.ID)
}

func (a admin) expectFile(path, content string) {
	a.t.Helper()
	if status, got := a.Send(a.t, "GET "+path, ""); string(got) != content {
		a.t.Errorf("%s: %d %s, want %q", path, status, got, content)
	}
}

func (a admin) expectTexts(line string, want ...string) {
	a.t.Helper()
	_, answer := a.Send(a.t, line, "")
	var got []string
	for _, m := range regexp.MustCompile(`"text":"([^"]+)"`).FindAllSubmatch(answer, -1) {
		got = append(got, string(m[1]))
	}
	if !slices.Equal(got, want) {
		a.t.Errorf("%s: got %q, want %q: %.300s", line, got, want, answer)
	}
}

func expectLag(t *testing.T, n *testcluster.Node, wantsAlert bool) {
	t.Helper()
	lag, alerts := n.Metric("madang_backup_lag_seconds"), fmt.Sprint(n.Alerts())
	if wantsAlert != strings.Contains(alerts, "backup_lags") || wantsAlert && lag < 60 || !wantsAlert && lag > 2 {
		t.Errorf("the lag is %v s, with the alerts %s", lag, alerts)
	}
}

// expectAlert checks that an alert with some words is open after the next look of the node.
func expectAlert(t *testing.T, n *testcluster.Node, words string) {
	t.Helper()
	sim.Sleep(t, 6*time.Second)
	if alerts := fmt.Sprint(n.Alerts()); !strings.Contains(alerts, "backup_lags") || !strings.Contains(alerts, words) {
		t.Errorf("want an alert with %q, got %s", words, alerts)
	}
}
