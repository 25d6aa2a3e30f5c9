package mqtt

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/config"
)

// pushUser makes the calls of push for one user.
type pushUser struct {
	t           *testing.T
	n           *testcluster.Node
	name, login string
}

func newPushUser(t *testing.T, n *testcluster.Node, login string) pushUser {
	t.Helper()
	return pushUser{t, n, login[strings.IndexByte(login, '/')+1:], chat.Login(t, n, login)}
}

// expect makes a request whose answer must contain want, and returns the answer.
func (u pushUser) expect(line, body, want string) string {
	u.t.Helper()
	got := chat.Request(u.t, u.n, u.login, line, body).String()
	if !strings.Contains(got, want) {
		u.t.Errorf("%s: %s\nwant %s", line, got, want)
	}
	return got
}

func (u pushUser) setToken(device, provider, token, want string) {
	u.t.Helper()
	u.expect("PUT /me/devices/"+device+"/push", fmt.Sprintf(`{"provider":%q,"token":%q}`, provider, token), want)
}

// expectStatuses sends a push to the user, and compares "device=status" of all tokens.
func (u pushUser) expectStatuses(want string) (answer string) {
	u.t.Helper()
	answer = chat.MustRequest(u.t, u.n, u.login, "POST /users/"+u.name+"/push", `{"title":"Test","body":"It works","data":{"a": 1}}`)
	var sent struct {
		Devices []struct{ Device, Status string }
	}
	if err := json.Unmarshal([]byte(answer), &sent); err != nil {
		u.t.Fatal(err)
	}
	var got []string
	for _, d := range sent.Devices {
		got = append(got, d.Device+"="+d.Status)
	}
	if strings.Join(got, " ") != want {
		u.t.Errorf("%s\nwant %s", answer, want)
	}
	return answer
}

// lockedLog is the log of a node that a test reads.
type lockedLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *lockedLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *lockedLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func TestPushSendReportsEachDevice(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		web, google, apple, log := pushtest.NewWebPush(t), pushtest.NewFCM(t), pushtest.NewAPNs(t), new(lockedLog)
		n := testcluster.Start(t, testcluster.Options{Set: web.Set(), File: pushtest.ConfigFile(t, google.Element("fcm"), apple.Element("ios")), Log: log})
		bob := newPushUser(t, n, "bob")
		bob.expectStatuses("")
		bob.setToken("laptop", "webpush", web.Token("PRIVATE"), "200")
		bob.setToken("android", "fcm", google.Token("PRIVATE"), "200")
		bob.setToken("iphone", "ios", apple.Token("PRIVATE"), "200")
		bob.setToken("huawei", "hms", "PRIVATE", "200")
		bob.expectStatuses("laptop=sent android=sent iphone=sent huawei=skipped")
		for _, mock := range []*pushtest.Server{web.Server, google.Server, apple.Server} {
			got := mock.Pushes("PRIVATE")
			if len(got) != 1 || got[0].Title != "Test" || got[0].Body != "It works" || got[0].Payload.Type != "custom" || string(got[0].Payload.Data) != `{"a":1}` {
				t.Errorf("%+v", got)
			}
		}

		web.ReplyNext(pushtest.Reply{Status: http.StatusGone, Body: "PRIVATE"})
		google.ReplyNext(pushtest.FCMError(http.StatusForbidden, "PERMISSION_DENIED", "SENDER_ID_MISMATCH"))
		apple.ReplyNext(pushtest.Reply{Hang: true})
		began := time.Now()
		shown := bob.expectStatuses("laptop=dead android=suspended iphone=retry huawei=skipped") + log.String()
		sim.ExpectTime(t, "the call returns", began, 8*time.Second, 9*time.Second)
		if !strings.Contains(log.String(), "SENDER_ID_MISMATCH") || strings.Contains(shown, "PRIVATE") || strings.Contains(shown, apple.Token("PRIVATE")) {
			t.Errorf("the answer and the log: %s", shown)
		}
		if got := n.Metric(`madang_push_total{provider="webpush",result="dead"}`); got != 1 {
			t.Errorf("%v dead tokens are counted", got)
		}
		bob.expectStatuses("android=sent iphone=sent huawei=skipped")

		bob.expect("PATCH /me/settings", `{"settings":{"madang.push":{"content":"all"}}}`, "content must be")
		bob.expect("PATCH /me/settings", fmt.Sprintf(`{"settings":{"madang.push":{"paused_until":%d}}}`, time.Now().Add(time.Hour).UnixMilli()), "200")
		for range 3 {
			bob.expectStatuses("android=skipped iphone=skipped huawei=skipped")
		}
		bob.expect("POST /users/bob/push", `{"title":"Test"}`, `"rate_limited"`)
		bob.expect("PATCH /me/settings", `{"settings":{"madang.push":null}}`, "200")
		sim.Sleep(t, 2*time.Second)
		chat.Call(t, chat.Caller(t, n, mqtttest.Flavours[0], "bob"), "push.send", `{"user":"bob","title":"By MQTT"}`)
		if got := google.Pushes(""); len(got) != 3 || got[2].Title != "By MQTT" {
			t.Errorf("%+v", got)
		}
		bob.expect("POST /users/bob/push", `{"title":" "}`, "title must not be empty")
		bob.expect("POST /users/bob/push", `{"title":"x","body":"`+strings.Repeat("x", 1500)+`"}`, "at most 1500")
	})
}

