//go:build real && unix

package shard_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// killer stands before the old cluster, and kills the command before or after one of its calls.
type killer struct {
	old   http.Handler
	steps atomic.Int64 // that are left
	cmd   chan *os.Process
}

func (k *killer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if k.steps.Add(-1) != 0 {
		answer := httptest.NewRecorder()
		if k.old.ServeHTTP(answer, r); k.steps.Add(-1) != 0 {
			w.WriteHeader(answer.Code)
			_, _ = answer.Body.WriteTo(w)
			return
		}
	}
	_ = (<-k.cmd).Kill()
	panic(http.ErrAbortHandler)
}

// Each run of the command is killed one step later than the last, and then the old cluster is killed too.
func TestMoveSurvivesKills(t *testing.T) {
	binary, backup, oldData, data := process.Build(t), t.TempDir(), t.TempDir(), t.TempDir()
	startOld := func() *process.Node { return process.Start(t, binary, oldData, "--set", "backup.url="+backup) }
	old := startOld()
	sim.Eventually(t, "the first base", func() bool {
		bases, _ := filepath.Glob(backup + "/timelines/*/bases/*")
		return len(bases) > 0
	})
	ann, admin := webtest.Login(t, old.Web, "shop/ann", "x"), webtest.Login(t, old.Web, "admin", "x")
	move := func(server string) *exec.Cmd {
		return exec.CommandContext(t.Context(), binary, "namespace", "move", "shop", backup, "--to", newURLs[0], "--dev", "--data-dir", data,
			"--set=listeners.mqtt.bind=127.0.0.1:0", "--set=listeners.web.bind=127.0.0.1:0", "--set=listeners.ops.bind=",
			"--set", "node.name=n1", "--server", server, "--token", admin.Token)
	}
	var acked []string
	for _, step := range []int64{1, 2, 3, 4, 5, 6, 7, 2} { // the last run begins with the handover, which the one before has prepared
		text := fmt.Sprint("message ", len(acked))
		if status, answer := ann.Ask(t, "POST /rooms/r/messages", map[string]any{"data": map[string]any{"text": text}}); status < http.StatusMultipleChoices {
			acked = append(acked, text)
		} else if answer["code"] != "no_quorum" {
			t.Fatalf("before step %d: %d %v", step, status, answer)
		}
		k := &killer{old: httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: old.Web}), cmd: make(chan *os.Process, 1)}
		k.steps.Store(step)
		server := httptest.NewServer(k)
		cmd := move(server.URL)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		k.cmd <- cmd.Process
		err := cmd.Wait()
		if server.Close(); cmd.ProcessState.Exited() {
			t.Fatalf("step %d has ended with %v", step, err)
		}
		if out, err := exec.CommandContext(t.Context(), binary, "serve", "--dev", "--data-dir", data).CombinedOutput(); !strings.Contains(string(out), "has not ended") {
			t.Fatalf("after step %d the new node starts: %v\n%s", step, err, out)
		}
	}
	old.Kill()
	old = startOld()
	ann.Addr = old.Web
	expectRefusal(t, ann, "POST /rooms/r/messages", hey, misdirected, "moved")
	if out, err := move("http://" + old.Web).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	ann.Addr = process.Start(t, binary, data).Web
	if got := texts(t, ann); !slices.Equal(got, acked) || len(acked) < 6 {
		t.Errorf("the new cluster has %q, want %q", got, acked)
	}
	say(t, ann, "new")
}
