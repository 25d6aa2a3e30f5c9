package broker

import (
	"errors"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/hooks/limit"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/logs"
)

// protocols names the versions of MQTT in the log.
var protocols = map[byte]string{3: "3.1", 4: "3.1.1", 5: "5"}

// recordConnected records an accepted CONNECT.
func (c *client) recordConnected(resumed bool) {
	e := c.Event(logs.ClientConnected)
	e.Protocol, e.Resumed = protocols[c.Version], resumed
	c.b.cfg.Events.Record(e)
}

// recordDisconnected records the end of an accepted connection.
func (c *client) recordDisconnected() {
	e := c.Event(logs.ClientDisconnected)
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
	case frame.ReasonUseAnother:
		return logs.ReasonDrain
	case frame.ReasonShuttingDown:
		return logs.ReasonShutdown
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
	if ns, user, bad := auth.SplitLogin(string(pk.Connect.Username), topic.DefaultNamespace); bad == nil { // any other text may be a token
		e.NS, e.User = ns, user
	}
	r, ok := errors.AsType[*refusal](err)
	if !ok {
		e.SetProblem(calls.ProblemFrom(err))
		b.cfg.Events.Record(e)
		return
	}
	e.Code, e.Detail = string(problem.BadPayload), r.why
	switch {
	case r.limit != limit.None:
		e.Code, e.Limit = string(problem.Limit), r.limit.String()
	case r.v3 == frame.V3Unavailable:
		e.Code = string(problem.NoQuorum)
	}
	b.cfg.Events.Record(e)
}
