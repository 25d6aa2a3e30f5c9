package broker

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"os"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/protocol/problem"
)

// closeError ends a connection with a reason code, 0 = without a DISCONNECT.
type closeError struct{ reason byte }

func (e closeError) Error() string { return "connection ends" }

// read handles packets until the client is idle or the connection ends. It returns true when the client is idle and
// its connection can be parked, that is, needs no reading goroutine.
func (c *client) read(pr *transport.PacketReader) (isIdle bool) {
	for {
		c.awaitMemory()
		err := c.throttle()
		if err == nil && pr.Idle() {
			return true
		}
		var first byte
		var body []byte
		if err == nil {
			first, body, err = pr.Next(c.maxReadPacket())
		}
		var large *transport.TooLargeError
		switch {
		case err == nil:
			c.LastRead.Store(c.b.now())
			err = c.packet(first, body)
		case errors.As(err, &large):
			c.traceOversize(large)
			err = c.refuseOversize(pr, large)
			c.LastRead.Store(c.b.now())
		}
		if err == nil {
			continue
		}
		var end closeError
		var over limitError
		switch {
		case errors.As(err, &over):
			c.DisconnectWith(over.reason, "", over.why)
		case errors.As(err, &end):
			if end.reason != 0 {
				c.Disconnect(end.reason)
			}
		case errors.Is(err, transport.ErrMalformed):
			c.Disconnect(frame.ReasonMalformed)
		case errors.Is(err, os.ErrDeadlineExceeded):
			if p := c.shutdown.Load(); p != nil {
				c.leave(p)
			}
		}
		return false
	}
}

// slowestLink is how many bytes a second must arrive of a large packet. Slower clients count as silent.
const slowestLink = 64

// receivedPart keeps a client connected while a packet arrives that takes longer than the keep-alive permits, as on a
// slow link. Such a client cannot send a PINGREQ before the packet is complete.
func (c *client) receivedPart(n int) {
	c.partBytes += int32(n)
	if enough := slowestLink * int32(c.KeepAlive*3/2/time.Second); c.partBytes >= enough {
		c.partBytes = 0
		c.LastRead.Store(c.b.now())
	}
}

// handleParked handles a PUBLISH if the reader would not have to wait for anything, and returns true. Otherwise it does
// nothing and returns false. The poller calls it for a parked connection, which has no reader.
func (c *client) handleParked(first byte, body []byte) bool {
	l := c.b.limits()
	if first&frame.TypeMask != frame.TypePublish || first>>1&3 > 1 || len(body) > c.maxReadPacket() || c.flood.due.Load() ||
		!c.mayDelayMore() || (c.delayed.Load() == nil && c.hookSpace() != nil) ||
		c.Answers.Full(int64(len(body)), c.announced.inFlight, l.InFlightBytes) {
		return false
	}
	c.LastRead.Store(c.b.now())
	var end closeError
	var over limitError
	switch err := c.packet(first, body); {
	case err == nil:
	case errors.As(err, &over):
		c.DisconnectWith(over.reason, "", over.why)
	case errors.As(err, &end):
		if end.reason != 0 {
			c.Disconnect(end.reason)
		} else {
			c.Close()
		}
	}
	return true
}

// packet handles one packet. body is valid during the call only.
func (c *client) packet(first byte, body []byte) error {
	c.b.stats.countPacket(body)
	c.traceReceived(first, body)
	if !validFlags(first) && c.Version != v31 {
		return closeError{frame.ReasonMalformed}
	}
	if c.plain.hasLoss {
		c.confirmLoss(first & frame.TypeMask)
	}
	switch first & frame.TypeMask {
	case frame.TypePublish:
		c.recordActivity()
		return c.publish(first, bytes.Clone(body))
	case frame.TypePuback, frame.TypePubrec, frame.TypePubcomp:
		if len(body) < 2 {
			return closeError{frame.ReasonMalformed}
		}
		c.Acknowledged(plain.Ack{Type: first & frame.TypeMask, PacketID: binary.BigEndian.Uint16(body), Refused: len(body) > 2 && body[2] >= 0x80})
		return nil
	case frame.TypePubrel:
		if len(body) < 2 {
			return closeError{frame.ReasonMalformed}
		}
		return c.pubrel(binary.BigEndian.Uint16(body))
	case frame.TypeSubscribe:
		c.recordActivity()
		c.countControl()
		return c.subscribe(bytes.Clone(body))
	case frame.TypeUnsubscribe:
		c.recordActivity()
		c.countControl()
		return c.unsubscribe(bytes.Clone(body))
	case frame.TypePingreq:
		c.ping()
		return nil
	case frame.TypeDisconnect:
		return c.disconnectPacket(body)
	case frame.TypeAuth:
		c.countControl()
		return c.authPacket(bytes.Clone(body))
	}
	return closeError{frame.ReasonProtocol} // a second CONNECT, or a packet that only servers send
}

