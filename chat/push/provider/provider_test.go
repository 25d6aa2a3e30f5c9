package provider_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// rig is one provider with its mock.
type rig struct {
	*pushtest.Server
	t      *testing.T
	config provider.Config
	name   string
	token  string
	set    *provider.Set
}

func webPushRig(t *testing.T) (*rig, *pushtest.WebPush) {
	m, secret := pushtest.NewWebPush(t), provider.NewSecret()
	r := &rig{Server: m.Server, t: t, name: provider.WebPush, token: m.Token("phone"), config: provider.Config{
		Contact: "mailto:ops@example.com", Secret: func() ([]byte, error) { return secret, nil }, CAFile: m.CAFile, AllowPrivate: true,
	}}
	return r.reload(), m
}

func fcmRig(t *testing.T) (*rig, *pushtest.FCM) {
	m := pushtest.NewFCM(t)
	return appRig(t, m.Server, m.Token("phone"), provider.App{Service: provider.FCM, KeyFile: m.KeyFile}), m
}

func apnsRig(t *testing.T) (*rig, *pushtest.APNs) {
	m := pushtest.NewAPNs(t)
	return appRig(t, m.Server, m.Token("phone"), provider.App{
		Service: provider.APNs, KeyFile: m.KeyFile, KeyID: pushtest.KeyID, TeamID: pushtest.TeamID, Topic: pushtest.Topic,
	}), m
}

func appRig(t *testing.T, s *pushtest.Server, token string, app provider.App) *rig {
	app.Name, app.Namespace, app.URL, app.CAFile, app.AllowPrivate = "app", "chat", s.URL, s.CAFile, true
	return (&rig{Server: s, t: t, name: "app", token: token, config: provider.Config{Apps: []provider.App{app}}}).reload()
}

// forEachService runs f with each of the three services, in simulated time.
func forEachService(t *testing.T, f func(t *testing.T, r *rig)) {
	for name, start := range map[string]func(*testing.T) *rig{
		"webpush": func(t *testing.T) *rig { r, _ := webPushRig(t); return r },
		"fcm":     func(t *testing.T) *rig { r, _ := fcmRig(t); return r },
		"apns":    func(t *testing.T) *rig { r, _ := apnsRig(t); return r },
	} {
		t.Run(name, func(t *testing.T) { sim.Always(t, func(t *testing.T) { f(t, start(t)) }) })
	}
}

func (r *rig) reload() *rig {
	r.t.Helper()
	r.config.Dial = sim.Dial
	set, err := provider.Open(r.config, r.set)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(set.Close)
	r.set = set
	return r
}

func note() *provider.Note {
	return &provider.Note{
		Title: "Club", Body: "Ann: <hi>", Namespace: "chat", User: "bob", Room: "club", Seq: 42, Badge: 3,
		Message: json.RawMessage(`{"seq":42}`), TTL: time.Hour,
	}
}

const notePayload = `{"type":"message","namespace":"chat","user":"bob","room":"club","seq":42,"badge":3,"message":{"seq":42}}`

// send sends to a token that was set at the start of the test.
func (r *rig) send(n *provider.Note) provider.Answer {
	return r.set.Find("chat", r.name).Send(r.t.Context(), r.token, sim.Start.UnixMilli(), n)
}

// deliver sends a note that must be accepted, and returns what the mock has received.
func (r *rig) deliver(n *provider.Note) pushtest.Push {
	r.t.Helper()
	before := len(r.Pushes("phone"))
	a := r.send(n)
	got := r.Pushes("phone")
	if a != (provider.Answer{Status: provider.Sent}) || len(got) != before+1 {
		r.t.Fatalf("%+v, %d new pushes", a, len(got)-before)
	}
	return got[before]
}

// expect sends a note and checks the status and a part of the reason.
func (r *rig) expect(status provider.Status, reason string) provider.Answer {
	r.t.Helper()
	a := r.send(note())
	if a.Status != status || !strings.Contains(a.Reason, reason) {
		r.t.Errorf("got %v %q, want %v %q", a.Status, a.Reason, status, reason)
	}
	return a
}

// outcome is a response of a service with its classification.
type outcome struct {
	reply  pushtest.Reply
	status provider.Status
	reason string
	pause  time.Duration
}

// expectOutcomes checks that each response ends its attempt after one request.
func (r *rig) expectOutcomes(all ...outcome) {
	r.t.Helper()
	for _, o := range all {
		before := len(r.Requests())
		r.ReplyNext(o.reply)
		if a := r.expect(o.status, o.reason); a.RetryAfter != o.pause || len(r.Requests()) != before+1 {
			r.t.Errorf("%+v: a pause of %v after %d requests", o.reply, a.RetryAfter, len(r.Requests())-before)
		}
	}
}

