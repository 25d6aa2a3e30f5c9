package pubsub

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/paho"
	mochi "github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

func TestSubFormat(t *testing.T) {
	now := time.Date(2023, 1, 1, 15, 4, 5, 6000, time.FixedZone("KST", 9*3600))
	bare := &paho.Publish{Topic: "a", Properties: &paho.PublishProperties{}}
	full := &paho.Publish{Topic: "a/b", Payload: []byte("[ 1]"), QoS: 1, Retain: true, PacketID: 3}
	full.Properties = &paho.PublishProperties{
		ContentType: "c", CorrelationData: []byte("d"), ResponseTopic: "r", MessageExpiry: new(uint32(9)),
		PayloadFormat: new(byte(0)), SubscriptionIdentifier: new(7), User: paho.UserProperties{{Key: "k", Value: "1"}, {Key: "k", Value: "2"}},
	}
	const start = `{"tst":"2023-01-01T15:04:05.000006+0900","topic":`
	const fullStart = start + `"a/b","qos":1,"retain":1,"payloadlen":4,"mid":3,"properties":{"payload-format-indicator":0,` +
		`"message-expiry-interval":9,"content-type":"c","response-topic":"r","correlation-data":"d",` +
		`"subscription-identifier":7,"user-properties":{"k":"1","k":"2"}},"payload":`
	for _, tt := range []struct {
		message      *paho.Publish
		format, want string
	}{
		{full, "%t %p %x %X %l %q %r %m", "a/b [ 1] 5b20315d 5B20315D 4 1 1 3"},
		{full, "%C %D %E %F %R %S %P", "c d 9 0 r 7 k:1 k:2"},
		{full, "%5t|%-5t|%05t|%3.1t|%03l|%-03l|%3q|%2.2p", "  a/b|a/b  |  a/b|  a|004|4  |1|[ 1]"},
		{full, "%j", fullStart + `"[ 1]"}`},
		{full, "%J", fullStart + `[1]}`},
		{bare, "%J", start + `"a","qos":0,"retain":0,"payloadlen":0,"payload":null}`},
		{bare, "%A%C%D%E%F%R%S%P|%2E|%02E", "|  |00"},
		{bare, `é%%@@\\\0\e\n`, "é%@\\\x00\x1b\n"},
		{bare, "%I %U @s.@N", "2023-01-01T15:04:05+0900 1672553045.000006000 1672553045.000006000"},
		{bare, "@F @T @Z @C @g @G @V @U @W @u @w @k @l", "2023-01-01 15:04:05 KST 20 22 2022 52 01 00 7 0 15  3"},
	} {
		format, err := parseFormat(tt.format)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := format.render(tt.message, now); err != nil || string(got) != tt.want {
			t.Errorf("%s gives %q, %v; want %q", tt.format, got, err, tt.want)
		}
	}
	for _, text := range []string{"", "%", "@", `\`, "%5", "%5.t", "%99999t", "%é", "@Q", `\q`} {
		if _, err := parseFormat(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestSubContinuesAfterInvalidJSON(t *testing.T) {
	b := packetRecorder{messages: []mochi.Packet{{TopicName: "a", Payload: []byte("text")}, {TopicName: "b", Payload: []byte("1")}}}
	out, errOut := b.run(t, "", shell.ExitOK, "sub -t # -C 2 -F %J")
	if !json.Valid([]byte(out)) || !strings.Contains(errOut, "is not JSON") {
		t.Errorf("stdout %q, stderr %q", out, errOut)
	}
}

// FuzzFormatFlag checks that every accepted format can be rendered, and that %j always gives JSON.
func FuzzFormatFlag(f *testing.F) {
	for _, s := range []string{"%j", "%J", `%-08.3t @Y\n`, "%"} {
		f.Add(s, "\xff\"")
	}
	f.Fuzz(func(t *testing.T, text, value string) {
		format, err := parseFormat(text)
		if err != nil {
			return
		}
		m := &paho.Publish{Topic: value, Payload: []byte(value), Properties: &paho.PublishProperties{}}
		m.Properties.User.Add(value, value)
		line, err := format.render(m, time.Time{})
		if err != nil && !strings.Contains(text, "J") || text == "%j" && !json.Valid(line) {
			t.Errorf("%q gives %q, %v", text, line, err)
		}
	})
}
