package mqtttest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mochi-mqtt/server/v2/packets"
)

// reasons has the reason codes that a server may send in each packet (the tables of chapter 3 of MQTT 5). Libraries
// treat others as a broken connection, and some never reconnect after one.
var reasons = map[byte]string{
	packets.Connack:  "\x00\x80\x81\x82\x83\x84\x85\x86\x87\x88\x89\x8a\x8c\x90\x95\x97\x99\x9a\x9b\x9c\x9d\x9f",
	packets.Puback:   "\x00\x10\x80\x83\x87\x90\x91\x97\x99",
	packets.Pubrec:   "\x00\x10\x80\x83\x87\x90\x91\x97\x99",
	packets.Pubrel:   "\x00\x92",
	packets.Pubcomp:  "\x00\x92",
	packets.Suback:   "\x00\x01\x02\x80\x83\x87\x8f\x91\x97\x9e\xa1\xa2",
	packets.Unsuback: "\x00\x11\x80\x83\x87\x8f\x91",
	packets.Disconnect: "\x00\x80\x81\x82\x83\x87\x89\x8b\x8d\x8e\x8f\x90\x93\x94\x95\x96\x97\x98\x99\x9a\x9b\x9c\x9d\x9e" +
		"\x9f\xa0\xa1\xa2",
	packets.Auth: "\x00\x18\x19",
}

// checkReasons returns an error if MQTT 5 does not allow the reason codes of a packet from a server.
func checkReasons(pk *packets.Packet) error {
	typ := pk.FixedHeader.Type
	if pk.ProtocolVersion != V5 || typ == packets.Publish || typ == packets.Pingresp {
		return nil
	}
	for _, code := range slices.Concat(pk.ReasonCodes, []byte{pk.ReasonCode}) {
		if strings.IndexByte(reasons[typ], code) < 0 {
			return fmt.Errorf("the broker sent reason code %#x, which packet type %d cannot have", code, typ)
		}
	}
	return nil
}
