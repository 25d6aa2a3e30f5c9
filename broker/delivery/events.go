package delivery

import (
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
)

// Event returns an event with the user, the device and the address of the client.
func (c *Subscriber) Event(name string) logs.Event {
	return logs.Event{Name: name, NS: c.Session.NS, User: c.Session.User, Device: c.Session.Client, Addr: logs.Addr(c.Conn.RemoteAddr().Addr())}
}

// RecordRefusal records a refused publish, filter or will.
func (c *Subscriber) RecordRefusal(refused problem.Event) {
	events := c.w.p.cfg.Events
	if events == nil {
		return
	}
	e := c.Event(logs.RequestRefused)
	e.Op = string(refused.Op)
	e.SetTopic(refused.Topic)
	e.SetProblem(refused.Problem)
	events.Record(e)
}
