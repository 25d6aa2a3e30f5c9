package frame

import (
	"bytes"

	"github.com/mochi-mqtt/server/v2/packets"
)

// Reason codes of MQTT 5 (2.4) that refuse or end a connection.
const (
	ReasonMalformed      = 0x81
	ReasonProtocol       = 0x82
	ReasonImplementation = 0x83
	ReasonBadVersion     = 0x84
	ReasonBadClientID    = 0x85
	ReasonNotAuthorized  = 0x87
	ReasonUnavailable    = 0x88 // server unavailable; in CONNACK
	ReasonServerBusy     = 0x89
	ReasonShuttingDown   = 0x8b
	ReasonBadMethod      = 0x8c // of authentication
	ReasonKeepAlive      = 0x8d // keep alive timeout
	ReasonTakenOver      = 0x8e // by another connection of the session
	ReasonReceiveMaximum = 0x93
	ReasonAliasInvalid   = 0x94
	ReasonPacketTooLarge = 0x95
	ReasonRate           = 0x96
	ReasonQuota          = 0x97
	ReasonAdministrative = 0x98
	ReasonUseAnother     = 0x9c // use another server
	ReasonServerMoved    = 0x9d
	ReasonTokenExpired   = 0xa0 // maximum connect time
)

// Return codes of a CONNACK of MQTT 3.1.1 (3.2.2.3).
const (
	V3BadVersion  = 1
	V3BadClientID = 2
	V3Unavailable = 3
)

// ReasonText returns the reason string of a DISCONNECT whose cause needs no more detail than its reason code, or "".
func ReasonText(reason byte) string {
	switch reason {
	case ReasonTakenOver:
		return "another connection of this user has the same client id; give each device and each browser tab its own (sessionStorage)"
	case ReasonKeepAlive:
		return "no packet arrived for one and a half times the keep alive"
	case ReasonNotAuthorized:
		return "the login is no longer valid; log in again"
	case ReasonTokenExpired:
		return "the token has expired; connect with a new one, or renew it in time with auth.renew"
	case ReasonAdministrative:
		return "the user or an admin has disconnected this device"
	}
	return ""
}

// Disconnect encodes a DISCONNECT of MQTT 5.
func Disconnect(reason byte, reference, why string) []byte {
	if reference == "" && why == "" {
		return []byte{TypeDisconnect, 2, reason, 0}
	}
	pk := packets.Packet{
		ProtocolVersion: V5, FixedHeader: packets.FixedHeader{Type: packets.Disconnect}, ReasonCode: reason,
		Properties: packets.Properties{ServerReference: reference, ReasonString: why},
	}
	var buf bytes.Buffer
	if err := pk.DisconnectEncode(&buf); err != nil {
		return []byte{TypeDisconnect, 2, reason, 0}
	}
	return buf.Bytes()
}
