package broker

import (
	"errors"
	"fmt"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// refusal is the reason why a CONNECT is not accepted.
type refusal struct {
	v5, v3    byte // reason codes of the CONNACK; without one the connection is closed (MQTT 3.1.1, 3.1.4)
	why       string
	code      problem.Code // for the user property "code"; empty for a refusal without an error code
	reference string       // another server to use
	limit     limit.Key    // the exceeded limit
	delayed   bool         // delay the answer: the client may reconnect at once
	forMemory bool         // The node is short of memory.
}

func (r *refusal) Error() string { return r.why }

// unavailable returns the refusal "Server unavailable".
func unavailable(why string) *refusal {
	return &refusal{v5: frame.ReasonUnavailable, v3: frame.V3Unavailable, why: why}
}

// refuse answers a CONNECT with the reason of the refusal and closes the connection.
func (b *Broker) refuse(conn *transport.Conn, pk *packets.Packet, err error) {
	version, most := pk.ProtocolVersion, pk.Properties.MaximumPacketSize
	b.stats.rejected.Add(1)
	if errors.Is(err, errClientLeft) {
		_ = conn.Close()
		return
	}
	r := &refusal{v5: frame.ReasonImplementation, v3: frame.V3Unavailable, why: err.Error()}
	var ar *auth.Refusal
	var p *problem.Problem
	switch {
	case errors.As(err, &r):
	case errors.As(err, &ar):
		code := problem.Code(ar.Code)
		r = &refusal{v5: code.ConnackReason(), v3: code.V3Connack(), why: ar.Title, delayed: code == problem.RateLimited}
		r.code, r.reference = code, serverReference(ar.URLs, conn.Transport())
		r.delayed = r.delayed || ar.IsUnserved && ar.RetryAfter > 0
	case errors.As(err, &p):
		r = &refusal{v5: p.Code.ConnackReason(), v3: p.Code.V3Connack(), why: p.Sentence(), delayed: p.Code == problem.RateLimited}
		r.code = p.Code
		b.count(p)
	}
	if r.limit != limit.None {
		b.cfg.Refusals.Add(r.limit)
		r.why += " (" + r.limit.String() + ")"
	}
	if r.delayed || b.countRefusedLogin(conn, pk, err) {
		b.delayRefusal()
	}
	if version != frame.V5 && r.v3 == 0 {
		_ = conn.Close()
		return
	}
	out := packets.Packet{ProtocolVersion: version, FixedHeader: packets.FixedHeader{Type: packets.Connack}, ReasonCode: r.v3}
	if version == frame.V5 {
		out.ReasonCode = r.v5
		out.Properties.ReasonString, out.Properties.ServerReference = r.why, r.reference
		if r.code != "" { // Several errors share a reason code: 0x88 is both a suspension and a failing node.
			out.Properties.User = []packets.UserProperty{{Key: "code", Val: string(r.code)}}
		}
	}
	conn.Queue(fit(&out, out.ConnackEncode, most), false)
	conn.CloseAfterFlush(delivery.DisconnectGrace)
}

// refuseLargeConnect answers a CONNECT that is too large to be read. It needs only the first bytes, which have the
// protocol version.
func (b *Broker) refuseLargeConnect(conn *transport.Conn, pr *transport.PacketReader, e *transport.TooLargeError) {
	const name = "\x00\x04MQTT"
	if e.First&frame.TypeMask != frame.TypeConnect {
		return
	}
	head, err := pr.Peek(len(name) + 1)
	if err != nil || len(head) <= len(name) || string(head[:len(name)]) != name {
		return
	}
	r := &refusal{
		v5: frame.ReasonPacketTooLarge, v3: frame.V3Unavailable, limit: limit.ConnectPacket,
		why: fmt.Sprintf("a CONNECT has at most %d bytes; this one has %d", e.Limit, e.Length),
	}
	b.recordLoginRefused(conn, &packets.Packet{}, r)
	b.refuse(conn, &packets.Packet{ProtocolVersion: head[len(name)]}, r)
}