func TestWhoMaySendPush(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		web := pushtest.NewWebPush(t)
		o, keys := withKeys(t, append(web.Set(), "auth.register=open")...)
		n := testcluster.Start(t, o)
		for _, user := range []string{"ann", "bob"} {
			chat.MustRequest(t, n, "", "POST /users", `{"user":"`+user+`","password":"x"}`)
		}
		newPushUser(t, n, "bob").setToken("laptop", "webpush", web.Token("bob"), "200")
		for name, login := range map[string]string{"ann": chat.Login(t, n, "ann"), "users": keys["users"], "read": keys["read"]} {
			if r := chat.Request(t, n, login, "POST /users/bob/push", `{"title":"hi"}`); r.Status != http.StatusForbidden {
				t.Errorf("%s: %v", name, r)
			}
		}
		chat.MustRequest(t, n, keys["send_as"], "POST /users/bob/push", `{"title":"hi"}`)
		chat.MustRequest(t, n, keys["send_as"], "POST /users/bob/push", `{"title":"hi"}`, "Madang-As: ann")
		chat.MustRequest(t, n, keys["users"], "PATCH /users/bob", `{"disabled":true}`)
		chat.MustRequest(t, n, keys["send_as"], "POST /users/bob/push", `{"title":"to a disabled user"}`)
		if got := web.Pushes(""); len(got) != 2 {
			t.Errorf("%+v", got)
		}
	})
}

// Users whose endpoints never answer make 128 requests. The push of a service key does not wait for them.
func TestPushSendOfUsersDelaysNoServiceKey(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		web := pushtest.NewWebPush(t)
		web.ReplyWith(func(p pushtest.Push) pushtest.Reply { return pushtest.Reply{Hang: p.Device != "bob"} })
		o, keys := withKeys(t, append(web.Set(), "auth.register=open")...)
		n := testcluster.Start(t, o)
		users := []string{"cat", "dan", "eve", "fay"}
		for _, user := range append([]string{"bob"}, users...) {
			chat.MustRequest(t, n, "", "POST /users", `{"user":"`+user+`","password":"x"}`)
		}
		newPushUser(t, n, "bob").setToken("laptop", "webpush", web.Token("bob"), "200")
		var calls sync.WaitGroup
		defer calls.Wait()
		for _, name := range users {
			u := newPushUser(t, n, name)
			for i := range 8 {
				u.setToken(fmt.Sprint("d", i), "webpush", web.Token(fmt.Sprint(name, i)), "200")
			}
			for range 4 {
				calls.Go(func() { u.expect("POST /users/"+name+"/push", `{"title":"Test"}`, `"retry"`) })
			}
		}
		sim.Sleep(t, time.Second)
		if got := len(web.Requests()); got != 128 {
			t.Errorf("%d requests hang", got)
		}
		began := time.Now()
		chat.MustRequest(t, n, keys["send_as"], "POST /users/bob/push", `{"title":"hi"}`)
		if got := web.Pushes("bob"); len(got) != 1 || time.Since(began) > time.Second {
			t.Errorf("bob has %d pushes after %v", len(got), time.Since(began))
		}
	})
}

