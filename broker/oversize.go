package broker

import (
	"cmp"
	"encoding/binary"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// maxOverhead is the most that a PUBLISH may contain beside its payload: its topic and properties. A packet that
// exceeds the largest message by more than this cannot be accepted, so the broker never holds it in memory.
const maxOverhead = 128 << 10

// maxReadPacket returns the size of the largest packet of the client that is read into memory.
func (c *client) maxReadPacket() int {
	most := cmp.Or(max(c.announced.packet, 0), maxPacket)
	l := c.b.limits()
	message := l.Message
	if message > 0 && (l.PlainMessage > message || l.PlainMessage <= 0) && c.mayUsePlain() {
		message = l.PlainMessage
	}
	if message > 0 {
		return min(most, int(message)+maxOverhead)
	}
	return most
}

// refuseOversize handles a packet that is too large to be read into memory. A PUBLISH up to limits.packet is read,
// discarded and refused as too_large. Any other packet ends the connection.
func (c *client) refuseOversize(pr *transport.PacketReader, e *transport.TooLargeError) error {
	switch {
	case c.announced.packet > 0 && e.Length > c.announced.packet:
		return c.overLimit(limit.Packet, frame.ReasonPacketTooLarge, "a packet has at most %d bytes; this one has %d", c.announced.packet, e.Length)
	case e.First&frame.TypeMask != frame.TypePublish:
		return c.overLimit(limit.Message, frame.ReasonPacketTooLarge,
			"a packet other than PUBLISH has at most %d bytes, %d more than the largest message; this one has %d", e.Limit, maxOverhead, e.Length)
	}
	pk, err := c.peekPublish(pr, e.First)
	if err != nil {
		return err
	}
	if err := pr.Discard(e.Length); err != nil {
		return err
	}
	if err := c.resolveAlias(&pk); err != nil {
		return err
	}
	most, key := int(c.b.limits().Message), limit.Message
	if c.isPlain(pk.TopicName) && c.mayUsePlain() {
		most, key = c.b.limits().plainMessage()
	}
	size := min(e.Length, max(int(c.b.limits().Message), 0)) // the broker read it, so it counts
	a, done, err := c.beginPublish(&pk, int64(size))
	if done || err != nil {
		return err
	}
	pk.Payload = nil
	p := newPublication(a, &pk, size)
	p.refusal = problem.Over(problem.TooLarge, key, "A message has at most %d bytes; this packet has %d.", most, e.Length)
	c.handle(&p)
	return nil
}

// peekPublish decodes a PUBLISH up to its payload without consuming it.
func (c *client) peekPublish(pr *transport.PacketReader, first byte) (packets.Packet, error) {
	pk := packets.Packet{ProtocolVersion: c.Version, FixedHeader: packets.FixedHeader{Type: packets.Publish}}
	if err := pk.FixedHeader.Decode(first); err != nil {
		return pk, closeError{frame.ReasonMalformed}
	}
	head, err := pr.Peek(2)
	if err != nil {
		return pk, err
	}
	// n is the most that can precede the properties: topic, packet id and length of the properties.
	n := 2 + int(binary.BigEndian.Uint16(head)) + 2 + 4
	if head, err = pr.Peek(n); err != nil {
		return pk, err
	}
	if c.Version == frame.V5 {
		at := n - 4
		if pk.FixedHeader.Qos == 0 {
			at -= 2
		}
		props, size := binary.Uvarint(head[min(at, len(head)):])
		if size <= 0 || size > 4 {
			return pk, closeError{frame.ReasonMalformed}
		}
		if props > maxOverhead { // they may set a topic alias, so the connection cannot continue without them
			return pk, c.overLimit(limit.Message, frame.ReasonPacketTooLarge,
				"the properties of this PUBLISH have %d bytes; beside the largest message there is room for %d", props, maxOverhead)
		}
		if head, err = pr.Peek(at + size + int(props)); err != nil {
			return pk, err
		}
	} else {
		head = head[:min(n-4, len(head))]
	}
	pk.FixedHeader.Remaining = len(head)
	if err := c.b.decode(func() error { return pk.PublishDecode(append([]byte(nil), head...)) }); err != nil {
		return pk, closeError{frame.ReasonMalformed}
	}
	return pk, validatePublish(&pk, head)
}
