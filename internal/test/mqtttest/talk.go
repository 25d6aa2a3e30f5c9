package mqtttest

import (
	"fmt"
	"slices"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/sim"
)

func (c *Client) write(pk *packets.Packet) error {
	pk.ProtocolVersion = c.o.Version
	pk.Mods.AllowResponseInfo = true // the codec drops Correlation Data without it
	b, err := Encode(pk)
	if err != nil {
		return err
	}
	return c.Raw(b)
}

// Raw sends b without changes.
func (c *Client) Raw(b []byte) error {
	c.writing <- struct{}{}
	defer func() { <-c.writing }()
	_, err := c.conn.Write(b)
	return err
}

func (c *Client) read() {
	defer close(c.done)
	for {
		c.mu.Lock()
		for c.paused && c.err == nil {
			wait := c.changed
			c.mu.Unlock()
			<-wait
			c.mu.Lock()
		}
		c.mu.Unlock()
		pk, err := ReadPacket(c.conn, c.o.Version)
		if err == nil {
			err = checkReasons(&pk)
		}
		// Acknowledge before the test gets the message, so that its DISCONNECT cannot come first.
		switch h := pk.FixedHeader; {
		case c.o.Manual, err != nil:
		case h.Type == packets.Publish && h.Qos == 1:
			_ = c.Ack(pk.PacketID)
		case h.Type == packets.Publish && h.Qos == 2:
			_ = c.AckAs(packets.Pubrec, pk.PacketID)
		case h.Type == packets.Pubrel:
			_ = c.AckAs(packets.Pubcomp, pk.PacketID)
		}
		c.mu.Lock()
		switch {
		case err != nil:
			c.err = err
		case pk.FixedHeader.Type == packets.Publish:
			c.messages = append(c.messages, pk)
		case pk.FixedHeader.Type == packets.Pubrel && !c.o.Manual:
		case pk.FixedHeader.Type == packets.Disconnect:
			c.bye = &pk
		default:
			c.answers = append(c.answers, pk)
		}
		close(c.changed)
		c.changed = make(chan struct{})
		c.mu.Unlock()
		if err != nil {
			_ = c.conn.Close()
			return
		}
	}
}

// until waits until f returns true or the connection ends. f is called under the lock.
func (c *Client) until(what string, f func() bool) error {
	timer := time.NewTimer(c.o.Hears)
	defer timer.Stop()
	c.mu.Lock()
	defer c.mu.Unlock()
	for !f() {
		if c.err != nil {
			return fmt.Errorf("waiting for %s: connection ended: %w%s", what, c.err, c.farewell())
		}
		wait := c.changed
		c.mu.Unlock()
		select {
		case <-wait:
			c.mu.Lock()
		case <-timer.C:
			c.mu.Lock()
			return fmt.Errorf("waiting for %s: nothing within %v", what, c.o.Hears)
		}
	}
	return nil
}

func (c *Client) farewell() string {
	if c.bye == nil {
		return ""
	}
	return fmt.Sprintf(" (DISCONNECT %#x %q)", c.bye.ReasonCode, c.bye.Properties.ReasonString)
}

// TryNext waits for the next message and returns it.
func (c *Client) TryNext() (pk packets.Packet, err error) {
	err = c.until("a message", func() bool {
		if len(c.messages) == 0 {
			return false
		}
		pk, c.messages = c.messages[0], c.messages[1:]
		return true
	})
	return pk, err
}

// Next returns the next message. It fails the test if none comes.
func (c *Client) Next() packets.Packet {
	c.t.Helper()
	pk, err := c.TryNext()
	if err != nil {
		c.t.Fatalf("%s/%s: %v", c.o.User, c.o.ClientID, err)
	}
	return pk
}

// Waiting returns how many received messages have not been read by the test.
func (c *Client) Waiting() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.messages)
}

// Answer waits for a packet of that type and packet id.
func (c *Client) Answer(typ byte, id uint16) (pk packets.Packet, err error) {
	err = c.until(fmt.Sprintf("packet type %d id %d", typ, id), func() bool {
		i := slices.IndexFunc(c.answers, func(p packets.Packet) bool { return p.FixedHeader.Type == typ && p.PacketID == id })
		if i < 0 {
			return false
		}
		pk = c.answers[i]
		c.answers = slices.Delete(c.answers, i, i+1)
		return true
	})
	return pk, err
}

