package calls

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const pushOff = "push: {contact: ''}\n"

func pushSection(mock *pushtest.WebPush) string {
	return fmt.Sprintf("push: {contact: 'mailto:ops@example.com', allow_private: true, ca_file: %q}\n", mock.CAFile)
}

// offlineHook starts a receiver of message.offline. It returns the section for it, and a function that returns the
// providers of each new event.
func offlineHook(t *testing.T) (section string, take func() []string) {
	var mu sync.Mutex
	var events []string
	server := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var e struct {
			Data struct{ Devices []struct{ Provider string } }
		}
		if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
			t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		events = append(events, fmt.Sprint(e.Data.Devices))
	}))
	secret := writePushFile(t, "whsec_"+strings.Repeat("A", 32))
	section = fmt.Sprintf("webhooks: [{name: w, url: %q, secret_file: %q, allow_private: true, events: [message.offline]}]\n", server.URL, secret)
	return section, func() (got []string) {
		mu.Lock()
		defer mu.Unlock()
		got, events = events, nil
		return got
	}
}

// Push sends only the messages from the time when it is on, and holds the feed only then. Without any token it needs no feed.
func TestTurningPushOnAndOff(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, mock := newWorld(t)
		hook, _ := offlineHook(t)
		reload := func(content string) {
			w.node.ReloadWith(writePushFile(t, content))
			sim.Settle()
		}
		expectPositions := func(want ...string) {
			t.Helper()
			known, err := w.node.Store().Webhooks()
			var got []string
			for _, k := range known {
				got = append(got, k.Name)
			}
			if _, _, on := w.node.Store().Feed(); !slices.Equal(got, want) || on != (len(want) > 0) || err != nil {
				t.Fatalf("the log has the positions %q, want %q; %v", got, want, err)
			}
		}
		w.node = testcluster.Start(t, testcluster.Options{File: writePushFile(t, pushSection(mock))})
		w.room("empty")
		w.say("empty", "nobody has a token")
		sim.Settle()
		expectPositions()
		reload(pushOff)
		w.room("r", "bob")
		w.say("r", "before")
		expectPositions()
		reload(pushSection(mock))
		expectPositions("~push")
		w.say("r", "on")
		w.expect(3*time.Second, "bob: ann: on")
		reload(pushOff)
		expectPositions()

		reload(hook + pushSection(mock))
		w.connect("bob")
		w.say("r", "waits during a reload")
		w.expect(time.Second)
		reload(hook + pushSection(mock))
		w.expect(10*time.Second, "bob: ann: waits during a reload")
		var list calls.WebhookList
		if err := json.Unmarshal([]byte(w.call("admin", "GET /webhooks", "")), &list); err != nil || len(list.Webhooks) != 1 {
			t.Errorf("the webhooks are %+v, %v", list, err)
		}
		reload(pushOff)
		expectPositions("w") // a webhook keeps its position for three days
		w.say("r", "off")
		reload(pushSection(mock))
		w.expect(10 * time.Second)
	})
}

// The cluster's first token turns the feed on. Its call returns when that is done, so the next message causes a push.
func TestMessageRightAfterTheFirstToken(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, mock := newWorld(t)
		w.node = testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: mock.Set()}).Followers()[0]
		w.room("r")
		w.call("bob", "POST /rooms/r/join", "")
		began := time.Now()
		w.setToken("bob", w.tokenOf("bob"))
		if _, _, on := w.node.Store().Feed(); !on {
			t.Error("the feed is off after the answer")
		}
		sim.ExpectTime(t, "the answer", began, 0, time.Second)
		w.say("r", "hello")
		w.expect(time.Second, "bob: ann: hello")
	})
}

// The leader dies while rounds wait and requests are in flight. Each member gets the newest message of each room.
func TestPushesSurviveTheLeader(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, mock := newWorld(t)
		cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: mock.Set()})
		leader := cluster.Leader()
		w.node = cluster.Followers()[0]
		rooms, members := []string{"a", "b", "c"}, []string{"bob", "cat", "dan", "eve"}
		for _, room := range rooms {
			w.room(room, members...)
		}
		mock.ReplyWith(func(pushtest.Push) pushtest.Reply {
			sim.Stall(100 * time.Millisecond)
			return pushtest.Reply{}
		})
		newest := map[string]uint64{}
		for i := range 42 { // the third round of room a has just begun; room c ends early
			for _, room := range rooms[:min(3, 5-i/11)] {
				newest[room] = w.say(room, "load")
			}
			sim.Sleep(t, 100*time.Millisecond)
		}
		killed := time.Now()
		cluster.Kill(leader)
		sim.Sleep(t, 5*time.Second-time.Since(killed))
		last := map[string]uint64{}
		for _, p := range mock.Pushes("") {
			last[p.Device+" in "+p.Payload.Room] = p.Payload.Seq
		}
		for _, room := range rooms {
			for _, user := range members {
				if got := last[user+" in "+room]; got != newest[room] {
					t.Errorf("after 5 s %s has message %d of room %s, want %d", user, got, room, newest[room])
				}
			}
		}
		w.take(5 * time.Second)
		w.expect(5 * time.Second)
		if n := w.feedLength(); n != 0 {
			t.Errorf("the feed keeps %d items", n)
		}
	})
}
