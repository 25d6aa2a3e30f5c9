// Package frame encodes the packets that the broker writes itself: PUBLISH, acknowledgements and DISCONNECT. The codec of
// mochi-mqtt encodes the rest, which is sent once per connection or subscription.
package frame

import (
	"encoding/binary"
	"strconv"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/storage"
)

// Types of control packets (MQTT 5, 2.1.2), as the upper bits of the first byte.
const (
	TypeConnect     = 1 << 4
	TypePublish     = 3 << 4
	TypePuback      = 4 << 4
	TypePubrec      = 5 << 4
	TypePubrel      = 6 << 4
	TypePubcomp     = 7 << 4
	TypeSubscribe   = 8 << 4
	TypeUnsubscribe = 10 << 4
	TypePingreq     = 12 << 4
	TypePingresp    = 13 << 4
	TypeDisconnect  = 14 << 4
	TypeAuth        = 15 << 4
	TypeMask        = 0xf0

	flagDup    = 1 << 3
	flagRetain = 1

	FlagsPubrel = 2 // the lower bits of PUBREL, SUBSCRIBE and UNSUBSCRIBE
)

// Properties of MQTT 5 (2.2.2.2) that the broker writes.
const (
	propPayloadFormat  = 0x01
	propMessageExpiry  = 0x02
	propContentType    = 0x03
	propResponseTopic  = 0x08
	propCorrelation    = 0x09
	propSubscriptionID = 0x0b
	propReasonString   = 0x1f
	propTopicAlias     = 0x23
	propUser           = 0x26
)

// V5 is the protocol version of MQTT 5 in a CONNECT.
const V5 = 5

// Frame is an encoded PUBLISH. Only the two bytes of the packet id differ between clients.
type Frame struct {
	Bytes    []byte
	PacketID int // offset of the packet id, 0 = QoS 0
	Payload  int // its size

	MayCompress bool // see Publish
}

// Topic returns the topic of the PUBLISH.
func (f *Frame) Topic() string {
	b := f.Bytes[1:]
	for b[0] >= 0x80 { // the Remaining Length
		b = b[1:]
	}
	n := int(binary.BigEndian.Uint16(b[1:]))
	return string(b[3 : 3+n])
}

// Publish has the parts of a PUBLISH to a client.
type Publish struct {
	Topic       string
	Payload     []byte
	QoS         byte
	Dup, Retain bool
	IDs         []uint32 // subscription identifiers
	Correlation []byte
	Expiry      uint32 // seconds, 0 = none
	Text        bool   // Payload is UTF-8
	Alias       uint16 // 0 = none
	User        []byte // further properties, encoded
	MayCompress bool   // Payload contains no secret, which the compressed length could reveal
}

func appendVarint(b []byte, n int) []byte {
	for n >= 0x80 {
		b = append(b, byte(n)|0x80)
		n >>= 7
	}
	return append(b, byte(n))
}

func varintLen(n int) int {
	switch {
	case n < 1<<7:
		return 1
	case n < 1<<14:
		return 2
	case n < 1<<21:
		return 3
	}
	return 4
}

func appendUTF8(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(s))), s...)
}

func appendUserProperty(b []byte, name, value string) []byte {
	return appendUTF8(appendUTF8(append(b, propUser), name), value)
}

// Encode appends the packet to dst for a client of the given protocol version.
func (p *Publish) Encode(dst []byte, version byte) Frame {
	first := TypePublish | p.QoS<<1
	if p.Dup {
		first |= flagDup
	}
	if p.Retain {
		first |= flagRetain
	}
	remaining := 2 + len(p.Topic) + len(p.Payload)
	if p.QoS > 0 {
		remaining += 2
	}
	props := 0
	if version == V5 {
		props = p.propertyBytes()
		remaining += varintLen(props) + props
	}
	dst = appendVarint(append(dst, first), remaining)
	dst = appendUTF8(dst, p.Topic)
	pid := 0
	if p.QoS > 0 {
		pid = len(dst)
		dst = append(dst, 0, 0)
	}
	if version == V5 {
		dst = p.appendProperties(appendVarint(dst, props))
	}
	return Frame{Bytes: append(dst, p.Payload...), PacketID: pid, Payload: len(p.Payload), MayCompress: p.MayCompress}
}