// NextAnswer returns the next packet of any type except PUBLISH and DISCONNECT.
func (c *Client) NextAnswer() (pk packets.Packet, err error) {
	err = c.until("an answer", func() bool {
		if len(c.answers) == 0 {
			return false
		}
		pk, c.answers = c.answers[0], c.answers[1:]
		return true
	})
	return pk, err
}

func (c *Client) id() uint16 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nextID++; c.nextID == 0 {
		c.nextID = 1
	}
	return c.nextID
}

// Filter is one filter of a SUBSCRIBE.
type Filter = packets.Subscription

// Subscribe subscribes at QoS 1. It fails the test if the broker refuses.
func (c *Client) Subscribe(filters ...string) {
	c.t.Helper()
	var all []Filter
	for _, f := range filters {
		all = append(all, Filter{Filter: f, Qos: 1})
	}
	ack := c.SubscribeAs(nil, all...)
	for i, code := range ack.ReasonCodes {
		if code >= 0x80 {
			c.t.Fatalf("subscription to %s refused: %#x %s", filters[i], code, ack.Properties.ReasonString)
		}
	}
}

// SendSubscribe subscribes at QoS 1, and does not wait for the SUBACK.
func (c *Client) SendSubscribe(filter string) error {
	header := packets.FixedHeader{Type: packets.Subscribe}
	return c.write(&packets.Packet{FixedHeader: header, PacketID: c.id(), Filters: []Filter{{Filter: filter, Qos: 1}}})
}

// SubscribeAs sends a SUBSCRIBE and returns the SUBACK.
func (c *Client) SubscribeAs(props func(*packets.Properties), filters ...Filter) packets.Packet {
	c.t.Helper()
	pk := packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Subscribe}, PacketID: c.id(), Filters: filters}
	if props != nil {
		props(&pk.Properties)
	}
	return c.ask(&pk, packets.Suback)
}

// Unsubscribe sends an UNSUBSCRIBE and returns the UNSUBACK.
func (c *Client) Unsubscribe(filters ...string) packets.Packet {
	c.t.Helper()
	pk := packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Unsubscribe}, PacketID: c.id()}
	for _, f := range filters {
		pk.Filters = append(pk.Filters, Filter{Filter: f})
	}
	return c.ask(&pk, packets.Unsuback)
}

func (c *Client) ask(pk *packets.Packet, typ byte) packets.Packet {
	c.t.Helper()
	if err := c.write(pk); err != nil {
		c.t.Fatalf("%s/%s: send: %v", c.o.User, c.o.ClientID, err)
	}
	answer, err := c.Answer(typ, pk.PacketID)
	if err != nil {
		c.t.Fatalf("%s/%s: %v", c.o.User, c.o.ClientID, err)
	}
	sim.AfterWrite()
	return answer
}

// Message returns a PUBLISH.
func Message(topic, payload string, qos byte) packets.Packet {
	return packets.Packet{
		FixedHeader: packets.FixedHeader{Type: packets.Publish, Qos: qos}, TopicName: topic, Payload: []byte(payload),
	}
}

// Send sends a PUBLISH and returns its packet id. It assigns an id if the QoS requires one and pk has none.
func (c *Client) Send(pk packets.Packet) (id uint16, err error) {
	if pk.FixedHeader.Qos > 0 && pk.PacketID == 0 {
		pk.PacketID = c.id()
	}
	return pk.PacketID, c.write(&pk)
}

// Outcome waits for the broker's answer to a PUBLISH: a PUBACK, or the exchange of PUBREC, PUBREL and PUBCOMP.
func (c *Client) Outcome(id uint16, qos byte) (packets.Packet, error) {
	switch qos {
	case 0:
		return packets.Packet{}, nil
	case 1:
		return c.Answer(packets.Puback, id)
	}
	rec, err := c.Answer(packets.Pubrec, id)
	if err != nil || rec.ReasonCode >= 0x80 {
		return rec, err
	}
	if err := c.write(&packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Pubrel}, PacketID: id}); err != nil {
		return rec, err
	}
	_, err = c.Answer(packets.Pubcomp, id)
	return rec, err
}

