package calls

import (
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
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
		w.post("ann", "r", fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":"hi","colour":"red"}}`, seq))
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

// expectPayloads lets time pass, and compares the payloads of the new requests, without entries.
func (w *world) expectPayloads(wait time.Duration, want ...pushtest.Payload) []pushtest.Push {
	w.t.Helper()
	pushes := w.take(wait)
	var got []pushtest.Payload
	for _, p := range pushes {
		p.Payload.Namespace, p.Payload.User, p.Payload.Message = "", "", nil
		got = append(got, p.Payload)
	}
	if !reflect.DeepEqual(got, want) {
		w.t.Fatalf("after %v:\n got %+v\nwant %+v", wait, got, want)
	}
	return pushes
}

func (w *world) pause(user string, isOn bool) {
	w.t.Helper()
	until := map[bool]int64{true: time.Now().Add(24 * time.Hour).UnixMilli()}[isOn]
	w.call(user, "PATCH /me/settings", fmt.Sprintf(`{"settings":{"madang.push":{"paused_until":%d}}}`, until))
}

// A badge falls at once, also in a pause. Without a notification it rises after five minutes.
func TestBadgeFollowsSilently(t *testing.T) {
	withPhones(t, func(t *testing.T, w *world, _ *pushtest.WebPush, _ string) {
		w.room("r", "bob")
		w.room("night", "bob")
		evening := w.say("r", "evening")
		w.expect(time.Second, "bob: ann: evening")
		w.pause("bob", true)
		w.read("bob", "r", evening)
		w.expectPayloads(2*time.Second, pushtest.Payload{Type: "clear", Room: "r", Seq: evening})
		first, second := w.say("night", "one"), w.say("night", "two")
		w.expectPayloads(290 * time.Second)
		w.expectPayloads(20*time.Second, pushtest.Payload{Type: "clear", Room: "~", Badge: 2})
		w.call("ann", fmt.Sprint("DELETE /rooms/night/messages/", first), "")
		w.expectPayloads(2*time.Second, pushtest.Payload{Type: "clear", Room: "~", Badge: 1})
		w.read("bob", "night", second)
		w.expectPayloads(2*time.Second, pushtest.Payload{Type: "clear", Room: "~"})
		w.read("bob", "night", w.say("night", "read in time"))
		w.expectPayloads(10 * time.Minute)
	})
}

// An edit replaces the text of a notification three times. The next one clears it, and so does an edit in a pause.
func TestEditReplacesNotification(t *testing.T) {
	withPhones(t, func(t *testing.T, w *world, _ *pushtest.WebPush, _ string) {
		w.room("r", "bob")
		edit := func(seq uint64, text string) {
			w.post("ann", "r", fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":%q}}`, seq, text))
		}
		seq := w.say("r", "the code is 1234")
		first := w.expect(3*time.Second, "bob: ann: the code is 1234")[0]
		for _, text := range []string{"one", "two", "three"} {
			edit(seq, text)
			p := w.expectPayloads(3*time.Second, pushtest.Payload{Type: "message", Room: "r", Seq: seq, Badge: 1, IsEdit: true})[0]
			if p.Body != "ann: "+text || p.Tag != first.Tag || strings.Contains(string(p.Raw), "1234") || strings.Contains(string(p.Raw), "sound") {
				t.Errorf("the edit is %s", p.Raw)
			}
		}
		edit(seq, "four")
		w.expectPayloads(3*time.Second, pushtest.Payload{Type: "clear", Room: "r", Seq: seq, Badge: 1})

		seq = w.say("r", "late")
		w.expectPayloads(3*time.Second, pushtest.Payload{Type: "message", Room: "r", Seq: seq, Badge: 2})
		w.pause("bob", true)
		edit(seq, "later")
		w.expectPayloads(3*time.Second, pushtest.Payload{Type: "clear", Room: "r", Seq: seq, Badge: 2})
	})
}

func TestInvitationsAndContactRequests(t *testing.T) {
	withPhones(t, func(t *testing.T, w *world, _ *pushtest.WebPush, _ string) {
		w.call("admin", "PATCH /namespace", `{"accept_invitations":true,"write_to_strangers":"contacts"}`)
		w.setToken("bob", w.tokenOf("bob"))
		w.call("ann", "POST /rooms", `{"room":"club","kind":"private","name":"words of a stranger"}`)
		invite := func() { w.call("ann", "POST /rooms/club/invite", `{"user":"bob","reason":"words of a stranger"}`) }
		invite()
		p := w.expect(3*time.Second, "bob: ann")[0]
		want := pushtest.Payload{Type: "invitation", Namespace: "chat", User: "bob", Seq: 1, Tag: p.Tag, From: "ann", InvitedTo: "club"}
		if !reflect.DeepEqual(p.Payload, want) || p.Title != "Invitation to a room" || strings.Contains(string(p.Raw), "words") {
			t.Errorf("the invitation is %s", p.Raw)
		}
		w.call("ann", "POST /rooms/club/kick", `{"user":"bob"}`)
		w.expectPayloads(3*time.Second, pushtest.Payload{Type: "clear", Room: "~", Seq: 1, Tag: p.Tag})
		invite()
		w.expectPayloads(3 * time.Second)

		w.call("bob", "PUT /me/blocks/eve", "")
		w.call("eve", "PUT /me/contacts/bob", "")
		w.call("bob", "PATCH /me/settings", `{"settings":{"madang.push":{"content":"none","lang":"ko"}}}`)
		w.call("cat", "PUT /me/contacts/bob", "")
		if p = w.expect(3*time.Second, "bob: ")[0]; p.Payload.Type != "contact_request" || p.Title != "친구 요청" || p.Payload.From != "" {
			t.Errorf("the contact request is %s", p.Raw)
		}
		w.call("bob", "PUT /me/contacts/cat", "")
		w.expectPayloads(3*time.Second, pushtest.Payload{Type: "clear", Room: "~", Seq: p.Payload.Seq, Tag: p.Tag})
	})
}

// With content none, a phone's service does not learn the other user of a direct room. A Web Push is encrypted.
func TestContentNoneHidesDirectRoom(t *testing.T) {
	withPhones(t, func(t *testing.T, w *world, browsers *pushtest.WebPush, _ string) {
		w.setToken("bob", w.tokenOf("bob"))
		w.call("bob", "PUT /me/devices/laptop/push", fmt.Sprintf(`{"provider":"webpush","token":%q}`, browsers.Token("bob")))
		w.call("bob", "PATCH /me/settings", `{"settings":{"madang.push":{"content":"none"}}}`)
		seq := w.say("dm~ann~bob", "hi")
		p := w.expect(3*time.Second, "bob: ")[0]
		if strings.Contains(string(p.Raw), "~ann") || p.Payload.Tag != p.Tag || browsers.Requests()[0].Payload.Room != "dm~ann~bob" {
			t.Errorf("the phone got %s, the browser %s", p.Raw, browsers.Requests()[0].Raw)
		}
		w.read("bob", "dm~ann~bob", seq)
		w.expectPayloads(3*time.Second, pushtest.Payload{Type: "clear", Room: "~", Seq: seq, Tag: p.Tag})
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

// A service that knows the names of both users cannot compute the tag of their room.
func TestTagDependsOnTheClusterSecret(t *testing.T) {
	var tags sync.Map
	for _, cluster := range []string{"one", "two"} {
		t.Run(cluster, func(t *testing.T) {
			withPhones(t, func(t *testing.T, w *world, _ *pushtest.WebPush, _ string) {
				w.setToken("bob", w.tokenOf("bob"))
				w.call("bob", "PATCH /me/settings", `{"settings":{"madang.push":{"content":"none"}}}`)
				w.say("dm~ann~bob", "hi")
				tag := w.expect(3*time.Second, "bob: ")[0].Tag
				if _, isShared := tags.LoadOrStore(tag, true); isShared || tag == "" {
					t.Errorf("the tag %q is not the cluster's own", tag)
				}
			})
		})
	}
}

func TestNewTenantGetsPushes(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, _ := newWorld(t)
		mock := pushtest.NewFCM(t)
		w.service, w.provider, w.tokenOf = mock.Server, "fcm", mock.Token
		forAll := strings.Replace(mock.Element("fcm"), "name:", `namespace: "*", name:`, 1)
		w.node = testcluster.Start(t, testcluster.Options{File: pushtest.ConfigFile(t, forAll, mock.Element("own"))})
		w.call("admin", "PUT /namespaces/birch", `{}`)
		w.call("birch/ann", "POST /rooms", `{"room":"team","members":["bob"]}`)

		bob := caller{t: t, node: w.node}.as("birch/bob")
		bob.expect("GET /me/push", "", `"providers":["fcm"]`)
		bob.expect("PUT /me/devices/phone/push", `{"provider":"own","token":"a"}`, code("unsupported"), "push.providers")
		bob.expect("PUT /me/devices/tablet/push", `{"provider":"of-a-webhook","token":"a"}`, `"set":true`)
		w.setToken("birch/bob", w.tokenOf("bob"))
		w.post("birch/ann", "team", hello)
		if got := w.take(time.Second); len(got) != 1 || got[0].Payload.Namespace != "birch" {
			t.Errorf("the pushes are %+v", got)
		}
	})
}
