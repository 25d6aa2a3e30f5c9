package shard_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"runtime"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/shard"
)

func TestMain(m *testing.M) { testcluster.VerifyTestMain(m) }

var newURLs = []string{"https://shop.example.com", "mqtt://shop.example.com:1884"}

// world has an old cluster with the namespaces chat and shop, and the directory of a new node.
type world struct {
	t       *testing.T
	cluster *testcluster.Cluster // nil with one node
	nodes   []*testcluster.Node
	old     *testcluster.Node // a follower, unless the cluster has one node
	admin   webtest.Caller
	backup  *s3test.Server
	config  config.Config // of the new node

	canStart func(context.Context) error

	// onCall runs before and after each call to the old cluster.
	onCall func(in shard.NamespaceStateInput, isAnswered bool)
}

func newWorld(t *testing.T, nodes int, o testcluster.Options) *world {
	w := &world{t: t, backup: s3test.Start(t), onCall: func(shard.NamespaceStateInput, bool) {}}
	o.Set = append(o.Set, "backup.url="+w.backup.URL, "backup.credentials_file="+w.backup.CredentialsFile)
	if nodes == 1 {
		w.old = testcluster.Start(t, o)
		w.nodes = append(w.nodes, w.old)
	} else {
		w.cluster = testcluster.StartCluster(t, nodes, 0, o)
		w.nodes, w.old = w.cluster.Nodes, w.cluster.Followers()[0]
	}
	w.admin = w.login(w.old, "admin")
	w.config.Node.Name, w.config.Node.DataDir = "one", t.TempDir()
	for _, user := range []string{"bob", "shop/ann"} {
		say(t, w.login(w.old, user), "first")
	}
	sim.Sleep(t, 2*time.Second) // for the first base
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) login(n *testcluster.Node, user string) webtest.Caller {
	w.t.Helper()
	return webtest.Login(w.t, n.At().Web, user, "x")
}

// List implements shard.Old.
func (w *world) List(context.Context) (all shard.NamespaceStates, err error) {
	err = w.call("GET /cluster/namespaces?consistency=strong", shard.NamespaceStateInput{}, &all)
	return all, err
}

// Set implements shard.Old.
func (w *world) Set(_ context.Context, in shard.NamespaceStateInput) (state shard.NamespaceState, err error) {
	line := "PUT /cluster/namespaces/" + in.Namespace
	in.Namespace = ""
	err = w.call(line, in, &state)
	return state, err
}

func (w *world) call(line string, in shard.NamespaceStateInput, result any) error {
	var body []byte
	if in.State != "" {
		body, _ = json.Marshal(in)
	}
	w.onCall(in, false)
	status, answer := w.admin.Send(w.t, line, string(body))
	w.onCall(in, true)
	switch status {
	case http.StatusOK:
		return json.Unmarshal(answer, result)
	case http.StatusConflict:
		return fmt.Errorf("%w: %s", shard.ErrRefused, answer)
	}
	return fmt.Errorf("%d %s", status, answer)
}

var errKilled = errors.New("the move was killed")

// kill ends a move in onCall, as a crash would: it makes no further call or write.
func kill() { runtime.Goexit() }

// move moves a namespace into the directory of the new node.
func (w *world) move(ns string) error {
	old := config.Config{}
	old.Backup.S3 = config.S3{URL: w.backup.URL, CredentialsFile: w.backup.CredentialsFile}
	target, err := app.BackupTarget(&old, sim.Dial)
	w.must(err)
	defer target.(interface{ Close() }).Close()
	m := &shard.Move{Namespace: ns, URLs: newURLs, Old: w, Backup: target, Logger: slog.New(slog.DiscardHandler)}
	m.CanStart = w.canStart
	done := make(chan struct{})
	err = errKilled
	go func() {
		defer close(done)
		err = app.MoveNamespace(w.t.Context(), &w.config, m, sim.Dial, w.must)
	}()
	<-done
	return err
}

// startNew checks the data of the new node, and starts it.
func (w *world) startNew(o testcluster.Options) *testcluster.Node {
	w.t.Helper()
	w.must(app.Verify(&w.config, io.Discard))
	o.Dir = w.config.Node.DataDir
	return testcluster.Start(w.t, o)
}

// change sets the state of shop, as an operator who confirms it.
func (w *world) change(state string) {
	w.t.Helper()
	w.admin.Must(w.t, "PUT /cluster/namespaces/shop", map[string]any{"state": state, "confirm": "shop"})
}

// deleteShop deletes the namespace in the old cluster, and waits for the end of that on all nodes.
func (w *world) deleteShop() {
	w.t.Helper()
	w.change(shard.Deleted)
	for _, n := range w.nodes {
		sim.EventuallyWithBackoff(w.t, "the deletion is done", func() bool { return n.Store().Placement("shop").IsDropped })
	}
}

func at(c webtest.Caller, n *testcluster.Node) webtest.Caller {
	c.Addr = n.At().Web
	return c
}

func say(t *testing.T, c webtest.Caller, text string) {
	t.Helper()
	c.Must(t, "POST /rooms/r/messages", map[string]any{"data": map[string]any{"text": text}})
}

// texts returns the texts of the room r.
func texts(t *testing.T, c webtest.Caller) (all []string) {
	t.Helper()
	for after := uint64(0); ; {
		var page struct {
			Messages []struct {
				Seq  uint64
				Data struct{ Text string }
			}
		}
		status, answer := c.Send(t, fmt.Sprintf("GET /rooms/r/messages?view=log&limit=1000&after=%d", after), "")
		if status != http.StatusOK || json.Unmarshal(answer, &page) != nil {
			t.Fatalf("history: %d %s", status, answer)
		}
		if len(page.Messages) == 0 {
			return all
		}
		for _, m := range page.Messages {
			if after = m.Seq; m.Data.Text != "" {
				all = append(all, m.Data.Text)
			}
		}
	}
}

// upload returns the id of a new file of the room r. With isAttached, a message has it.
func upload(t *testing.T, c webtest.Caller, content string, isAttached bool) (id string) {
	t.Helper()
	var file struct{ ID string }
	if _, answer := c.Send(t, "POST /rooms/r/files?name=a.txt", content, "Content-Type: text/plain"); json.Unmarshal(answer, &file) != nil || file.ID == "" {
		t.Fatalf("upload: %s", answer)
	}
	if isAttached {
		c.Must(t, "POST /rooms/r/messages", map[string]any{"files": []string{file.ID}})
	}
	return file.ID
}

func expectFile(t *testing.T, c webtest.Caller, id, content string) {
	t.Helper()
	if status, got := c.Send(t, "GET /rooms/r/files/"+id, ""); string(got) != content {
		t.Errorf("file %s: %d %s, want %q", id, status, got, content)
	}
}

// expectRefusal checks the status and the code of a call, and returns its answer.
func expectRefusal(t *testing.T, c webtest.Caller, op string, params map[string]any, status int, code string) map[string]any {
	t.Helper()
	got, answer := c.Ask(t, op, params)
	if got != status || answer["code"] != code {
		t.Errorf("%s: %d %v, want %d %s", op, got, answer, status, code)
	}
	return answer
}
