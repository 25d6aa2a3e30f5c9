package broker

import (
	"context"
	"net/url"
	"strings"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// checkFormerOwner refuses a CONNECT whose namespace was deleted since its authentication. Call it after claimLocal:
// from then on, ForgetNamespace finds the client.
func (b *Broker) checkFormerOwner(c *client) error {
	if b.cfg.Store.Placement(c.Session.NS).Creation == 0 {
		return nil
	}
	_, err := b.cfg.Auth.Recheck(c.Identity())
	return err
}

// endConnectionsOf disconnects all clients of a deleted namespace, and waits until they have finished.
func (b *Broker) endConnectionsOf(ns string) {
	var ending []*client
	b.mu.Lock()
	for id, c := range b.sessions {
		if id.NS == ns {
			ending = append(ending, c)
		}
	}
	b.mu.Unlock()
	for _, c := range ending {
		if _, err := b.cfg.Auth.Recheck(c.Identity()); !c.leaveIfUnserved(err) {
			c.dismiss(frame.ReasonNotAuthorized, "")
		}
	}
	for _, c := range ending {
		select {
		case <-c.finished.done():
		case <-b.ctx.Done():
		}
	}
}

// ForgetNamespace ends the connections of a deleted namespace, and removes what they have left in memory. p is its
// present placement. No client may be admitted to the namespace meanwhile.
func (b *Broker) ForgetNamespace(ns string, p *storage.Placement) {
	b.endConnectionsOf(ns)
	b.live.ForgetNamespace(ns) // no old value may be sent under the new creation
	b.creations.Set(ns, p.Creation)
	b.live.ForgetNamespace(ns) // other nodes may have sent more
	b.cheers.ForgetNamespace(ns)
	b.presence.ForgetNamespace(ns, p.ResumedAt)
	b.lastSeen.forgetNamespace(ns)
}

// leaveIfUnserved disconnects a client if err says that its namespace is not served. It first answers the publishes that the
// log has taken, so the client repeats only the others. The will is dropped, since the device has not gone.
func (c *client) leaveIfUnserved(err error) bool {
	if err == nil {
		return false
	}
	r := auth.AsRefusal(err)
	if !r.IsUnserved {
		return false
	}
	reason := byte(frame.ReasonServerBusy)
	if problem.Code(r.Code) == problem.Moved {
		reason = frame.ReasonServerMoved
	} else if r.IsRevoked {
		reason = frame.ReasonNotAuthorized
	}
	c.dismiss(reason, serverReference(r.URLs, c.Conn.Transport()))
	return true
}

// dismiss disconnects a client without its will, after the answers to its publishes.
func (c *client) dismiss(reason byte, reference string) {
	grace, cancel := context.WithTimeout(c.b.ctx, drainGrace)
	context.AfterFunc(c.Context, cancel)
	c.noWill.Store(true)
	c.shutDown(&shutdown{grace, reason, reference})
}

// serverReference returns the address of a cluster for the clients of a transport (MQTT 5, 4.11). The first URL is for HTTP.
// Without a URL for MQTT, the reference is its host name, and clients keep their port.
func serverReference(urls []string, transport string) string {
	if len(urls) == 0 {
		return ""
	}
	scheme, isTCP := map[string]string{"tcp": "mqtt://", "tls": "mqtts://"}[transport]
	if !isTCP {
		return "ws" + strings.TrimPrefix(urls[0], "http") + "/mqtt"
	}
	for _, u := range urls {
		if address, ok := strings.CutPrefix(u, scheme); ok {
			return address
		}
	}
	web, err := url.Parse(urls[0])
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(web.Host, ":"+web.Port())
}
