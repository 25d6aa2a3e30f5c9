package broker

import (
	"context"
	"encoding/json"
	"slices"
)

// A signal goes to connections, and only their own nodes know these. So the sender's node asks all nodes to send it. The
// question is that for a list of devices, with the signal as a further field.

// Signal sends a payload to the connections of a user that have a subscription to me/signal. An empty device means all
// devices but except. n is the number of connections that got it. missing has the nodes that did not answer.
func (b *Broker) Signal(ctx context.Context, ns, user, device, except string, payload []byte) (n int, missing []string) {
	q := &deviceQuestion{NS: ns, User: user, Device: device, Except: except, Signal: json.RawMessage(payload)}
	n = b.signal(q)
	isOfLogin := func(c *client) bool { return c.Identity().TokenDevice == device }
	if n > 0 && device != "" && !slices.ContainsFunc(b.clientsFor(q), isOfLogin) {
		return n, nil // the connections of a client id on other nodes are being closed
	}
	answers, missing := b.askAll(ctx, askDevices, q)
	for _, a := range answers {
		n += a.Signalled
	}
	return n, missing
}

// signal sends a signal to connections on this node, and returns how many got it.
func (b *Broker) signal(q *deviceQuestion) (n int) {
	for _, c := range b.clientsFor(q) {
		if c.SendSignal(q.Signal) {
			n++
		}
	}
	return n
}