func TestPushTokensAreCheckedAndHaveOneOwner(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		web, apple := pushtest.NewWebPush(t), pushtest.NewAPNs(t)
		n := testcluster.Start(t, testcluster.Options{Set: web.Set(), File: pushtest.ConfigFile(t, apple.Element("apns"))})
		ann, bob := newPushUser(t, n, "ann"), newPushUser(t, n, "bob")
		ann.setToken("a", "webpush", "abc", "subscription as JSON")
		ann.setToken("a", "apns", "<0a1b 2c3d>", "hexadecimal")
		ann.setToken("a", "hms", strings.Repeat("x", 2049), "at most 2048")
		ann.setToken("a", "hms", strings.Repeat("x", 2048), "200")
		ann.setToken("a", "hms", "", "200")

		name := strings.Repeat("u", 1000)
		ann.setToken("shared", "webpush", web.Token(name), "200")
		var subscription map[string]any
		if err := json.Unmarshal([]byte(web.Token(name)), &subscription); err != nil {
			t.Fatal(err)
		}
		subscription["link"] = "https://other.example.com/"
		other, _ := json.MarshalIndent(subscription, "", " ")
		bob.setToken("shared", "webpush", strings.ReplaceAll(string(other), "/", `\/`), "200")
		ann.expectStatuses("")
		bob.expectStatuses("shared=sent")
	})
}

func TestPushProvidersServeOneNamespaceAndReload(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		web, own, shop := pushtest.NewWebPush(t), pushtest.NewAPNs(t), pushtest.NewAPNs(t)
		n := testcluster.Start(t, testcluster.Options{Set: web.Set(), File: pushtest.ConfigFile(t, own.Element("apns"))})
		bob, buyer := newPushUser(t, n, "bob"), newPushUser(t, n, "shop/bob")
		info := bob.expect("GET /me/push", "", `{"providers":["apns","webpush"],"vapid_key":"B`)
		bob.expect("GET /me/push", "", `"services":{"apns":"apns"}`)
		buyer.expect("GET /me/push", "", `{"providers":["webpush"],`)
		bob.setToken("phone", "apns", own.Token("bob"), "200")
		buyer.setToken("phone", "apns", shop.Token("buyer"), "400")

		file := pushtest.ConfigFile(t, own.Element("apns"), shop.Element("apns")+", namespace: shop")
		n.ReloadWith(file)
		buyer.setToken("phone", "apns", shop.Token("buyer"), "200")
		if err := os.WriteFile(shop.KeyFile, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := config.Load(config.Options{Dev: true, File: file})
		if err != nil {
			t.Fatal(err)
		}
		if err := n.ReloadHooks(c); err == nil || !strings.Contains(err.Error(), "push.providers[1].key_file") {
			t.Errorf("a reload with a damaged key: %v", err)
		}
		bob.expectStatuses("phone=sent")
		buyer.expectStatuses("phone=sent")
		if len(own.Pushes("bob")) != 1 || len(shop.Pushes("buyer")) != 1 {
			t.Errorf("chat got %+v, shop got %+v", own.Requests(), shop.Requests())
		}

		n.Restart()
		bob.expect("GET /me/push", "", info) // the same VAPID key
		chat.MustRequest(t, n, chat.Login(t, n, "ann"), "POST /rooms/dm~ann~bob/messages", `{"data":{"text":"hi"}}`)
		sim.Settle()
		bob.expect("GET /me/push", "", `"badge":1`)
	})
}

func TestReplicaSendsWithTheKeyOfTheCluster(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		web := pushtest.NewWebPush(t)
		c := testcluster.StartCluster(t, 2, 1, testcluster.Options{Set: web.Set()})
		onLeader, onReplica := newPushUser(t, c.Leader(), "bob"), newPushUser(t, c.Nodes[2], "bob")
		var info struct {
			Key string `json:"vapid_key"`
		}
		if err := json.Unmarshal([]byte(chat.MustRequest(t, onLeader.n, onLeader.login, "GET /me/push", "")), &info); err != nil || info.Key == "" {
			t.Fatal(info, err)
		}
		web.RestrictTo(info.Key)
		onReplica.setToken("laptop", "webpush", web.Token("bob"), "200")
		onReplica.expectStatuses("laptop=sent")
		web.ReplyNext(pushtest.Reply{Status: http.StatusGone})
		onReplica.expectStatuses("laptop=dead")
		sim.Settle() // The leader can apply the removal later than the replica.
		onLeader.expectStatuses("")
	})
}
