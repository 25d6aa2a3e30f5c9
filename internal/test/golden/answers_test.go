package golden_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/golden"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

// Data contains what a release stored, and its answers from that data.
type Data struct {
	Folder  []golden.File // of a node that was killed
	Answers []Answer
	Backup  []byte
	Export  []byte // of the room fruit
	Renewal string // secret of carl's tablet; from level 2 on

	// From level 3 on:
	BackupFiles []golden.File // the directory of files beside the backup
	Downloads   []Answer      // files, previews and avatars
	Rotated     string        // secret of carl's laptop, after a rotation
	Reported    time.Time     // a node removes reports after 90 days

	// From level 4 on:
	Link       string        // secret of mia's password link
	SyncToken  string        // of ann, before the last message in cellar
	Moment     time.Time     // also before that message
	Continuous []golden.File // the directory of backup.url
	Series     []golden.File // the directory of backup --keep

	// From level 5 on:
	Token       string        // Token belongs to the second owner of the name finn.
	FormerToken string        // FormerToken belongs to the first owner, who is deleted.
	Encrypted   []golden.File // Encrypted has a continuous backup with its proof, and the key.
	Restored    []golden.File // Restored is the data directory that the release has restored from that backup.
}

// Answer is the body of a GET.
type Answer struct{ User, Path, Body string }

func readData(t *testing.T, r release.Release) (data Data) {
	t.Helper()
	if err := golden.Read(filepath.Join("testdata", r.Short(), "data.gob.gz"), &data); err != nil {
		t.Fatalf("the data of %s: %v", r.Version, err)
	}
	return data
}

// unpack returns a new directory with the files.
func unpack(t *testing.T, files []golden.File) string {
	t.Helper()
	dir := t.TempDir()
	if err := golden.Unpack(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestAnswers checks that a node on the data directory of each release gives the same answers and files. TestData
// checks more, with binaries.
func TestAnswers(t *testing.T) {
	for _, r := range release.All {
		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()
			data := readData(t, r)
			n := testcluster.Start(t, testcluster.Options{Dir: unpack(t, data.Folder), Set: []string{"node.name=n1"}})
			if level, isMigrating := n.Store().Level(), n.Store().IsMigrating(); level != since.Floor || isMigrating {
				t.Errorf("the node is ready at level %d, want %d; migrating: %t", level, since.Floor, isMigrating)
			}
			web := n.Addr("web")
			compareAnswers(t, data.Answers, ask(t, web, data.Answers))
			compareDownloads(t, web, data.Downloads)
		})
	}
}

func compareDownloads(t *testing.T, web string, want []Answer) {
	t.Helper()
	for i, got := range ask(t, web, want) {
		if got != want[i] {
			t.Errorf("GET %s: %q, in the release %q", got.Path, got.Body, want[i].Body)
		}
	}
}

// webCall returns the answer to a call that must succeed.
func webCall(t *testing.T, by webtest.Caller, line, body string) []byte {
	t.Helper()
	status, answer := by.Send(t, line, body)
	if status >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: %d %s", line, body, status, answer)
	}
	return answer
}

// ask returns the answers of a node to the questions.
func ask(t *testing.T, web string, questions []Answer) []Answer {
	t.Helper()
	callers := map[string]webtest.Caller{}
	answers := make([]Answer, len(questions))
	for i, q := range questions {
		if callers[q.User].Token == "" {
			callers[q.User] = webtest.Login(t, web, q.User, "x")
		}
		answers[i] = Answer{q.User, q.Path, string(webCall(t, callers[q.User], "GET "+q.Path, ""))}
	}
	return answers
}

// compareAnswers reports what an answer no longer contains. New fields are allowed.
func compareAnswers(t *testing.T, want, got []Answer) {
	t.Helper()
	for i, w := range want {
		var a, b any
		if err := json.Unmarshal([]byte(w.Body), &a); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal([]byte(got[i].Body), &b); err != nil {
			t.Fatalf("GET %s: %v: %s", w.Path, err, got[i].Body)
		}
		if strings.Contains(w.Path, "view=log") {
			page := a.(map[string]any)
			page["messages"] = withoutSuperseded(page["messages"].([]any))
		}
		if strings.HasPrefix(w.Path, "/search") {
			for _, page := range []map[string]any{a.(map[string]any), b.(map[string]any)} {
				page["next"] = page["next"] != nil // The form of a cursor is the node's own.
			}
		}
		if difference := missing("", a, b); difference != "" {
			t.Errorf("GET %s as %s: %s", w.Path, w.User, difference)
		}
	}
}

// withoutSuperseded removes from a log what only exports may still contain: replaced messages, and the text
// that edited messages had.
func withoutSuperseded(log []any) (kept []any) {
	editOf, isReplaced := map[any]any{}, map[any]bool{}
	for _, item := range slices.Backward(log) {
		entry := item.(map[string]any)
		if key := entry["collapse_key"]; key != nil {
			if isReplaced[key] {
				continue
			}
			isReplaced[key] = true
		}
		if entry["type"] == "edit" {
			editOf[entry["target"]] = entry["data"]
		} else if data := editOf[entry["seq"]]; data != nil {
			entry["data"] = data
		}
		kept = append(kept, entry)
	}
	slices.Reverse(kept)
	return kept
}

// missing describes the first value of want that is not in got.
func missing(path string, want, got any) string {
	switch w := want.(type) {
	case map[string]any:
		g, _ := got.(map[string]any)
		for k, v := range w {
			if d := missing(path+"."+k, v, g[k]); d != "" {
				return d
			}
		}
		return ""
	case []any:
		g, _ := got.([]any)
		if len(g) != len(w) {
			return fmt.Sprintf("%s has %d elements, in the release %d", path, len(g), len(w))
		}
		for i, v := range w {
			if d := missing(fmt.Sprintf("%s[%d]", path, i), v, g[i]); d != "" {
				return d
			}
		}
		return ""
	}
	if want != got {
		return fmt.Sprintf("%s is %v, in the release %v", path, got, want)
	}
	return ""
}
