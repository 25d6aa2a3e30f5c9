package provider_test

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestWebPushRequest(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, _ := webPushRig(t)
		p := r.deliver(note())
		expectRaw(t, p, `{"web_push":8030,"app_badge":3,"notification":{"title":"Club","body":"Ann: <hi>","tag":"`+note().Tag()+
			`","navigate":"https://chat.example.com/#club","app_badge":3,"data":`+notePayload+`}}`)
		if got := p.Header.Get("TTL"); got != "3600" {
			t.Errorf("TTL is %s", got)
		}
		if a := r.send(&provider.Note{Clear: true, Room: "club"}); a.Status != provider.Skipped || len(r.Requests()) != 1 {
			t.Errorf("a clear: %+v", a)
		}
	})
}

func TestWebPushAnswers(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, m := webPushRig(t)
		status := func(n int) pushtest.Reply { return pushtest.Reply{Status: n} }
		r.expectOutcomes(
			outcome{status(200), provider.Sent, "", 0},
			outcome{status(202), provider.Sent, "", 0},
			outcome{status(400), provider.Failed, "HTTP 400", 0},
			outcome{status(401), provider.Failed, "VAPID", 0},
			outcome{status(404), provider.Dead, "subscribe again", 0},
			outcome{status(410), provider.Dead, "subscribe again", 0},
			outcome{status(413), provider.Failed, "HTTP 413", 0},
			outcome{after("3", status(406)), provider.Retry, "HTTP 406", 3 * time.Second},
			outcome{status(408), provider.Retry, "HTTP 408", 0},
			outcome{status(429), provider.Retry, "HTTP 429", 0},
			outcome{after("7", status(429)), provider.Retry, "HTTP 429", 7 * time.Second},
			outcome{status(500), provider.Retry, "HTTP 500", 0},
			outcome{after("9", status(503)), provider.Retry, "HTTP 503", 9 * time.Second},
		)
		key, _ := r.set.VAPIDKey()
		m.RestrictTo(key)
		r.expect(provider.Sent, "")
		m.RestrictTo("another")
		r.expect(provider.Failed, "HTTP 403: the service refused the VAPID key")
		r.token = "stored before Web Push was turned on"
		r.expect(provider.Suspend, "the token is invalid")
	})
}

func TestVAPIDIsSignedOnceForHoursAndForEachOrigin(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, _ := webPushRig(t)
		signed := func() string { return r.deliver(note()).Header.Get("Authorization") }
		first := signed()
		sim.Sleep(t, 5*time.Hour)
		if r.reload(); signed() != first {
			t.Error("a new JWT after 5 hours and a reload")
		}
		sim.Sleep(t, 2*time.Hour)
		if signed() == first {
			t.Error("the same JWT after 7 hours")
		}
		other := pushtest.NewWebPush(t) // it checks aud
		r.Server, r.token = other.Server, other.Token("phone")
		signed()
	})
}

// The guard works on real sockets, where names are resolved.
func TestPrivateEndpointIsNotDialled(t *testing.T) {
	r, _ := webPushRig(t)
	set, err := provider.Open(provider.Config{Contact: r.config.Contact, Secret: r.config.Secret, CAFile: r.CAFile}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"127.0.0.1", "localhost", "[::ffff:127.0.0.1]"} {
		a := set.Find("chat", provider.WebPush).Send(t.Context(), strings.Replace(r.token, "127.0.0.1", host, 1), 0, note())
		if a.Status != provider.Failed || !strings.Contains(a.Reason, "allow_private") || strings.Contains(a.Reason, "127") {
			t.Errorf("%s: %+v", host, a)
		}
	}
	if r.Connections() != 0 {
		t.Errorf("%d connections", r.Connections())
	}
	r.deliver(note()) // with allow_private
}
