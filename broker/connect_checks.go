package broker

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// checkConnectRate counts a connection against the quota of its address. It accepts an invalid address: a proxy did not
// say which client it serves.
func (b *Broker) checkConnectRate(addr netip.Addr) error {
	if !addr.IsValid() {
		return nil
	}
	q := b.cfg.Logins.Acquire(quota.Address(addr))
	defer q.Done()
	if wait := q.Take(0); wait > 0 {
		return problem.Over(problem.RateLimited, limit.ConnectRate, "Too many connections from this address; try again later.").After(wait)
	}
	return nil
}

// checkConnect checks a decoded CONNECT against the MQTT standard.
func (b *Broker) checkConnect(pk *packets.Packet) *refusal {
	full := *pk // the codec refuses an empty will and an empty password, which the standard allows (MQTT 5, 3.1.3.4)
	if full.Connect.WillFlag && len(full.Connect.WillPayload) == 0 {
		full.Connect.WillPayload = []byte{0}
	}
	if full.Connect.PasswordFlag && len(full.Connect.Password) == 0 {
		full.Connect.Password = []byte{0}
	}
	if pk.ProtocolVersion == v31 && !full.Connect.WillFlag && full.Connect.WillQos <= 2 {
		full.Connect.WillQos, full.Connect.WillRetain = 0, false // only later versions forbid them without a will
	}
	code := full.ConnectValidate()
	switch {
	case code == packets.CodeSuccess && (full.Connect.WillFlag || full.Connect.WillQos == 0):
	case code == packets.CodeSuccess:
		return &refusal{v5: frame.ReasonProtocol, why: "a CONNECT without a will must have Will QoS 0"}
	case code.Code == packets.ErrProtocolViolationProtocolVersion.Code && code.Reason == packets.ErrProtocolViolationProtocolVersion.Reason:
		return &refusal{v5: frame.ReasonBadVersion, v3: frame.V3BadVersion, why: "this MQTT version is not supported; use 3.1.1 or 5"}
	default:
		return &refusal{v5: code.Code, why: code.Reason}
	}
	if pk.ProtocolVersion < frame.V5 && pk.Connect.PasswordFlag && !pk.Connect.UsernameFlag {
		return &refusal{why: "a password without a user name needs MQTT 5; add a user name"} // MQTT 3.1.1, 3.1.2.9
	}
	if r := b.checkClientID(pk.Connect.ClientIdentifier); r != nil {
		return r
	}
	if pk.ProtocolVersion < frame.V5 && pk.Connect.ClientIdentifier == "" && !pk.Connect.Clean {
		return &refusal{v3: frame.V3BadClientID, why: "a session without Clean Session needs a client id"}
	}
	if m := pk.Properties.AuthenticationMethod; m != "" && m != methodJWT {
		return &refusal{v5: frame.ReasonBadMethod, why: "the only authentication method is JWT, with a token; or log in with user name and password"}
	}
	if pk.Properties.ReceiveMaximum == 0 && pk.ProtocolVersion == frame.V5 {
		pk.Properties.ReceiveMaximum = math.MaxUint16
	}
	return nil
}

// checkClientID refuses a CONNECT whose client id is invalid or too long.
func (b *Broker) checkClientID(id string) *refusal {
	r := &refusal{v5: frame.ReasonBadClientID, v3: frame.V3BadClientID, why: "the client id must be UTF-8 without NUL"}
	most := topic.MaxClientID
	if n := b.limits().ClientID; n > 0 {
		most = min(n, most)
	}
	switch {
	case len(id) > most:
		r.limit = limit.ClientID
		r.why = fmt.Sprintf("the client id must have at most %d bytes; this one has %d", most, len(id))
	case topic.ValidClientID(id):
		return nil
	}
	return r
}

// connectLimit returns the largest size of a CONNECT.
func (b *Broker) connectLimit() int {
	l := b.limits()
	return int(min(cmp.Or(max(l.Connect, 0), maxPacket), cmp.Or(max(l.Packet, 0), maxPacket)))
}
