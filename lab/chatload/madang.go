//go:build linux

package chatload

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/eclipse/paho.golang/packets"
)

const (
	firstFailure = 0x80           // the lowest reason code of MQTT 5 that reports a failure
	subscribeID  = math.MaxUint16 // messages have the lower packet ids
	keepAlive    = 600            // seconds; the client sends no PINGREQ, so this is longer than a run
)

// madangClient speaks MQTT 5 at QoS 1. Its session is clean, like that of the client library.
type madangClient struct {
	*conn
	calls   int
	lastID  uint16
	unacked sync.Map // packet id to *message
}

func dialMadang(ctx context.Context, r *run, u *user) (client, error) {
	conn, err := connect(ctx, r, u)
	if err != nil {
		return nil, err
	}
	c := &madangClient{conn: conn}
	c.startReader(ctx, c.read)
	_, err = c.request(ctx, &packets.Connect{
		ProtocolName: "MQTT", ProtocolVersion: 5, ClientID: u.name, CleanStart: true, KeepAlive: keepAlive,
		UsernameFlag: true, Username: u.name, PasswordFlag: true, Password: []byte(Password),
	})
	if err != nil {
		return nil, err
	}
	return c, c.subscribe(ctx, "chat/me/reply", "chat/me/error")
}

func (c *madangClient) read() (response []byte, err error) {
	packet, err := packets.ReadPacket(c.in)
	if err != nil {
		return nil, err
	}
	switch p := packet.Content.(type) {
	case *packets.Connack:
		return []byte{p.ReasonCode}, checkCodes("CONNECT", p.ReasonCode)
	case *packets.Suback:
		return p.Reasons, checkCodes("SUBSCRIBE", p.Reasons...)
	case *packets.Puback:
		m, isKnown := c.unacked.LoadAndDelete(p.PacketID)
		if isKnown && p.ReasonCode < firstFailure {
			c.run.ledger.recordAck(m.(*message))
		}
		return nil, checkCodes("PUBLISH", p.ReasonCode)
	case *packets.Publish:
		return c.receive(p)
	case *packets.Disconnect:
		return nil, fmt.Errorf("the server sent DISCONNECT with the code %#x", p.ReasonCode)
	}
	return nil, nil
}

func checkCodes(request string, codes ...byte) error {
	if slices.ContainsFunc(codes, func(code byte) bool { return code >= firstFailure }) {
		return fmt.Errorf("the server refused a %s with %#x", request, codes)
	}
	return nil
}

func (c *madangClient) receive(p *packets.Publish) (response []byte, err error) {
	switch {
	case strings.Contains(p.Topic, "/msg/text"):
		c.run.ledger.recordDelivery(c.user, strings.Join(textsOfJSON(p.Payload), ""))
	case strings.HasSuffix(p.Topic, "/reply"):
		response = p.Payload
	case strings.HasSuffix(p.Topic, "/error"):
		return nil, fmt.Errorf("the server sent the error %s", p.Payload)
	}
	if p.QoS > 0 {
		err = c.write(&packets.Puback{PacketID: p.PacketID, Properties: new(packets.Properties)})
	}
	return response, err
}

func textsOfJSON(b []byte) []string { return between(b, `"text":"`, `"`) }

// write sends a packet with one system call, so that the packets of two goroutines do not mix.
func (c *madangClient) write(packet io.WriterTo) error {
	var b bytes.Buffer
	if _, err := packet.WriteTo(&b); err != nil {
		return err
	}
	_, err := c.socket.Write(b.Bytes())
	return err
}

func (c *madangClient) request(ctx context.Context, packet io.WriterTo) ([]byte, error) {
	if err := c.write(packet); err != nil {
		return nil, err
	}
	return c.awaitResponse(ctx)
}

func (c *madangClient) subscribe(ctx context.Context, filters ...string) error {
	packet := &packets.Subscribe{PacketID: subscribeID}
	for _, filter := range filters {
		packet.Subscriptions = append(packet.Subscriptions, packets.SubOptions{Topic: filter, QoS: 1})
	}
	_, err := c.request(ctx, packet)
	return err
}

func (c *madangClient) call(ctx context.Context, name, params string) ([]byte, error) {
	c.calls++
	payload := fmt.Appendf(nil, `{"id":%d,"params":%s}`, c.calls, params)
	response, err := c.request(ctx, &packets.Publish{Topic: "chat/me/rpc/" + name, Payload: payload})
	if err == nil && !contains(response, `"ok":true`) {
		return nil, fmt.Errorf("the server refused %s: %s", name, response)
	}
	return response, err
}

func (c *madangClient) create(ctx context.Context, group *room) error {
	if _, err := c.call(ctx, "room.create", fmt.Sprintf(`{"room":%q,"kind":"private"}`, group.name)); err != nil {
		return err
	}
	for _, u := range group.members[1:] {
		if _, err := c.call(ctx, "room.invite", fmt.Sprintf(`{"room":%q,"user":%q}`, group.name, u.name)); err != nil {
			return err
		}
	}
	return nil
}

func (c *madangClient) listen(ctx context.Context) error {
	return c.subscribe(ctx, "chat/rooms/+/msg/#")
}

func (c *madangClient) send(m *message) error {
	topic := "chat/rooms/" + m.room.name + "/send"
	if m.room.isDirect {
		topic = "chat/users/" + m.room.other(c.user).name + "/send"
	}
	c.lastID = c.lastID%(subscribeID-1) + 1
	c.unacked.Store(c.lastID, m)
	payload := fmt.Appendf(nil, `{"cid":%q,"data":{"text":%q}}`, m.cid, m.text)
	return c.write(&packets.Publish{Topic: topic, QoS: 1, PacketID: c.lastID, Payload: payload})
}

func (c *madangClient) history(ctx context.Context, r *room) ([]string, error) {
	page, err := c.call(ctx, "history", fmt.Sprintf(`{"room":%q,"limit":%d}`, r.name, historyPage))
	return textsOfJSON(page), err
}
