// Package pubsub has the commands pub and sub, and the flags and connections that bench shares with them.
package pubsub

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

const answerWait = 40 * time.Second // longer than limits.ack_wait, so that the broker closes first and gives a reason

// link is an MQTT connection. Its ctx ends when the connection or the parent context ends, with the reason as its
// cause. Calls of the library use this ctx, because the library does not end them when the broker closes the
// connection.
type link struct {
	client *paho.Client
	ctx    context.Context
	end    context.CancelCauseFunc

	disconnect paho.Disconnect // the packet that close sends
}

// connect connects and logs in. received gets each message, one at a time; it may be nil. If keep is above 0, the
// broker keeps the session for that many seconds, and an existing session is resumed.
func (f *clientFlags) connect(ctx context.Context, keep uint32, received func(*paho.Publish)) (*link, error) {
	u, user, password, err := f.Target()
	if err != nil {
		return nil, err
	}
	cp, err := f.connectPacket(user, password, keep)
	if err != nil {
		return nil, err
	}
	conf, err := Trust(f.CAFile)
	if err != nil {
		return nil, err
	}
	if f.insecure {
		skipHostCheck(conf)
	}
	conn, err := Dial(ctx, u, conf)
	if err != nil {
		return nil, ConnectError(u.Host, err)
	}
	aliases := topicAliases{}
	l := new(link)
	l.disconnect.InitProperties(f.properties["disconnect"])
	l.ctx, l.end = context.WithCancelCause(ctx)
	l.client = paho.NewClient(paho.ClientConfig{
		Conn:          f.wrap(conn),
		PingHandler:   newPinger(),
		PacketTimeout: answerWait,
		OnClientError: func(err error) { l.end(fmt.Errorf("connection lost: %w", err)) },
		OnServerDisconnect: func(d *paho.Disconnect) {
			text := ""
			if d.Properties != nil {
				text = d.Properties.ReasonString
			}
			l.end(fmt.Errorf("disconnected by the broker: %s", reason(d.ReasonCode, text)))
		},
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){func(p paho.PublishReceived) (bool, error) {
			if received != nil {
				aliases.resolve(p.Packet)
				received(p.Packet)
			}
			return true, nil
		}},
	})
	ack, err := l.client.Connect(ctx, cp)
	if err == nil {
		return l, nil
	}
	l.end(err)
	if ack != nil && ack.ReasonCode >= 0x80 {
		text := ""
		if ack.Properties != nil {
			text = ack.Properties.ReasonString
		}
		if f.version != mqtt5 {
			ack.ReasonCode &^= refusedBit
		}
		return nil, fmt.Errorf("login refused: %s", reason(ack.ReasonCode, text))
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return nil, fmt.Errorf("connect to %s: %w; does this port serve MQTT with the scheme of the URL?", u.Host, err)
}

// newPinger returns a pinger that sends its first PINGREQ after one keep-alive interval instead of at once. A PINGRESP
// that arrives after pub has closed its socket resets the connection, which discards unsent bytes.
func newPinger() paho.Pinger {
	p := paho.NewDefaultPinger()
	p.PacketSent()
	p.PacketReceived()
	return p
}

// topicAliases holds the topic of each alias that the broker has defined.
type topicAliases map[uint16]string

// resolve records the alias that m defines, or sets the topic of m from its alias.
func (a topicAliases) resolve(m *paho.Publish) {
	if alias := m.Properties.TopicAlias; alias != nil {
		m.Topic = cmp.Or(m.Topic, a[*alias])
		a[*alias] = m.Topic
	}
}

// close sends DISCONNECT and waits until the connection is closed.
func (l *link) close() {
	_ = l.client.Disconnect(&l.disconnect) // an error does not matter: the connection is given up anyway
	<-l.client.Done()
	l.end(nil)
}

// explain replaces an error of the library by the reason that the broker gave, if there is one.
func (l *link) explain(err error) error {
	if l.ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no answer within %v: the message may or may not be stored", answerWait)
	}
	select {
	case <-l.ctx.Done():
		return context.Cause(l.ctx)
	default:
	}
	select {
	case <-l.client.Done():
	default:
		if !strings.HasSuffix(err.Error(), "at time of shutdown") { // a PUBLISH gets this untyped error just before Done
			return err // the error does not concern the connection
		}
	}
	select {
	case <-l.ctx.Done(): // the library ends ctx soon after Done
		return context.Cause(l.ctx)
	case <-time.After(time.Second):
		return err
	}
}

// forever is the session expiry that means "as long as the broker allows".
const forever = math.MaxUint32

// reason returns the broker's text for a reason code, or else the standard meaning of the code.
func reason(code byte, text string) string {
	meaning := (&packets.Disconnect{ReasonCode: code}).Reason()
	if text != "" {
		return fmt.Sprintf("%s (0x%02X)", text, code)
	}
	if meaning == "" {
		return fmt.Sprintf("reason code 0x%02X", code)
	}
	return fmt.Sprintf("%s (0x%02X)", meaning, code)
}
