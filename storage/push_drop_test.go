package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestDeadPushTokenStaysIfItWasSetAgain(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	set := func(device, token string) int64 {
		l.now++
		return l.done(&command.SetPush{Session: deviceOf("ann", device), Provider: "fcm", Token: token}).TS
	}
	drop := func(provider, token string, at int64, want string) {
		t.Helper()
		l.done(&command.DropPush{Key: UserKey{NS: "chat", User: "ann"}, Provider: provider, Token: token, At: at})
		if got := pushesOf(t, l, "ann"); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	tablet, first, again := set("tablet", "b"), set("phone", "a"), set("phone", "a")
	drop("fcm", "a", first, "ann/tablet=b ann/phone=a")
	drop("apns", "a", again, "ann/tablet=b ann/phone=a")
	drop("fcm", "b", again, "ann/tablet=b ann/phone=a")
	drop("fcm", "a", again, "ann/tablet=b")
	drop("fcm", "b", tablet, "")
}

func TestSubscriptionIsKnownByItsEndpoint(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	const first, other, second = `{"endpoint":"https://a/1","link":"x"}`, `{"endpoint":"https://a/12"}`, `{"link":"y","endpoint":"https://a/1"}`
	l.done(&command.SetPush{Session: deviceOf("ann", "shared"), Provider: "webpush", Token: first})
	l.done(&command.SetPush{Session: deviceOf("ann", "own"), Provider: "webpush", Token: other})
	l.done(&command.SetPush{Session: deviceOf("bob", "shared"), Provider: "webpush", Token: second})
	if got := pushesOf(t, l, "ann", "bob"); got != "ann/own="+other+" bob/shared="+second {
		t.Error(got)
	}
}
