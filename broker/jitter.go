package broker

import "time"

const (
	jitterPerConnection = 3 * time.Millisecond   // about the CPU time of a login over TLS, on a slow core
	minReconnectJitter  = 500 * time.Millisecond // the first back-off of a client without advice
	maxReconnectJitter  = 15 * time.Second
)

// reconnectJitter returns the time over which idle clients should spread their reconnects if this node fails, so that
// clients with a waiting message get in first. It is 0 for a small node.
func (b *Broker) reconnectJitter() time.Duration {
	jitter := min(time.Duration(b.Connections())*jitterPerConnection, maxReconnectJitter)
	if jitter <= minReconnectJitter {
		return 0
	}
	return jitter
}
