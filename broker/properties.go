package broker

import (
	"encoding/binary"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
)

// The codec decodes an absent property as 0. It also accepts a repeated property and keeps the last value.
// So the broker reads the identifiers itself.

// propertySet is a set of property identifiers of MQTT 5, which are all below 64.
type propertySet uint64

func (s propertySet) has(id byte) bool { return s>>id&1 == 1 }

// Sizes of property values that depend on the value.
const (
	sizeVariable = -1 // a variable byte integer
	sizeString   = -2 // a string or binary data
	sizePair     = -3 // two strings
)

// propertySizes has the size of the value of each property (MQTT 5, 2.2.2.2), 0 for unknown ones.
var propertySizes = [...]int{
	packets.PropPayloadFormat: 1, packets.PropMessageExpiryInterval: 4, packets.PropContentType: sizeString,
	packets.PropResponseTopic: sizeString, packets.PropCorrelationData: sizeString, packets.PropSubscriptionIdentifier: sizeVariable,
	packets.PropSessionExpiryInterval: 4, packets.PropAssignedClientID: sizeString, packets.PropServerKeepAlive: 2,
	packets.PropAuthenticationMethod: sizeString, packets.PropAuthenticationData: sizeString, packets.PropRequestProblemInfo: 1,
	packets.PropWillDelayInterval: 4, packets.PropRequestResponseInfo: 1, packets.PropResponseInfo: sizeString,
	packets.PropServerReference: sizeString, packets.PropReasonString: sizeString, packets.PropReceiveMaximum: 2,
	packets.PropTopicAliasMaximum: 2, packets.PropTopicAlias: 2, packets.PropMaximumQos: 1, packets.PropRetainAvailable: 1,
	packets.PropUser: sizePair, packets.PropMaximumPacketSize: 4, packets.PropWildcardSubAvailable: 1, packets.PropSubIDAvailable: 1,
	packets.PropSharedSubAvailable: 1,
}

// scanProperties returns which properties the list at the start of b has, and the size of the list. The reason is not 0
// if the list is malformed, or has a property twice that may stand only once.
func scanProperties(b []byte) (set propertySet, size int, reason byte) {
	length, n := binary.Uvarint(b)
	if n <= 0 || n > 4 || length > uint64(len(b)-n) {
		return 0, 0, frame.ReasonMalformed
	}
	size = n + int(length)
	for b = b[n:size]; len(b) > 0; {
		id := b[0]
		n := 1 + valueSize(id, b[1:])
		if n < 2 || n > len(b) {
			return 0, 0, frame.ReasonMalformed
		}
		if set.has(id) && id != packets.PropUser {
			return 0, 0, frame.ReasonProtocol
		}
		set |= 1 << id
		b = b[n:]
	}
	return set, size, 0
}

// valueSize returns the size of the property value at the start of b, 0 if it cannot be read. It may exceed b.
func valueSize(id byte, b []byte) int {
	if int(id) >= len(propertySizes) {
		return 0
	}
	switch n := propertySizes[id]; n {
	case sizeVariable:
		_, n := binary.Uvarint(b)
		return n
	case sizeString:
		return textSize(b)
	case sizePair:
		key := textSize(b)
		return key + textSize(b[min(key, len(b)):])
	default:
		return n
	}
}

// textSize returns the size of the string or binary data at the start of b, with its length field. It may exceed b.
func textSize(b []byte) int {
	if len(b) < 2 {
		return 2
	}
	return 2 + int(binary.BigEndian.Uint16(b))
}

// publishProperties returns which properties the body of a PUBLISH has. The body may end in the payload.
func publishProperties(body []byte, qos byte) (set propertySet, reason byte) {
	if len(body) < 2 {
		return 0, frame.ReasonMalformed
	}
	at := 2 + int(binary.BigEndian.Uint16(body))
	if qos > 0 {
		at += 2
	}
	if at < len(body) && body[at] == 0 {
		return 0, 0
	}
	set, _, reason = scanProperties(body[min(at, len(body)):])
	return set, reason
}

// checkExpiry replaces a Message Expiry Interval of 0 by one second, the shortest time for which a message can exist. 0
// means that the message expires at once, but the codec and the log use it for messages that never expire.
func checkExpiry(p *packets.Properties, set propertySet) {
	if set.has(packets.PropMessageExpiryInterval) && p.MessageExpiryInterval == 0 {
		p.MessageExpiryInterval = 1
	}
}

// checkConnectProperties checks the properties of a decoded CONNECT and of its will.
func checkConnectProperties(pk *packets.Packet, body []byte) *refusal {
	if pk.ProtocolVersion != frame.V5 {
		return nil
	}
	at := 2 + len(pk.Connect.ProtocolName) + 4 // version, flags and keep-alive
	set, size, reason := scanProperties(body[at:])
	p := &pk.Properties
	switch {
	case reason != 0:
		return &refusal{v5: reason, why: "a property of the CONNECT is repeated or malformed"}
	case set.has(packets.PropReceiveMaximum) && p.ReceiveMaximum == 0:
		return &refusal{v5: frame.ReasonProtocol, why: "Receive Maximum must be at least 1"}
	case set.has(packets.PropMaximumPacketSize) && p.MaximumPacketSize == 0:
		return &refusal{v5: frame.ReasonProtocol, why: "Maximum Packet Size must be at least 1; leave it out for no limit"}
	case p.RequestProblemInfo > 1 || p.RequestResponseInfo > 1:
		return &refusal{v5: frame.ReasonProtocol, why: "Request Problem Information and Request Response Information must be 0 or 1"}
	case set.has(packets.PropAuthenticationData) && !set.has(packets.PropAuthenticationMethod):
		return &refusal{v5: frame.ReasonProtocol, why: "Authentication Data needs an Authentication Method"}
	}
	if !pk.Connect.WillFlag {
		return nil
	}
	at += size + 2 + len(pk.Connect.ClientIdentifier)
	if set, _, reason = scanProperties(body[min(at, len(body)):]); reason != 0 {
		return &refusal{v5: reason, why: "a property of the will is repeated or malformed"}
	}
	checkExpiry(&pk.Connect.WillProperties, set)
	return nil
}

// checkSubscribe checks what the codec does not check in a SUBSCRIBE: repeated properties and the options of the filters.
// It returns the reason why the packet is wrong, 0 for none. body begins behind the packet id.
func checkSubscribe(body []byte, version byte) (reason byte) {
	if version != frame.V5 {
		return 0
	}
	_, size, reason := scanProperties(body)
	if reason != 0 {
		return reason
	}
	for body = body[size:]; len(body) > 0; {
		n := textSize(body)
		if n >= len(body) {
			return frame.ReasonMalformed
		}
		switch option := body[n]; { // MQTT 5, 3.8.3.1
		case option>>6 != 0:
			return frame.ReasonMalformed
		case option&3 == 3, option>>4&3 == 3:
			return frame.ReasonProtocol
		}
		body = body[n+1:]
	}
	return 0
}
