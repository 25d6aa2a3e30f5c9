package pubsub

import (
	"strings"
	"testing"

	mochi "github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

func TestPubProperties(t *testing.T) {
	for _, debug := range []string{"--debug=false", "--debug"} {
		var b packetRecorder
		b.run(t, "", shell.ExitOK, `pub -D PUBLISH user-property k -1 -t x --property publish user-property k --help --cid c
-D publish content-type text -D publish correlation-data id -D publish response-topic r -m -D
-D publish message-expiry-interval 9 -D publish payload-format-indicator 1 -D publish topic-alias 2
-D connect session-expiry-interval 3 -D connect receive-maximum 4 -D connect maximum-packet-size 500
-D connect request-response-information 1 -D connect user-property a b
--will-topic w -D will will-delay-interval 6 -D disconnect reason-string done`, debug)
		p := b.got[mochi.Publish].Properties
		wantFields(t, "-D [{k -1} {k --help} {cid c}]", string(b.got[mochi.Publish].Payload), p.User)
		wantFields(t, "text id r", p.ContentType, string(p.CorrelationData), p.ResponseTopic)
		wantFields(t, "9 1 2", p.MessageExpiryInterval, p.PayloadFormat, p.TopicAlias)
		p = b.got[mochi.Connect].Properties
		wantFields(t, "3 4 500 1 [{a b}]", p.SessionExpiryInterval, p.ReceiveMaximum, p.MaximumPacketSize, p.RequestResponseInfo, p.User)
		wantFields(t, "6", b.got[mochi.Connect].Connect.WillProperties.WillDelayInterval)
		wantFields(t, "done", b.got[mochi.Disconnect].Properties.ReasonString)
	}
}

func TestSubProperties(t *testing.T) {
	alias := mochi.Properties{TopicAlias: 1, TopicAliasFlag: true}
	b := packetRecorder{messages: []mochi.Packet{{TopicName: "a", Properties: alias}, {Properties: alias}}}
	out, _ := b.run(t, "", shell.ExitOK, "sub -t a -C 2 -F %t%A -D connect topic-alias-maximum 5 -D subscribe subscription-identifier 7")
	wantFields(t, "a1\na1\n", out)
	wantFields(t, "5 [7]", b.got[mochi.Connect].Properties.TopicAliasMaximum, b.got[mochi.Subscribe].Properties.SubscriptionIdentifier)
}

func TestPubHelpAfterProperty(t *testing.T) {
	if out, _ := command(t, "", shell.ExitOK, "pub", "-D", "publish", "content-type", "a", "--help"); !strings.Contains(out, "Usage:") {
		t.Errorf("stdout %q", out)
	}
}

// FuzzPropertyFlag checks that an accepted -D consumes two or three arguments.
func FuzzPropertyFlag(f *testing.F) {
	for _, s := range []string{"", "user-property k", "user-property k v -t", "topic-alias -1", "receive-maximum 1"} {
		f.Add("publish", s)
		f.Add("connect", s)
	}
	f.Fuzz(func(t *testing.T, packet, line string) {
		args := strings.Split(line, " ")
		rest, err := newClientFlags("connect", "publish", "will").properties.parseProperty(packet, args)
		if used := len(args) - len(rest); err == nil && used != 2 && used != 3 {
			t.Errorf("%q leaves %q", args, rest)
		}
	})
}
