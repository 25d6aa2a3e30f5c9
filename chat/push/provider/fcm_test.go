package provider_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestFCMRequest(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, _ := fcmRig(t)
		tag := note().Tag()
		form := func(data, android, apple string) string {
			return fmt.Sprintf(`{"message":{"token":%q,"data":{%s},"android":{%s},"apns":{%s}}}`, r.token, data, android, apple)
		}
		apple := fmt.Sprintf(`"headers":{"apns-collapse-id":%[1]q,"apns-expiration":"%[2]d","apns-priority":"10","apns-push-type":"alert"},`+
			`"payload":{"aps":{"alert":{"title":"Club","body":"Ann: <hi>"},"badge":3,"sound":"default","thread-id":%[1]q,"mutable-content":1}}`,
			tag, time.Now().Add(time.Hour).Unix())
		expectRaw(t, r.deliver(note()), form(fmt.Sprintf(`"madang":%q`, notePayload),
			`"priority":"high","ttl":"3600s","notification":{"title":"Club","body":"Ann: <hi>","tag":"`+tag+`","channel_id":"messages"}`, apple))

		r.config.Apps[0].AppDisplays = true
		expectRaw(t, r.reload().deliver(note()),
			form(fmt.Sprintf(`"badge":"3","channelId":"messages","madang":%q,"message":"Ann: <hi>","tag":%q,"title":"Club"`, notePayload, tag),
				`"priority":"high","ttl":"3600s"`, apple))

		expectRaw(t, r.deliver(&provider.Note{Clear: true, Namespace: "chat", User: "bob", Room: "club", Seq: 42, TTL: 1000 * time.Hour}),
			form(fmt.Sprintf(`"madang":%q`, `{"type":"clear","namespace":"chat","user":"bob","room":"club","seq":42,"badge":0}`),
				`"priority":"normal","ttl":"2419200s"`,
				`"headers":{"apns-expiration":"0","apns-priority":"5","apns-push-type":"alert"},"payload":{"aps":{"badge":0,"content-available":1}}`))
	})
}

func TestFCMAnswers(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, _ := fcmRig(t)
		refusal := pushtest.FCMError
		r.expectOutcomes(
			outcome{refusal(404, "NOT_FOUND", "UNREGISTERED"), provider.Dead, "HTTP 404 UNREGISTERED", 0},
			outcome{refusal(404, "NOT_FOUND", ""), provider.Failed, "project_id", 0},
			outcome{pushtest.Reply{Status: 404, Body: "<html>UNREGISTERED"}, provider.Failed, "HTTP 404", 0},
			outcome{refusal(400, "INVALID_ARGUMENT", "INVALID_ARGUMENT"), provider.Suspend, "INVALID_ARGUMENT", 0},
			outcome{refusal(400, "INVALID_ARGUMENT", ""), provider.Suspend, "INVALID_ARGUMENT", 0},
			outcome{refusal(400, "UNKNOWN", "UNSPECIFIED_ERROR"), provider.Failed, "UNSPECIFIED_ERROR", 0},
			outcome{refusal(403, "PERMISSION_DENIED", "SENDER_ID_MISMATCH"), provider.Suspend, "another Firebase project", 0},
			outcome{refusal(403, "PERMISSION_DENIED", ""), provider.Failed, "enable", 0},
			outcome{refusal(401, "UNAUTHENTICATED", "THIRD_PARTY_AUTH_ERROR"), provider.Failed, "APNs key", 0},
			outcome{refusal(429, "RESOURCE_EXHAUSTED", "QUOTA_EXCEEDED"), provider.Retry, "QUOTA_EXCEEDED", time.Minute},
			outcome{after("5", refusal(429, "RESOURCE_EXHAUSTED", "QUOTA_EXCEEDED")), provider.Retry, "QUOTA_EXCEEDED", 5 * time.Second},
			outcome{refusal(500, "INTERNAL", "INTERNAL"), provider.Retry, "INTERNAL", 10 * time.Second},
			outcome{refusal(503, "UNAVAILABLE", "UNAVAILABLE"), provider.Retry, "UNAVAILABLE", 10 * time.Second},
			outcome{after("120", refusal(503, "UNAVAILABLE", "UNAVAILABLE")), provider.Retry, "UNAVAILABLE", 2 * time.Minute},
		)
	})
}

func TestAccessTokenIsRenewedBeforeItExpires(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, m := fcmRig(t)
		for _, step := range []struct {
			wait   time.Duration
			grants int
		}{{0, 1}, {54 * time.Minute, 1}, {2 * time.Minute, 2}} {
			sim.Sleep(t, step.wait)
			if r.deliver(note()); m.Grants() != step.grants {
				t.Errorf("%d access tokens after %v", m.Grants(), time.Since(sim.Start))
			}
		}
	})
}

func TestRefusedAccessTokenIsReplacedOnce(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, m := fcmRig(t)
		r.deliver(note())
		m.RevokeAccess(pushtest.Reply{})
		r.deliver(note())
		refusal := pushtest.FCMError(401, "UNAUTHENTICATED", "")
		r.ReplyNext(refusal, refusal)
		if r.expect(provider.Failed, "HTTP 401 UNAUTHENTICATED"); m.Grants() != 3 {
			t.Errorf("%d access tokens", m.Grants())
		}
	})
}

func TestFailedGrantIsNotRepeatedForEachPush(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		r, m := fcmRig(t)
		for i, o := range []outcome{
			{reply: pushtest.Reply{Status: 400, Body: `{"error":"invalid_grant"}`}, status: provider.Failed, reason: "no access token: HTTP 400: check that the key"},
			{reply: pushtest.Reply{Status: 503}, status: provider.Retry, reason: "no access token: HTTP 503"},
			{reply: pushtest.Reply{Status: 200, Body: "{}"}, status: provider.Retry, reason: "no access token"},
			{status: provider.Sent},
		} {
			m.RevokeAccess(o.reply)
			r.expect(o.status, o.reason)
			if r.expect(o.status, o.reason); m.Grants() != i+1 {
				t.Errorf("%d requests for an access token, want %d", m.Grants(), i+1)
			}
			sim.Sleep(t, 10*time.Second)
		}
	})
}
