package publish_test

import (
	"testing"

	"github.com/madang-chat/madang/chat/chattest"
	"github.com/madang-chat/madang/chat/publish"
)

func benchmarkDecide(b *testing.B, token, topic, payload string) {
	rules, _ := chattest.NewRules(b)
	p := publish.Packet{
		From: chattest.As(token), Device: "web-1", Topic: topic, Payload: []byte(payload), PacketID: 1, Epoch: 1,
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, bad := rules.Decide(&p); bad != nil {
			b.Fatal(bad)
		}
	}
}

const line = "hello there, this is a line of chat as people write it to each other"

// BenchmarkDecideText measures the most frequent publish: QoS 1, text, from a user.
func BenchmarkDecideText(b *testing.B) { benchmarkDecide(b, "bob", "chat/rooms/pub/send", line) }

func BenchmarkDecideEnvelope(b *testing.B) {
	benchmarkDecide(b, "bob", "chat/rooms/pub/send", `{"cid":"c-7f3","data":{"text":"`+line+`"}}`)
}

func BenchmarkDecideGuest(b *testing.B) { benchmarkDecide(b, "guest~1", "chat/rooms/open/send", line) }

func BenchmarkDecideLive(b *testing.B) {
	benchmarkDecide(b, "bob", "chat/rooms/pub/live/typing/bob", `{"on":true}`)
}
