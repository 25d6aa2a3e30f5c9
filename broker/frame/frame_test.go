package frame

import (
	"bytes"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/storage"
)

// decode reads a packet with the codec of mochi-mqtt.
func decode(t *testing.T, b []byte, version byte) packets.Packet {
	t.Helper()
	pk := packets.Packet{ProtocolVersion: version}
	if err := pk.FixedHeader.Decode(b[0]); err != nil {
		t.Fatal(err)
	}
	body := bytes.NewReader(b[1:])
	n, _, err := packets.DecodeLength(body)
	if err != nil || n != body.Len() {
		t.Fatalf("length %d of %d, %v", n, body.Len(), err)
	}
	pk.FixedHeader.Remaining = n
	read := pk.PublishDecode
	switch pk.FixedHeader.Type {
	case packets.Puback:
		read = pk.PubackDecode
	case packets.Disconnect:
		read = pk.DisconnectDecode
	}
	if err := read(b[len(b)-n:]); err != nil {
		t.Fatal(err)
	}
	return pk
}

// TestPublish checks that a client reads every part of a PUBLISH, and that the packet id is where Frame says.
func TestPublish(t *testing.T) {
	for _, version := range []byte{4, V5} {
		for qos := range byte(2) {
			p := Publish{
				Topic: "chat/rooms/lobby/msg/text", Payload: bytes.Repeat([]byte("x"), 200), QoS: qos, Dup: qos > 0, Retain: true,
				IDs: []uint32{7, 300}, Correlation: []byte("c"), Expiry: 9, Text: true,
				User: AppendEntryProperties(nil, &storage.Entry{Seq: 5, TS: 6, User: "ann"}),
			}
			f := p.Encode([]byte("before")[:0], version)
			if (f.PacketID > 0) != (qos > 0) {
				t.Errorf("QoS %d: packet id at %d", qos, f.PacketID)
			}
			if qos > 0 {
				f.Bytes[f.PacketID+1] = 42
			}
			got := decode(t, f.Bytes, version)
			h := got.FixedHeader
			if got.TopicName != p.Topic || !bytes.Equal(got.Payload, p.Payload) || got.PacketID != 42*uint16(qos) ||
				h.Qos != qos || h.Dup != p.Dup || !h.Retain {
				t.Errorf("version %d, QoS %d: got %+v", version, qos, got)
			}
			if version != V5 {
				continue
			}
			user := []packets.UserProperty{{Key: "seq", Val: "5"}, {Key: "ts", Val: "6"}, {Key: "from", Val: "ann"}}
			props := got.Properties
			if len(props.SubscriptionIdentifier) != 2 || props.SubscriptionIdentifier[1] != 300 || string(props.CorrelationData) != "c" ||
				props.MessageExpiryInterval != 9 || props.PayloadFormat != 1 || len(props.User) != 3 || props.User[2] != user[2] {
				t.Errorf("properties %+v", props)
			}
		}
	}
}

// TestAckFits checks that an acknowledgement leaves out what the client cannot take, and never its reason code.
func TestAckFits(t *testing.T) {
	for _, c := range []struct {
		version byte
		limit   uint32
		why     string
	}{{4, 0, ""}, {V5, 0, "too long"}, {V5, 8, ""}} {
		got := decode(t, AppendAck(nil, TypePuback, 7, c.version, ReasonQuota, "too long", 3, c.limit), c.version)
		reason := byte(ReasonQuota)
		if c.version < V5 {
			reason = 0
		}
		if got.PacketID != 7 || got.ReasonCode != reason || got.Properties.ReasonString != c.why {
			t.Errorf("version %d, limit %d: got %+v", c.version, c.limit, got)
		}
	}
}

// TestDisconnect checks the reason and the server reference of a DISCONNECT.
func TestDisconnect(t *testing.T) {
	for _, to := range []string{"", "other:1883"} {
		got := decode(t, Disconnect(ReasonUseAnother, to, ""), V5)
		if got.ReasonCode != ReasonUseAnother || got.Properties.ServerReference != to {
			t.Errorf("got %+v", got)
		}
	}
}
