package delivery

import (
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/hooks/calls"
)

// displayOf returns the name and avatar of a user.
func (p *Pool) displayOf(ns, user string) calls.Display {
	d, err := p.cfg.Calls.DisplayOf(ns, user)
	if err != nil {
		p.log.Error("read the name of a user", "user", user, "err", err)
	}
	return d
}

// OnlineUsers returns the users of a roster with their names and avatars.
func (p *Pool) OnlineUsers(ns string, roster []presence.Online) []calls.OnlineUser {
	out := make([]calls.OnlineUser, len(roster))
	for i, o := range roster {
		out[i] = calls.OnlineUser{User: o.User, Display: p.displayOf(ns, o.User), Devices: o.Devices}
	}
	return out
}
