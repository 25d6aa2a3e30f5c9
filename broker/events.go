package broker

import (
	"errors"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// protocols names the versions of MQTT in the log.
var protocols = map[byte]string{3: "3.1", 4: "3.1.1", 5: "5"}

// recordConnected records an accepted CONNECT.
func (c *client) recordConnected(resumed bool) {
	e := c.Event(logs.ClientConnected)
	e.Listener, e.Protocol, e.Resumed = c.Conn.Listener(), protocols[c.Version], resumed
	c.b.cfg.Events.Record(e)
}

// recordDisconnected records the end of an accepted connection.
func (c *client) recordDisconnected() {
	c.endTroubles()
	e, counts := c.Event(logs.ClientDisconnected), c.counts()
	e.Received, e.Sent, e.Refused = counts.Received, counts.Sent, counts.Refused
	e.Reason, e.Seconds = c.disconnectReason(), (c.b.now()-c.since)/1000
	c.b.cfg.Events.Record(e)
}

// disconnectReason returns why the connection has ended.
func (c *client) disconnectReason() string {
	code, byBroker := c.Reason()
	switch {
	case c.sentDisconnect.Load() && (!byBroker || code == 0):
		return logs.ReasonClient
	case !byBroker || code == 0:
		return logs.ReasonLost
	}
	switch code {
	case frame.ReasonKeepAlive:
		return logs.ReasonKeepAlive
	case frame.ReasonTakenOver:
		return logs.ReasonTakeover
	case frame.ReasonQuota:
		return logs.ReasonStalled
	case frame.ReasonRate:
		return logs.ReasonFlood
	case frame.ReasonTokenExpired:
		return logs.ReasonToken
	case frame.ReasonNotAuthorized, frame.ReasonAdministrative:
		return logs.ReasonLogout
	case frame.ReasonUseAnother, frame.ReasonShuttingDown:
		c.b.mu.Lock()
		defer c.b.mu.Unlock()
		if c.b.stopping {
			return logs.ReasonShutdown
		}
		return logs.ReasonDrain
	case frame.ReasonServerBusy:
		return logs.ReasonUnknownOutcome
	case frame.ReasonImplementation:
		return logs.ReasonError
	}
	return logs.ReasonProtocol
}

// recordLoginRefused records why a decoded CONNECT was not accepted.
func (b *Broker) recordLoginRefused(conn *transport.Conn, pk *packets.Packet, err error) {
	if errors.Is(err, errClientLeft) {
		return
	}
	e := logs.Event{Name: logs.LoginRefused, Device: pk.Connect.ClientIdentifier, Addr: logs.Addr(conn.RemoteAddr().Addr())}
	e.Listener = conn.Listener()
	e.NS, e.User = auth.LoggedLogin(string(pk.Connect.Username), topic.DefaultNamespace)
	if r, ok := errors.AsType[*auth.Refusal](err); ok {
		e.SetSubject(r.Subject)
	}
	r, ok := errors.AsType[*refusal](err)
	if !ok {
		e.SetProblem(rpc.ProblemFrom(err))
		b.cfg.Events.Record(e)
		return
	}
	e.Code, e.Detail = string(problem.BadPayload), r.why
	switch {
	case r.limit != limit.None:
		e.Code, e.Limit = string(problem.Limit), r.limit.String()
	case r.forMemory:
		e.Code = string(problem.Limit)
	case r.v3 == frame.V3Unavailable:
		e.Code = string(problem.NoQuorum)
	}
	b.cfg.Events.Record(e)
}

// auditSubscription records a subscription that can read rooms without membership. It refuses it while the log has no
// space for the line.
func (c *client) auditSubscription(message, filter string) *problem.Problem {
	if !c.b.cfg.Events.CanAudit() {
		return rpc.ErrLogBlocked
	}
	c.b.cfg.Events.Record(logs.Event{
		Name: logs.Audit, Message: message, By: c.Identity().Login(), Device: c.Session.Client,
		Addr: logs.Addr(c.Conn.RemoteAddr().Addr()), Action: "subscribe", Target: "filter:" + filter, Code: "ok",
	})
	return nil
}

// forgetDeleted removes the events of users who were deleted.
func (b *Broker) forgetDeleted(users map[storage.UserKey]storage.UserChange) {
	for k, change := range users {
		if change.Deleted {
			b.cfg.Events.Forget(k.NS, k.User)
		}
	}
}
