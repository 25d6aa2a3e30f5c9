package calls

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// A quiet room gets a round at once, and the next one 2 s later for the newest message.
func TestRounds(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "bob")
		sim.Settle()
		began := time.Now()
		w.say("r", "one")
		first := w.expect(atOnce, "bob: ann: one")[0]
		w.say("r", "two")
		w.say("r", "three")
		left := 2*time.Second - time.Since(began)
		second := w.expectBetween(left, left+atOnce, "bob: ann: three")[0]
		if first.Tag != second.Tag || second.Payload.Badge != 3 {
			t.Errorf("after %s came %s", first.Raw, second.Raw)
		}
		w.expect(5 * time.Second)
		if n := w.feedLength(); n != 0 {
			t.Errorf("the feed keeps %d items", n)
		}
		w.say("r", "four")
		w.expect(atOnce, "bob: ann: four")
	})
}

// A user who is online has 5 s to read a message. That holds for each message of a lively room.
func TestOnlineUserHasTimeToRead(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "idle", "reader")
		w.connect("idle", "reader")
		w.read("reader", "r", w.say("r", "one"))
		w.expectBetween(5*time.Second-atOnce, 5*time.Second+atOnce, "idle: ann: one")

		w.call("idle", "POST /rooms/r/leave", "")
		for range 6 {
			seq := w.say("r", "read after 3 s")
			w.expect(1500 * time.Millisecond)
			w.say("r", "read with the next")
			w.expect(1500 * time.Millisecond)
			w.read("reader", "r", seq+1)
		}
		seq := w.say("r", "read")
		w.expect(2500 * time.Millisecond)
		w.say("r", "unread")
		w.read("reader", "r", seq)
		w.expectBetween(5*time.Second-atOnce, 5*time.Second+atOnce, "reader: ann: unread")
	})
}

func TestRetries(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "bob")
		busy := pushtest.Reply{Status: http.StatusServiceUnavailable}
		w.service.ReplyNext(busy, busy, pushtest.Reply{Status: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {"100"}}})
		sim.Settle()
		w.say("r", "one")
		all := w.expect(19*time.Second, "bob: ann: one", "bob: ann: one", "bob: ann: one")
		for i, least := range []time.Duration{5 * time.Second, 10 * time.Second} {
			if pause := all[i+1].At.Sub(all[i].At); pause < least || pause > least*12/10+atOnce {
				t.Errorf("pause %d is %v", i+1, pause)
			}
		}
		w.expect(40 * time.Second)
		if w.feedLength() == 0 {
			t.Error("a failed push does not hold the position for a minute")
		}
		w.expect(4 * time.Second)
		if n := w.feedLength(); n != 0 {
			t.Errorf("a failed push holds %d items after a minute", n)
		}
		w.say("r", "two") // it respects Retry-After too
		left := time.Until(all[2].At.Add(100 * time.Second))
		w.expectBetween(left, left+atOnce, "bob: ann: two")
		w.expect(time.Minute)
		for result, want := range map[string]float64{"retry": 3, "sent": 1} {
			if got := w.node.Metric(fmt.Sprintf(`madang_push_total{provider="webpush",result=%q}`, result)); got != want {
				t.Errorf("the metric counts %v as %s", got, result)
			}
		}
	})
}

// A dead token is dropped. Other refusals keep the token, and are not repeated.
func TestRefusedTokens(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "gone", "forbidden")
		w.service.ReplyWith(func(p pushtest.Push) pushtest.Reply {
			return pushtest.Reply{Status: map[string]int{"gone": http.StatusGone, "forbidden": http.StatusForbidden}[p.Device]}
		})
		w.say("r", "one")
		w.expect(30*time.Second, "gone: ann: one", "forbidden: ann: one")
		if devices, err := w.node.Store().PushDevices("chat", "gone"); len(devices) > 0 || err != nil {
			t.Errorf("the dead token stays: %v, %v", devices, err)
		}
		w.say("r", "two")
		w.expect(time.Second, "forbidden: ann: two")
	})
}

// A host that never answers delays no push to another host, and holds the position only for a while.
func TestDeadEndpointDelaysNoOtherUser(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		dead := pushtest.NewWebPush(t)
		dead.ReplyWith(func(pushtest.Push) pushtest.Reply { return pushtest.Reply{Hang: true} })
		w.room("r", "zoe")
		for i := range 20 {
			user := fmt.Sprint("u", i)
			w.call(user, "POST /rooms/r/join", "")
			w.setToken(user, dead.Token(user))
		}
		sim.Settle()
		for _, text := range []string{"one", "two"} {
			w.say("r", text)
			w.expect(atOnce, "zoe: ann: "+text)
			w.expect(4 * time.Second)
		}
		if lag := w.node.Metric("madang_push_lag_seconds"); lag < 7 || lag > 8.1 || len(dead.Requests()) != 1 {
			t.Errorf("after 8 s the lag is %v, and the dead host got %d requests", lag, len(dead.Requests()))
		}
		w.setToken("u0", w.tokenOf("u0")) // its job follows the device to its new host
		w.say("r", "three")
		w.expect(10*time.Second, "u0: ann: three", "zoe: ann: three")
		w.expect(2 * time.Minute)
		if n := w.feedLength(); n != 0 {
			t.Errorf("the dead host holds %d items", n)
		}
	})
}
