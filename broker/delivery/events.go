package delivery

import (
	"strings"

	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/internal/logs"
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
	e.Op, e.Topic = string(refused.Op), refused.Topic
	if rest, ok := strings.CutPrefix(e.Topic, e.NS+"/rooms/"); ok {
		e.Room, _, _ = strings.Cut(rest, "/")
	}
	e.SetProblem(refused.Problem)
	events.Record(e)
}
