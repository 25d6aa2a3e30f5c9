package pubsub

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/eclipse/paho.golang/packets"
)

// packetLog prints a line for each packet. It never prints passwords or payloads.
type packetLog struct {
	out     io.Writer
	version byte

	mu       sync.Mutex
	clientID string
}

// print logs a packet. A nil log does nothing.
func (l *packetLog) print(action string, packet *packets.ControlPacket) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var details []string
	add := func(format string, args ...any) { details = append(details, fmt.Sprintf(format, args...)) }
	switch p := packet.Content.(type) {
	case *packets.Connect:
		l.clientID = cmp.Or(p.ClientID, "(null)")
	case *packets.Connack:
		l.clientID = cmp.Or(p.Properties.AssignedClientID, l.clientID)
		code := p.ReasonCode
		if l.version != mqtt5 {
			code &^= refusedBit
		}
		add("%d", code)
	case *packets.Publish:
		add("d%d, q%d, r%d, m%d, '%s', ... (%d bytes)", bit(p.Duplicate), p.QoS, bit(p.Retain), p.PacketID, p.Topic, len(p.Payload))
	case *packets.Subscribe:
		add("Mid: %d", p.PacketID)
		for _, s := range p.Subscriptions {
			add("Topic: %s, QoS: %d", s.Topic, s.QoS)
		}
	case *packets.Suback:
		add("Mid: %d", p.PacketID)
		for _, code := range p.Reasons {
			add("RC:%d", code)
		}
	case *packets.Puback:
		add("Mid: %d, RC:%d", p.PacketID, p.ReasonCode)
	case *packets.Pubrec:
		add("Mid: %d, RC:%d", p.PacketID, p.ReasonCode)
	case *packets.Pubrel, *packets.Pubcomp:
		add("Mid: %d", packet.PacketID())
	case *packets.Disconnect:
		if p.ReasonCode != 0 {
			add("%d", p.ReasonCode)
		}
	}
	line := fmt.Sprintf("Client %s %s %s", l.clientID, action, packet.PacketType())
	if len(details) > 0 {
		line += " (" + strings.Join(details, ", ") + ")"
	}
	fmt.Fprintln(l.out, line)
}

// lockedWriter lets the packet log and the command share stdout.
type lockedWriter struct {
	mu  sync.Mutex
	out io.Writer
}

// Write writes p while no other goroutine writes.
func (w *lockedWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.out.Write(p)
}
