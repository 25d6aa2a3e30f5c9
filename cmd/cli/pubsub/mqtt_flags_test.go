package pubsub

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	mochi "github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// wantFields compares the values, separated by spaces, with want.
func wantFields(t *testing.T, want string, values ...any) {
	t.Helper()
	if got := strings.TrimSuffix(fmt.Sprintln(values...), "\n"); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestPubVersions(t *testing.T) {
	for version, protocol := range map[string]string{"mqttv31": "MQIsdp 3", "311": "MQTT 4", "5": "MQTT 5"} {
		for _, qos := range []string{"0", "1", "2"} {
			t.Run(version+" QoS "+qos, func(t *testing.T) {
				var b packetRecorder
				payload := strings.Repeat("x", 200) // the length needs two bytes
				b.run(t, "", shell.ExitOK, "pub -t a/b -r -k 600 -u al -P pw --will-topic w --will-payload bye --will-qos 2 --will-retain",
					"-V", version, "-q", qos, "-m", payload)
				c, p := b.got[mochi.Connect].Connect, b.got[mochi.Publish]
				wantFields(t, protocol, string(c.ProtocolName), b.version)
				wantFields(t, "600 true al pw", c.Keepalive, c.Clean, string(c.Username), string(c.Password))
				wantFields(t, "w bye 2 true", c.WillTopic, string(c.WillPayload), c.WillQos, c.WillRetain)
				wantFields(t, "a/b true "+qos+" "+payload, p.TopicName, p.FixedHeader.Retain, p.FixedHeader.Qos, string(p.Payload))
				if (c.ClientIdentifier != "") != (b.version == mqtt31) || len(c.ClientIdentifier) > 23 {
					t.Errorf("client id %q", c.ClientIdentifier)
				}
				if _, ok := b.got[mochi.Disconnect]; !ok {
					t.Error("no DISCONNECT; a broker would publish the will")
				}
			})
		}
	}
}

func TestSubVersions(t *testing.T) {
	for _, version := range []string{"31", "311", "5"} {
		t.Run(version, func(t *testing.T) {
			b := packetRecorder{messages: []mochi.Packet{
				{TopicName: "old", FixedHeader: mochi.FixedHeader{Retain: true}},
				{TopicName: "a", Payload: []byte("one"), PacketID: 7, FixedHeader: mochi.FixedHeader{Qos: 1}},
				{TopicName: "b", Payload: []byte("two"), PacketID: 8, FixedHeader: mochi.FixedHeader{Qos: 2}},
				{TopicName: "c"},
			}}
			out, _ := b.run(t, "", shell.ExitOK, "sub -t # -q 2 -R -C 3 -v -F %t,%q,%p --disable-clean-session -i d --will-topic w -V "+version)
			wantFields(t, "a,1,one\nb,2,two\nc,0,\n", out)
			filter := b.got[mochi.Subscribe].Filters[0]
			wantFields(t, "false # 2", b.got[mochi.Connect].Connect.Clean, filter.Filter, filter.Qos)
			wantFields(t, "7 8 8", b.got[mochi.Puback].PacketID, b.got[mochi.Pubrec].PacketID, b.got[mochi.Pubcomp].PacketID)
		})
	}
}

func TestSubRefusedV3(t *testing.T) {
	_, errOut := (&packetRecorder{connackCode: 5}).run(t, "", shell.ExitFailure, "sub -t x -V 311")
	wantFields(t, "madang: login refused: not authorized (0x05)\n", errOut)
	_, errOut = (&packetRecorder{subackCode: 0x80}).run(t, "", shell.ExitFailure, "sub -t x -V 311")
	wantFields(t, "madang: subscription to x refused: MQTT 3 gives no reason; use -V 5 to see it (0x80)\n", errOut)
}

func TestPubSources(t *testing.T) {
	file := filepath.Join(t.TempDir(), "payload")
	if err := os.WriteFile(file, []byte("a\x00\nb\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for flag, want := range map[string]string{"--file=" + file: "a\x00\nb\n", "-s": "c\nd\n", "-n": ""} {
		var b packetRecorder
		b.run(t, "c\nd\n", shell.ExitOK, "pub -t x", flag)
		wantFields(t, "x "+want, b.got[mochi.Publish].TopicName, string(b.got[mochi.Publish].Payload))
	}
	new(packetRecorder).run(t, "", shell.ExitFailure, "pub -t x -s")
	new(packetRecorder).run(t, "", shell.ExitFailure, "pub -t x", "-f", file+".missing")
	for limit, fits := range map[int]bool{2: false, 3: true} {
		if _, err := readPayload(strings.NewReader("abc"), limit); (err == nil) != fits {
			t.Errorf("limit %d: %v", limit, err)
		}
	}
}

func TestPubDebug(t *testing.T) {
	const want = `Client d sending CONNECT
Client d received CONNACK (0)
Client d sending PUBLISH (d0, q1, r0, m1, 'x', ... (2 bytes))
Client d received PUBACK (Mid: 1, RC:0)
Client d sending DISCONNECT
`
	for _, version := range []string{"311", "5"} {
		out, _ := new(packetRecorder).run(t, "", shell.ExitOK, "pub -d -k 600 -i d -u al -P secret -t x -m hi -V "+version)
		wantFields(t, want, out)
	}
}

func TestPubSubUsage(t *testing.T) {
	for _, tt := range []struct{ line, want string }{
		{"pub -n -s", "give either"},
		{"pub -n stray", "accepts 0 arg(s)"},
		{"pub -n -V 4", "-V must be"},
		{"pub -n -V 311 --cid c", "--cid needs MQTT 5"},
		{"pub -n -V 311 -P pw", "without a user name"},
		{"pub -n --will-retain", "give --will-topic"},
		{"pub -n --will-topic #", "must not contain"},
		{"pub -n --will-topic w --will-qos 3", "--will-qos must be"},
		{"pub -n --will-topic " + strings.Repeat("w", 1<<16), "at most 65535 bytes"},
		{"pub -n -D will content-type a", "give --will-topic"},
		{"pub -n -D publish content-type a -V 31", "-D needs MQTT 5"},
		{"pub -n -D publish", "must be followed by"},
		{"pub -n -D publish -D will content-type a", "must be followed by"},
		{"pub -n -D publish topic-alias 0", "between 1 and 65535"},
		{"pub -n -D publish topic-alias 65536", "between 1 and 65535"},
		{"pub -n -D publish receive-maximum 1", "the name must be"},
		{"pub -n -D connect authentication-method m", "use mosquitto_pub"},
		{"pub -n --repeat=2", "--repeat is not supported; use mosquitto_pub for this"},
		{"pub -n -D publish content-type a -x 1", "-x is not supported; use mosquitto_pub for this"},
		{"pub -n --pretty", "unknown flag"},
		{"sub -vN", "-N is not supported; use mosquitto_sub for this"},
		{"sub -D publish content-type a", "the packet must be"},
		{"sub -F %z", "%z is not a valid sequence"},
		{"sub --insecure", "--insecure asks for TLS"},
	} {
		var b packetRecorder
		if _, errOut := b.run(t, "", shell.ExitUsage, tt.line+" -t x"); !strings.Contains(errOut, tt.want) || len(b.got) > 0 {
			t.Errorf("%.60s: %d packets, stderr %q", tt.line, len(b.got), errOut)
		}
	}
}