// TryPublish sends a PUBLISH and waits for the answer.
func (c *Client) TryPublish(pk packets.Packet) (packets.Packet, error) {
	id, err := c.Send(pk)
	if err != nil {
		return packets.Packet{}, err
	}
	defer sim.AfterWrite()
	return c.Outcome(id, pk.FixedHeader.Qos)
}

// Publish sends a PUBLISH and expects an answer, which may be a refusal.
func (c *Client) Publish(pk packets.Packet) packets.Packet {
	c.t.Helper()
	ack, err := c.TryPublish(pk)
	if err != nil {
		c.t.Fatalf("%s/%s: publish to %s: %v", c.o.User, c.o.ClientID, pk.TopicName, err)
	}
	return ack
}

// Say sends a text to a room at QoS 1. It fails the test if the broker refuses.
func (c *Client) Say(room, text string) packets.Packet {
	c.t.Helper()
	ack := c.Publish(Message("chat/rooms/"+room+"/send", text, 1))
	if ack.ReasonCode >= 0x80 {
		c.t.Fatalf("refused: %#x %s", ack.ReasonCode, ack.Properties.ReasonString)
	}
	return ack
}

// Ack acknowledges a message.
func (c *Client) Ack(id uint16) error { return c.AckAs(packets.Puback, id) }

// AckAs sends a PUBACK, PUBREC or PUBCOMP.
func (c *Client) AckAs(typ byte, id uint16) error {
	return c.write(&packets.Packet{FixedHeader: packets.FixedHeader{Type: typ}, PacketID: id})
}

// Release sends a PUBREL and returns the PUBCOMP.
func (c *Client) Release(id uint16) packets.Packet {
	c.t.Helper()
	return c.ask(&packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Pubrel}, PacketID: id}, packets.Pubcomp)
}

// Ping sends a PINGREQ and waits for the answer. All packets that the broker queued before have then arrived.
func (c *Client) Ping() error {
	if err := c.write(&packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Pingreq}}); err != nil {
		return err
	}
	_, err := c.Answer(packets.Pingresp, 0)
	return err
}

// Pause stops reading after the current packet, until Unpause.
func (c *Client) Pause() { c.setPaused(true) }

// Unpause continues reading.
func (c *Client) Unpause() { c.setPaused(false) }

func (c *Client) setPaused(v bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.paused = v
	close(c.changed)
	c.changed = make(chan struct{})
}

// Disconnect sends a DISCONNECT and waits until the broker has closed the connection.
func (c *Client) Disconnect() {
	c.t.Helper()
	if err := c.write(&packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Disconnect}}); err == nil {
		c.Ended()
		sim.AfterWrite()
	}
	c.Cut()
}

// DisconnectAs sends a DISCONNECT of v5 with a reason and properties.
func (c *Client) DisconnectAs(reason byte, props func(*packets.Properties)) {
	c.t.Helper()
	pk := packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Disconnect}, ReasonCode: reason}
	if props != nil {
		props(&pk.Properties)
	}
	if err := c.write(&pk); err == nil {
		c.Ended()
		sim.AfterWrite()
	}
}

// Ended waits until the connection has ended. It returns the reason code of the broker's DISCONNECT, or 0 without
// one.
func (c *Client) Ended() byte {
	c.t.Helper()
	err := c.until("the end of the connection", func() bool { return c.err != nil })
	if err != nil {
		c.t.Fatalf("%s/%s: %v", c.o.User, c.o.ClientID, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bye == nil {
		return 0
	}
	return c.bye.ReasonCode
}

// Why returns the reason string of the broker's DISCONNECT after the connection has ended, or of a CONNACK that
// refused.
func (c *Client) Why() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bye == nil {
		return c.Connack.Properties.ReasonString
	}
	return c.bye.Properties.ReasonString
}

// Reference returns the server reference of the broker's DISCONNECT, or of a CONNACK that refused.
func (c *Client) Reference() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bye == nil {
		return c.Connack.Properties.ServerReference
	}
	return c.bye.Properties.ServerReference
}

// Answered reports whether a packet with that id, such as a PUBACK or PUBREC, has arrived and was not read.
func (c *Client) Answered(id uint16) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.answers, func(pk packets.Packet) bool { return pk.PacketID == id })
}

// Alive reports whether the connection is still open.
func (c *Client) Alive() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err == nil
}

// Cut closes the socket without a DISCONNECT.
func (c *Client) Cut() {
	c.Unpause()
	_ = c.conn.Close()
}
