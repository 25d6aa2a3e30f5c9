package calls

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage/command"
)

// atOnce is the longest time from a message in a quiet room to its request.
const atOnce = 20 * time.Millisecond

// world is a node with a push service. Each user has one device, whose name at the service is the user's.
type world struct {
	t        *testing.T
	node     *testcluster.Node
	service  *pushtest.Server
	provider string
	tokenOf  func(device string) string
	logins   map[string]string
	seen     int // requests that take has returned
}

// newWorld starts a mock of Web Push. The caller starts the node.
func newWorld(t *testing.T) (*world, *pushtest.WebPush) {
	mock := pushtest.NewWebPush(t)
	return &world{t: t, service: mock.Server, provider: "webpush", tokenOf: mock.Token, logins: map[string]string{}}, mock
}

// inWorld runs f in simulated time, with one node that sends Web Push.
func inWorld(t *testing.T, f func(t *testing.T, w *world)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, mock := newWorld(t)
		w.node = testcluster.Start(t, testcluster.Options{Set: mock.Set()})
		f(t, w)
	})
}

func writePushFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (w *world) call(user, line, body string) string {
	w.t.Helper()
	if w.logins[user] == "" {
		w.logins[user] = chat.Login(w.t, w.node, user)
	}
	return chat.MustRequest(w.t, w.node, w.logins[user], line, body)
}

func (w *world) commit(c command.Command) {
	w.t.Helper()
	r, err := command.Wait(w.t.Context(), command.NodeLog{Node: w.node.Node(), Level: w.node.Store().Level}, c)
	if err != nil || r.Outcome != command.Done {
		w.t.Fatalf("%T: %+v, %v", c, r, err)
	}
}

func (w *world) setToken(user, token string) {
	w.t.Helper()
	w.call(user, "PUT /me/devices/phone/push", fmt.Sprintf(`{"provider":%q,"token":%q}`, w.provider, token))
}

// room lets ann create a public room. The members join it and set their tokens.
func (w *world) room(name string, members ...string) {
	w.t.Helper()
	w.call("ann", "POST /rooms", fmt.Sprintf(`{"room":%q,"kind":"public"}`, name))
	for _, user := range members {
		w.call(user, "POST /rooms/"+name+"/join", "")
		w.setToken(user, w.tokenOf(user))
	}
}

// post sends an envelope, and returns its seq.
func (w *world) post(user, room, envelope string) uint64 {
	w.t.Helper()
	var answer struct{ Seq uint64 }
	if err := json.Unmarshal([]byte(w.call(user, "POST /rooms/"+room+"/messages", envelope)), &answer); err != nil {
		w.t.Fatal(err)
	}
	return answer.Seq
}

func (w *world) say(room, text string) uint64 {
	w.t.Helper()
	return w.post("ann", room, fmt.Sprintf(`{"data":{"text":%q}}`, text))
}

func (w *world) read(user, room string, seq uint64) {
	w.t.Helper()
	w.call(user, "POST /rooms/"+room+"/read", fmt.Sprintf(`{"seq":%d}`, seq))
}

// connect lets users come online.
func (w *world) connect(users ...string) {
	for _, user := range users {
		mqtttest.Dial(w.t, w.node.At(), mqtttest.Options{User: user, ClientID: "laptop"})
	}
	sim.Settle()
}

// take lets time pass, and returns the requests since its last call.
func (w *world) take(wait time.Duration) []pushtest.Push {
	sim.Sleep(w.t, wait)
	all := w.service.Requests()[w.seen:]
	w.seen += len(all)
	return all
}

// expect lets time pass, and compares the new requests in any order. Each has the form "device: body".
func (w *world) expect(wait time.Duration, want ...string) []pushtest.Push {
	w.t.Helper()
	pushes := w.take(wait)
	var got []string
	for _, p := range pushes {
		got = append(got, p.Device+": "+p.Body)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		w.t.Fatalf("requests after %v: %q, want %q", wait, got, want)
	}
	return pushes
}

// expectBetween is expect for requests that must come neither before earliest nor after latest.
func (w *world) expectBetween(earliest, latest time.Duration, want ...string) []pushtest.Push {
	w.t.Helper()
	w.expect(earliest - time.Millisecond)
	return w.expect(latest-earliest+time.Millisecond, want...)
}

// feedLength returns the number of feed items that wait for a reader.
func (w *world) feedLength() uint64 {
	first, next, _ := w.node.Store().Feed()
	return next - first
}
