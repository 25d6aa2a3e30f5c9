package pushes

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// withPhones runs f with a node that sends to FCM, and to the browsers of a mock of Web Push. file is its configuration.
func withPhones(t *testing.T, f func(t *testing.T, w *world, browsers *pushtest.WebPush, file string)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, browsers := newWorld(t)
		mock := pushtest.NewFCM(t)
		w.service, w.provider, w.tokenOf = mock.Server, "fcm", mock.Token
		file := pushtest.ConfigFile(t, mock.Element("fcm"))
		w.node = testcluster.Start(t, testcluster.Options{Set: browsers.Set(), File: file})
		f(t, w, browsers, file)
	})
}

// Phones get a clear within a second after a pushed message was read or deleted. Browsers get none.
func TestClear(t *testing.T) {
	withPhones(t, func(t *testing.T, w *world, browsers *pushtest.WebPush, _ string) {
		expectClears := func(want ...string) {
			t.Helper()
			var got []string
			for _, p := range w.take(time.Second + atOnce) {
				got = append(got, fmt.Sprint(p.Payload.Type, " ", p.Device, " ", p.Payload.Room, " ", p.Payload.Seq, " ", p.Payload.Badge))
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
		w.room("r", "bob", "cat", "dan")
		w.room("other", "bob")
		w.call("bob", "PUT /me/devices/laptop/push", fmt.Sprintf(`{"provider":"webpush","token":%q}`, browsers.Token("bob")))
		w.say("other", "stays")
		seq := w.say("r", "hi")
		w.expect(3*time.Second, "bob: ann: stays", "bob: ann: hi", "cat: ann: hi", "dan: ann: hi")

		w.read("bob", "r", seq-1)
		w.post("ann", "r", fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":"ho"}}`, seq))
		expectClears()
		w.read("bob", "r", seq)
		expectClears(fmt.Sprint("clear bob r ", seq, " 1"))
		w.call("dan", "POST /auth/logout", `{"all":true}`)
		w.call("ann", fmt.Sprint("DELETE /rooms/r/messages/", seq), "")
		expectClears(fmt.Sprint("clear cat r ", seq, " 0"))
		expectClears()
		if got := browsers.Requests(); len(got) != 2 {
			t.Errorf("the browser got %d requests", len(got))
		}
	})
}

// A suspended token stays, and gets nothing until a reload.
func TestSuspendedToken(t *testing.T) {
	withPhones(t, func(t *testing.T, w *world, _ *pushtest.WebPush, file string) {
		w.room("r", "bob")
		mismatch := pushtest.FCMError(http.StatusForbidden, "PERMISSION_DENIED", "SENDER_ID_MISMATCH")
		w.service.ReplyNext(mismatch)
		w.say("r", "refused")
		w.expect(3*time.Second, "bob: ann: refused")
		w.say("r", "suspended")
		w.expect(time.Minute)
		w.node.ReloadWith(file)
		w.say("r", "after the reload")
		w.expect(time.Second, "bob: ann: after the reload")
	})
}

func TestFailingProviderOpensAnAlert(t *testing.T) {
	withPhones(t, func(t *testing.T, w *world, _ *pushtest.WebPush, _ string) {
		expectAlert := func(after time.Duration, want float64) {
			t.Helper()
			sim.Sleep(t, after)
			if got := w.node.Metric(`madang_alert{name="push_failing"}`); got != want {
				t.Fatalf("the gauge is %v, want %v", got, want)
			}
		}
		denied := pushtest.FCMError(http.StatusForbidden, "PERMISSION_DENIED", "")
		w.service.ReplyNext(denied, denied, denied)
		w.room("r", "bob", "cat", "dan")
		w.say("r", "refused")
		expectAlert(55*time.Second, 0)
		expectAlert(15*time.Second, 1)
		w.say("r", "sent")
		expectAlert(10*time.Second, 0)
	})
}
