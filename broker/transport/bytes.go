package transport

import "sync/atomic"

// byteCounts counts the bytes that the sockets of a host have received and sent, with TLS and framing.
type byteCounts struct {
	in  atomic.Uint64
	_   [56]byte // readers and writers use different cache lines
	out atomic.Uint64
}

func (b *byteCounts) received(n int) {
	if n > 0 {
		b.in.Add(uint64(n))
	}
}

func (b *byteCounts) sent(n int) {
	if n > 0 {
		b.out.Add(uint64(n))
	}
}

// Bytes returns what the listener's sockets have received and sent. After an upgrade, the WebSocketHandler counts a
// part of the bytes instead, so the sum of both is the traffic of a web port.
func (l *Listener) Bytes() (in, out uint64) { return l.host.bytes.in.Load(), l.host.bytes.out.Load() }

// Bytes returns the traffic of upgraded connections that Listener.Bytes lacks.
func (h *WebSocketHandler) Bytes() (in, out uint64) {
	return h.host.bytes.in.Load(), h.host.bytes.out.Load()
}

// countSent counts the direct sends of a batch, with one addition for consecutive sends of a host.
func (b *Batch) countSent() {
	sum := 0
	for i := range b.sends {
		s := &b.sends[i]
		sum += s.sent
		if i == len(b.sends)-1 || b.sends[i+1].c.host != s.c.host {
			s.c.host.bytes.sent(sum)
			sum = 0
		}
	}
}
