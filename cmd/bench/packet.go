//go:build linux

package bench

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Types of control packets (MQTT 5, section 2.1.2).
const (
	typeConnect    = 1
	typeConnack    = 2
	typePublish    = 3
	typePuback     = 4
	typePubrec     = 5
	typePubrel     = 6
	typePubcomp    = 7
	typeSubscribe  = 8
	typeSuback     = 9
	typePingreq    = 12
	typePingresp   = 13
	typeDisconnect = 14
)

const version5 = 5

// flagDup is the bit in the first byte of a PUBLISH that marks a repeated message.
const flagDup = 0x08

// errMalformed means that the broker sent invalid MQTT.
var errMalformed = errors.New("the broker sent a malformed MQTT packet")

// cut splits the first packet from b. size 0 means that the packet is incomplete.
func cut(b []byte) (first byte, body []byte, size int, err error) {
	if len(b) < 2 {
		return 0, nil, 0, nil
	}
	n, shift := 0, 0
	for i := 1; ; i++ {
		if i == 5 {
			return 0, nil, 0, errMalformed
		}
		if i == len(b) {
			return 0, nil, 0, nil
		}
		n |= int(b[i]&0x7f) << shift
		shift += 7
		if b[i] < 0x80 {
			if len(b)-i-1 < n {
				return 0, nil, 0, nil
			}
			return b[0], b[i+1 : i+1+n], i + 1 + n, nil
		}
	}
}

// publication is a received PUBLISH. rest contains the payload, with version 5 after the properties.
type publication struct {
	qos  byte
	dup  bool
	id   uint16 // 0 with QoS 0
	at   []byte // topic
	rest []byte

	reply []byte // packets that the scenario sends together with the acknowledgement
}

func parsePublish(first byte, body []byte) (publication, error) {
	p := publication{qos: first >> 1 & 3, dup: first&8 != 0}
	if len(body) < 2 {
		return p, errMalformed
	}
	n := 2 + int(binary.BigEndian.Uint16(body))
	if p.qos > 2 || len(body) < n {
		return p, errMalformed
	}
	p.at, p.rest = body[2:n], body[n:]
	if p.qos > 0 {
		if len(p.rest) < 2 {
			return p, errMalformed
		}
		p.id, p.rest = binary.BigEndian.Uint16(p.rest), p.rest[2:]
	}
	return p, nil
}

func appendString(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(s))), s...)
}

// appendPacket appends a packet with the given first byte and body.
func appendPacket(dst []byte, first byte, body []byte) []byte {
	dst = append(dst, first)
	n := len(body)
	for n >= 0x80 {
		dst = append(dst, byte(n)|0x80)
		n >>= 7
	}
	return append(append(dst, byte(n)), body...)
}

// login contains the content of a CONNECT.
type login struct {
	version        byte
	id             string
	user, password string
	keepAlive      uint16 // seconds
	clean          bool
	expiry         uint32 // seconds; version 5 only
}

// describe describes the client in errors.
func (l *login) describe() string {
	if l.user == "" {
		return l.id + " without a user name"
	}
	return fmt.Sprintf("%s as %q", l.id, l.user)
}

func (l *login) append(dst []byte) []byte {
	b := appendString(nil, "MQTT")
	if l.version == 3 {
		b = appendString(nil, "MQIsdp")
	}
	var flags byte
	if l.clean {
		flags |= 1 << 1
	}
	if l.user != "" {
		flags |= 1 << 7
	}
	if l.password != "" {
		flags |= 1 << 6
	}
	b = append(b, l.version, flags)
	b = binary.BigEndian.AppendUint16(b, l.keepAlive)
	if l.version == version5 {
		if l.expiry > 0 {
			b = binary.BigEndian.AppendUint32(append(b, 5, 0x11), l.expiry)
		} else {
			b = append(b, 0)
		}
	}
	b = appendString(b, l.id)
	if l.user != "" {
		b = appendString(b, l.user)
	}
	if l.password != "" {
		b = appendString(b, l.password)
	}
	return appendPacket(dst, typeConnect<<4, b)
}

func appendSubscribe(dst []byte, version byte, id uint16, filter string, qos byte) []byte {
	return appendSubscribeAll(dst, version, id, []string{filter}, qos)
}

func appendSubscribeAll(dst []byte, version byte, id uint16, filters []string, qos byte) []byte {
	b := binary.BigEndian.AppendUint16(nil, id)
	if version == version5 {
		b = append(b, 0)
	}
	for _, filter := range filters {
		b = append(appendString(b, filter), qos)
	}
	return appendPacket(dst, typeSubscribe<<4|2, b)
}

// appendPublish appends a PUBLISH. With QoS 0, id is not used.
func appendPublish(dst []byte, version byte, topic string, payload []byte, qos byte, id uint16, retain bool) []byte {
	n := 2 + len(topic) + len(payload)
	if qos > 0 {
		n += 2
	}
	if version == version5 {
		n++
	}
	first := byte(typePublish<<4) | qos<<1
	if retain {
		first |= 1
	}
	dst = append(dst, first)
	for ; n >= 0x80; n >>= 7 {
		dst = append(dst, byte(n)|0x80)
	}
	dst = appendString(append(dst, byte(n)), topic)
	if qos > 0 {
		dst = binary.BigEndian.AppendUint16(dst, id)
	}
	if version == version5 {
		dst = append(dst, 0)
	}
	return append(dst, payload...)
}

// appendAck appends a PUBACK, PUBREC, PUBREL or PUBCOMP that reports success.
func appendAck(dst []byte, kind byte, id uint16) []byte {
	first := kind << 4
	if kind == typePubrel {
		first |= 2
	}
	return append(dst, first, 2, byte(id>>8), byte(id))
}

// connackCode returns the code of a CONNACK, and whether the broker had a session of the client.
func connackCode(body []byte) (code byte, present bool, err error) {
	if len(body) < 2 {
		return 0, false, errMalformed
	}
	return body[1], body[0]&1 != 0, nil
}

// subackCode returns the result for the only filter of the SUBSCRIBE with that id. In every version it is the last
// byte.
func subackCode(version byte, id uint16, body []byte) (byte, error) {
	n := 3
	if version == version5 {
		n++ // length of properties
	}
	if len(body) < n || binary.BigEndian.Uint16(body) != id {
		return 0, errMalformed
	}
	return body[len(body)-1], nil
}

// ackOf returns the packet id and reason code of a PUBACK, PUBREC, PUBREL or PUBCOMP.
func ackOf(body []byte) (id uint16, code byte, err error) {
	if len(body) < 2 {
		return 0, 0, errMalformed
	}
	if len(body) > 2 {
		code = body[2]
	}
	return binary.BigEndian.Uint16(body), code, nil
}