// v31 is the protocol version of MQTT 3.1. In it the lower bits of the first byte are DUP and QoS of any packet, and
// clients set them as they like.
const v31 = 3

// validFlags reports whether the lower bits of a packet's first byte have the only value that MQTT 3.1.1 and 5 allow
// (2.2.2 and 2.1.3). Those of a PUBLISH are checked when it is decoded.
func validFlags(first byte) bool {
	switch first & frame.TypeMask {
	case frame.TypePublish:
		return true
	case frame.TypePubrel, frame.TypeSubscribe, frame.TypeUnsubscribe:
		return first&0x0f == frame.FlagsPubrel
	}
	return first&0x0f == 0
}

// disconnectPacket handles DISCONNECT. The will is published if a v5 client gives another reason than 0 (MQTT 5,
// 3.14.4).
func (c *client) disconnectPacket(body []byte) error {
	c.noWill.Store(c.Version != frame.V5 || len(body) == 0 || body[0] == 0)
	c.sentDisconnect.Store(true)
	if c.Version == frame.V5 && len(body) > 1 { // there are properties
		pk := packets.Packet{ProtocolVersion: c.Version, FixedHeader: packets.FixedHeader{Type: packets.Disconnect, Remaining: len(body)}}
		if err := c.b.decode(func() error { return pk.DisconnectDecode(bytes.Clone(body)) }); err != nil {
			c.noWill.Store(false)
			return closeError{frame.ReasonMalformed}
		}
		if err := c.checkProperties(body[1:]); err != nil {
			c.noWill.Store(false)
			return err
		}
		if pk.Properties.SessionExpiryIntervalFlag {
			if c.askedExpiry == 0 && pk.Properties.SessionExpiryInterval > 0 {
				c.noWill.Store(false)
				return closeError{frame.ReasonProtocol} // MQTT 5, 3.14.2.2.2
			}
			c.expiry.Store(int64(c.b.expiryOf(pk.Properties.SessionExpiryInterval)))
		}
	}
	return closeError{}
}

// checkProperties returns an error if a property list of an MQTT 5 packet has a property twice that may stand only once.
func (c *client) checkProperties(list []byte) error {
	if c.Version != frame.V5 {
		return nil
	}
	if _, _, reason := scanProperties(list); reason != 0 {
		return closeError{reason}
	}
	return nil
}

// methodJWT is the only Authentication Method: the Authentication Data is a token.
const methodJWT = "JWT"

// authPacket handles AUTH of MQTT 5. With method JWT and a new token, the connection lasts until that token expires.
func (c *client) authPacket(body []byte) error {
	if c.Version != frame.V5 {
		return closeError{frame.ReasonProtocol}
	}
	pk := packets.Packet{ProtocolVersion: c.Version, FixedHeader: packets.FixedHeader{Type: packets.Auth, Remaining: len(body)}}
	if err := c.b.decode(func() error { return pk.AuthDecode(body) }); err != nil {
		return closeError{frame.ReasonMalformed}
	}
	if len(body) > 1 {
		if err := c.checkProperties(body[1:]); err != nil {
			return err
		}
	}
	if pk.Properties.AuthenticationMethod != methodJWT {
		return closeError{frame.ReasonImplementation} // 0x8c is for CONNACK only
	}
	ctx, cancel := context.WithTimeout(c.Context, c.b.limits().ConnectTimeout)
	defer cancel()
	if bad := c.renew(ctx, string(pk.Properties.AuthenticationData)); bad != nil {
		refused := problem.Event{Op: problem.OpSession, Problem: bad}
		c.RecordRefusal(refused)
		c.Notify(refused)
		return closeError{bad.Reason()}
	}
	out := packets.Packet{ProtocolVersion: frame.V5, FixedHeader: packets.FixedHeader{Type: packets.Auth}}
	out.Properties.AuthenticationMethod = methodJWT
	var buf bytes.Buffer
	if err := out.AuthEncode(&buf); err != nil {
		return closeError{frame.ReasonImplementation}
	}
	c.Queue(buf.Bytes(), false)
	c.Wake()
	return nil
}

// maxPings is how many PINGREQs of a client may wait for the worker. A client that sends more is read only as fast as
// the worker answers.
const maxPings = 64

// ping answers PINGREQ. After every maxPings of them the reader waits for the worker, because an endless stream of
// two-byte packets would fill the worker's inbox. The connection's queue limits the answers.
func (c *client) ping() {
	c.Pong()
	if c.pings++; c.pings < maxPings {
		return
	}
	c.pings = 0
	c.AwaitWorker()
}
