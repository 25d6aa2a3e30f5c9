package broker

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/problem"
)

// endUnserved disconnects the clients of all namespaces that the cluster does not serve now. It also checks the
// clients of a name that was deleted and is served again, since a node that lags sees both changes at once.
func (b *Broker) endUnserved() {
	b.mu.Lock()
	all := slices.Collect(maps.Keys(b.clients))
	b.mu.Unlock()
	for _, c := range all {
		if p := b.cfg.Store.Placement(c.Session.NS); !p.IsServed() || p.Creation != 0 {
			b.recheck(c)
		}
	}
}

// ForgetNamespace removes what the clients of a deleted namespace have left in memory.
func (b *Broker) ForgetNamespace(ns string) {
	b.live.ForgetNamespace(ns)
	b.cheers.ForgetNamespace(ns)
	b.presence.ForgetNamespace(ns)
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
	grace, cancel := context.WithTimeout(c.b.ctx, drainGrace)
	context.AfterFunc(c.Context, cancel)
	s := &shutdown{grace, frame.ReasonServerBusy, serverReference(r.URLs, c.Conn.Transport())}
	if problem.Code(r.Code) == problem.Moved {
		s.reason = frame.ReasonServerMoved
	} else if r.IsRevoked {
		s.reason = frame.ReasonNotAuthorized
	}
	c.noWill.Store(true)
	c.shutDown(s)
	return true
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
