package delivery

import "github.com/madang-chat/madang/broker/frame"

// Tap gets a summary of each packet of a traced client. It must not block, and must be safe for concurrent use.
type Tap func(device string, isSent bool, packet frame.Summary)

// Queue queues whole packets for the client's socket; see transport.Conn.Queue.
func (c *Subscriber) Queue(packets []byte, shared bool) {
	c.traceSent(packets)
	c.Conn.Queue(packets, shared)
}

// traceSent passes packets for the client to its tap. Without a trace it only loads a pointer.
func (c *Subscriber) traceSent(packets []byte) {
	if c.Tap.Load() != nil {
		c.tapSent(packets)
	}
}

func (c *Subscriber) tapSent(packets []byte) {
	if tap := c.Tap.Load(); tap != nil {
		for s := range frame.Summaries(c.Version, packets) {
			(*tap)(c.Session.Client, true, s)
		}
	}
}
