package broker

import (
	"slices"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/storage"
)

// Packet describes a packet of a traced user. The zero Summary stands for the end of the connection.
type Packet struct {
	Device string
	IsSent bool // by the broker
	frame.Summary
}

// userTaps has the traces of one user. It is replaced when they change.
type userTaps struct {
	receivers []*func(Packet)
	tap       delivery.Tap
}

// Trace calls receive for each packet of a user's connections on this node, later connections included. receive must not
// block, and must be safe for concurrent use. A call that has begun may still run after stop.
func (b *Broker) Trace(user storage.UserKey, receive func(Packet)) (stop func()) {
	b.changeTaps(user, func(all []*func(Packet)) []*func(Packet) { return append(all, &receive) })
	return func() {
		b.changeTaps(user, func(all []*func(Packet)) []*func(Packet) {
			return slices.DeleteFunc(all, func(r *func(Packet)) bool { return r == &receive })
		})
	}
}

// changeTaps replaces the receivers of a user's packets, and gives the user's connections the new tap.
func (b *Broker) changeTaps(user storage.UserKey, change func([]*func(Packet)) []*func(Packet)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	var receivers []*func(Packet)
	if old := b.taps[user]; old != nil {
		receivers = slices.Clone(old.receivers)
	}
	delete(b.taps, user)
	if receivers = change(receivers); len(receivers) > 0 {
		b.taps[user] = &userTaps{receivers, func(device string, isSent bool, packet frame.Summary) {
			for _, receive := range receivers {
				(*receive)(Packet{device, isSent, packet})
			}
		}}
	}
	for _, c := range b.clientsOfLocked(user) {
		b.setTapLocked(c)
	}
}

// setTapLocked gives a client the tap of its user, or none.
func (b *Broker) setTapLocked(c *client) {
	var tap *delivery.Tap
	if t := b.taps[storage.UserKey{NS: c.Session.NS, User: c.Session.User}]; t != nil {
		tap = &t.tap
	}
	c.Tap.Store(tap)
}

// traceReceived passes a packet from the client to its tap.
func (c *client) traceReceived(first byte, body []byte) {
	if tap := c.Tap.Load(); tap != nil {
		(*tap)(c.Session.Client, false, frame.Summarize(c.Version, first, body))
	}
}

// traceSummary is traceReceived for a packet whose bytes are not at hand.
func (c *client) traceSummary(packet frame.Summary) {
	if tap := c.Tap.Load(); tap != nil {
		(*tap)(c.Session.Client, false, packet)
	}
}

// traceOversize traces a packet that is too large to be read.
func (c *client) traceOversize(e *transport.TooLargeError) {
	packet := frame.Summarize(c.Version, e.First, nil)
	packet.Bytes = frame.Size(e.Length)
	c.traceSummary(packet)
}