func after(seconds string, r pushtest.Reply) pushtest.Reply {
	r.Header = http.Header{"Retry-After": {seconds}}
	return r
}

func expectRaw(t *testing.T, p pushtest.Push, want string) {
	t.Helper()
	if string(p.Raw) != want {
		t.Errorf("got  %s\nwant %s", p.Raw, want)
	}
}

func TestLargeNoteLosesItsEntryFirst(t *testing.T) {
	forEachService(t, func(t *testing.T, r *rig) {
		n, withEntry := note(), 0
		n.Body = strings.Repeat("한", 200)
		for size := 0; size < 3200; size += 200 {
			n.Message = json.RawMessage(fmt.Sprintf(`{"text":%q}`, strings.Repeat("x", size)))
			p := r.deliver(n)
			if p.Body != n.Body || p.Payload.Message != nil && len(p.Raw) >= 2800 {
				t.Errorf("an entry of %d bytes: %s", size, p.Raw)
			}
			if p.Payload.Message != nil {
				withEntry++
			}
		}
		if withEntry < 4 || withEntry > 11 {
			t.Errorf("%d of 16 pushes have the entry", withEntry)
		}
		n.Title, n.Body = strings.Repeat("👨‍👩‍👧‍👦", 100), strings.Repeat("🏳️‍🌈\"\x01", 300)
		if p := r.deliver(n); !strings.HasSuffix(p.Body, "…") || strings.ContainsRune(p.Title+p.Body, utf8.RuneError) || p.Payload.Seq != 42 {
			t.Errorf("long texts: %s", p.Raw)
		}
		n.Data = json.RawMessage(fmt.Sprintf("%q", strings.Repeat("x", 5000)))
		if a := r.send(n); a.Status != provider.Failed || !strings.Contains(a.Reason, "too large") {
			t.Errorf("large data: %+v", a)
		}
	})
}

func TestSilentServiceTimesOut(t *testing.T) {
	forEachService(t, func(t *testing.T, r *rig) {
		r.ReplyNext(pushtest.Reply{Hang: true})
		began := time.Now()
		if a := r.expect(provider.Retry, "in time"); !a.TimedOut {
			t.Errorf("%+v", a)
		}
		sim.ExpectTime(t, "the attempt ends", began, provider.Timeout, provider.Timeout)
		r.deliver(note())
	})
}

func TestReasonQuotesNoResponseAndNoRedirectIsFollowed(t *testing.T) {
	forEachService(t, func(t *testing.T, r *rig) {
		const body = `{"reason":"PRIVATE","error":{"status":"PRIVATE","message":"PRIVATE"}}`
		r.ReplyNext(pushtest.Reply{Status: http.StatusTemporaryRedirect, Header: http.Header{"Location": {r.URL + "/elsewhere"}}, Body: body})
		if a := r.send(note()); a != (provider.Answer{Status: provider.Failed, Reason: "HTTP 307"}) {
			t.Errorf("%+v", a)
		}
	})
}

func TestUntrustedCertificateGetsNoPush(t *testing.T) {
	forEachService(t, func(t *testing.T, r *rig) {
		other := certtest.New(t).File(t, t.TempDir())
		r.config.CAFile = other
		for i := range r.config.Apps {
			r.config.Apps[i].CAFile = other
		}
		r.reload().expect(provider.Failed, "certificate is not trusted")
	})
}

func TestBurstOpensFewConnections(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, m := fcmRig(t)
		var all sync.WaitGroup
		for range 50 {
			all.Go(func() { r.expect(provider.Sent, "") })
		}
		all.Wait()
		apple, _ := apnsRig(t)
		for range 50 {
			all.Go(func() { apple.expect(provider.Sent, "") })
		}
		all.Wait()
		if m.Grants() != 1 || r.Connections() > 4 || apple.Connections() > 4 {
			t.Errorf("%d access tokens, %d and %d connections", m.Grants(), r.Connections(), apple.Connections())
		}
	})
}

func TestTagIsOneForUserAndRoom(t *testing.T) {
	tags := map[string]bool{}
	for _, n := range []provider.Note{
		{Namespace: "chat", User: "a", Room: "bc"},
		{Namespace: "chat", User: "a", Room: "bc", Seq: 2, Clear: true},
		{Namespace: "chat", User: "ab", Room: "c"},
		{Namespace: "shop", User: "a", Room: "bc"},
	} {
		tags[n.Tag()] = true
	}
	if len(tags) != 3 || (&provider.Note{User: "a"}).Tag() != "" {
		t.Errorf("%v", tags)
	}
}
