package broker

// clientCounts has the figures of one connection since its CONNECT.
type clientCounts struct {
	Received  uint64 // PUBLISH packets from the client
	Sent      uint64 // PUBLISH packets to it
	Refused   uint64 // its publishes that were refused
	Throttled uint64 // its packets that a rate limit delayed
	Lag       uint64 // entries that wait for its window or socket now
	Queued    uint64 // bytes that wait for its socket now
}

// counts returns the figures of the connection. It is safe for concurrent use.
func (c *client) counts() clientCounts {
	return clientCounts{
		Received: c.received.Load(), Sent: c.Counts.Sent.Load(), Refused: uint64(c.Counts.Refused.Load()),
		Throttled: uint64(c.throttled.Load()), Lag: uint64(c.Counts.Lag.Load()), Queued: uint64(max(c.Conn.Queued(), 0)),
	}
}

// markDelayed marks a publish as delayed by a rate limit, and counts it once.
func (c *client) markDelayed(p *publication) {
	if !p.delayed {
		p.delayed = true
		c.throttled.Add(1)
	}
}
