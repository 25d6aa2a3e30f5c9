package provider_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestAPNsRequest(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, _ := apnsRig(t)
		expectHeaders := func(p pushtest.Push, want string) {
			t.Helper()
			if got := p.Header.Get("apns-priority") + " " + p.Header.Get("apns-expiration") + " " + p.Tag; got != want {
				t.Errorf("priority, expiration and collapse id are %q, want %q", got, want)
			}
		}
		p, tag := r.deliver(note()), note().Tag()
		expectRaw(t, p, `{"aps":{"alert":{"title":"Club","body":"Ann: <hi>"},"badge":3,"sound":"default","thread-id":"`+tag+
			`","mutable-content":1},"madang":`+notePayload+`}`)
		expectHeaders(p, fmt.Sprint("10 ", time.Now().Add(time.Hour).Unix(), " ", tag))

		p = r.deliver(&provider.Note{Clear: true, Namespace: "chat", User: "bob", Room: "club", Seq: 42, TTL: time.Hour})
		expectRaw(t, p, `{"aps":{"badge":0,"content-available":1},"madang":{"type":"clear","namespace":"chat","user":"bob","room":"club","seq":42,"badge":0}}`)
		expectHeaders(p, "5 0 ")
	})
}

func TestAPNsAnswers(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, _ := apnsRig(t)
		each := func(code int, status provider.Status, pause time.Duration, reasons string) {
			t.Helper()
			for reason := range strings.FieldsSeq(reasons) {
				r.expectOutcomes(outcome{pushtest.APNsError(code, reason), status, fmt.Sprint("HTTP ", code, " ", reason), pause})
			}
		}
		each(400, provider.Suspend, 0, "BadDeviceToken DeviceTokenNotForTopic")
		each(400, provider.Retry, 0, "IdleTimeout")
		each(400, provider.Failed, 0, `BadCollapseId BadExpirationDate BadMessageId BadPriority BadTopic DuplicateHeaders InvalidPushType
			MissingDeviceToken MissingTopic PayloadEmpty TopicDisallowed`)
		each(403, provider.Failed, 0, `BadCertificate BadCertificateEnvironment Forbidden InvalidProviderToken MissingProviderToken
			UnrelatedKeyIdInToken BadEnvironmentKeyIdInToken BadEnvironmentKeyInToken`)
		each(404, provider.Failed, 0, "BadPath")
		each(405, provider.Failed, 0, "MethodNotAllowed")
		each(413, provider.Failed, 0, "PayloadTooLarge")
		each(429, provider.Retry, 0, "TooManyRequests TooManyProviderTokenUpdates")
		each(500, provider.Retry, 15*time.Minute, "InternalServerError")
		each(503, provider.Retry, 15*time.Minute, "ServiceUnavailable Shutdown")
		r.expectOutcomes(
			outcome{after("30", pushtest.APNsError(503, "Shutdown")), provider.Retry, "Shutdown", 30 * time.Second},
			outcome{pushtest.APNsGone("Unregistered", sim.Start.Add(time.Millisecond)), provider.Dead, "Unregistered", 0},
			outcome{pushtest.APNsGone("ExpiredToken", sim.Start.Add(time.Hour)), provider.Dead, "ExpiredToken", 0},
			outcome{pushtest.APNsGone("Unregistered", sim.Start), provider.Failed, "the token stays", 0},
		)
		r.token = "../../elsewhere"
		r.expect(provider.Suspend, "hexadecimal")
	})
}

func TestAPNsTokenIsRenewedAfter40Minutes(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, m := apnsRig(t)
		m.LimitsUpdates = true
		signed := func() string { return r.deliver(note()).Header.Get("Authorization") }
		first := signed()
		sim.Sleep(t, time.Minute)
		if r.reload(); signed() != first {
			t.Error("a new JWT after a reload")
		}
		sim.Sleep(t, 38*time.Minute)
		if signed() != first || r.Connections() != 2 {
			t.Errorf("a new JWT after 39 minutes, or %d connections", r.Connections())
		}
		sim.Sleep(t, time.Minute)
		if signed() == first {
			t.Error("the same JWT after 40 minutes")
		}
	})
}

func TestExpiredAPNsTokenIsReplacedOnce(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, _ := apnsRig(t)
		expired := pushtest.APNsError(403, "ExpiredProviderToken")
		r.ReplyNext(expired)
		r.expect(provider.Sent, "")
		if got := r.Requests(); len(got) != 2 || got[0].Header.Get("Authorization") == got[1].Header.Get("Authorization") {
			t.Errorf("%d requests, or the same JWT", len(got))
		}
		r.ReplyNext(expired, expired)
		r.expect(provider.Failed, "ExpiredProviderToken: check the node's clock")
	})
}

func TestWrongAPNsAccountIsExplained(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, _ := apnsRig(t)
		app := &r.config.Apps[0]
		app.Topic = "com.example.other"
		r.reload().expect(provider.Suspend, "bundle id")
		app.KeyFile = pushtest.NewAPNs(t).KeyFile
		r.reload().expect(provider.Failed, "InvalidProviderToken: key_file, key_id and team_id")
	})
}