func (p *Publish) propertyBytes() int {
	n := len(p.User)
	if p.Text {
		n += 2
	}
	if p.Alias > 0 {
		n += 3
	}
	if p.Expiry > 0 {
		n += 5
	}
	if p.Correlation != nil {
		n += 3 + len(p.Correlation)
	}
	for _, id := range p.IDs {
		n += 1 + varintLen(int(id))
	}
	return n
}

func (p *Publish) appendProperties(b []byte) []byte {
	if p.Text {
		b = append(b, propPayloadFormat, 1)
	}
	if p.Alias > 0 {
		b = binary.BigEndian.AppendUint16(append(b, propTopicAlias), p.Alias)
	}
	if p.Expiry > 0 {
		b = binary.BigEndian.AppendUint32(append(b, propMessageExpiry), p.Expiry)
	}
	if p.Correlation != nil {
		b = binary.BigEndian.AppendUint16(append(b, propCorrelation), uint16(len(p.Correlation)))
		b = append(b, p.Correlation...)
	}
	for _, id := range p.IDs {
		b = appendVarint(append(b, propSubscriptionID), int(id))
	}
	return append(b, p.User...)
}

// PassedProperties encodes the properties of a PUBLISH or will that subscribers get unchanged (MQTT 5, 3.3.2.3).
func PassedProperties(p *packets.Properties) (b []byte) {
	if p.PayloadFormatFlag {
		b = append(b, propPayloadFormat, p.PayloadFormat)
	}
	if p.ContentType != "" {
		b = appendUTF8(append(b, propContentType), p.ContentType)
	}
	if p.ResponseTopic != "" {
		b = appendUTF8(append(b, propResponseTopic), p.ResponseTopic)
	}
	if p.CorrelationData != nil {
		b = appendUTF8(append(b, propCorrelation), string(p.CorrelationData))
	}
	for _, u := range p.User {
		b = appendUserProperty(b, u.Key, u.Val)
	}
	return b
}

// Size returns the size of a packet with a Remaining Length.
func Size(remaining int) int { return 1 + varintLen(remaining) + remaining }

// AppendEntryProperties appends the user properties seq, ts and from, which repeat fields of the entry's payload.
func AppendEntryProperties(dst []byte, e *storage.Entry) []byte {
	var num [20]byte
	dst = appendUserProperty(dst, "seq", string(strconv.AppendUint(num[:0], e.Seq, 10)))
	dst = appendUserProperty(dst, "ts", string(strconv.AppendInt(num[:0], e.TS, 10)))
	if e.User != "" {
		dst = appendUserProperty(dst, "from", e.User)
	}
	return dst
}

// maxAckProperties is the length of the longest reason string that is sent. It keeps acknowledgements small enough for
// any client.
const maxAckProperties = 512

// AppendAck appends a PUBACK, PUBREC, PUBREL or PUBCOMP. limit is the client's Maximum Packet Size, 0 = none.
// Properties that do not fit are left out (MQTT 5, 3.4.2.2.2).
func AppendAck(dst []byte, first byte, pid uint16, version, reason byte, why string, seq uint64, limit uint32) []byte {
	if version != V5 || reason == 0 && seq == 0 {
		return append(dst, first, 2, byte(pid>>8), byte(pid))
	}
	var props []byte
	if seq > 0 {
		props = appendUserProperty(props, "seq", strconv.FormatUint(seq, 10))
	}
	if why != "" && len(why) <= maxAckProperties {
		props = appendUTF8(append(props, propReasonString), why)
	}
	if limit > 0 && len(props)+8 > int(limit) {
		props = nil
	}
	if len(props) == 0 {
		if reason == 0 {
			return append(dst, first, 2, byte(pid>>8), byte(pid))
		}
		return append(dst, first, 3, byte(pid>>8), byte(pid), reason)
	}
	dst = appendVarint(append(dst, first), 3+varintLen(len(props))+len(props))
	dst = append(dst, byte(pid>>8), byte(pid), reason)
	return append(appendVarint(dst, len(props)), props...)
}
