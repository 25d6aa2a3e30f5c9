package delivery

import (
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
)

// displayOf returns the name and avatar of a user.
func (p *Pool) displayOf(ns, user string) calls.Display {
	d, err := p.cfg.Calls.DisplayOf(ns, user)
	if err != nil {
		p.log.Error("read the name of a user", "user", ns+"/"+user, "err", err)
	}
	return d
}

// lastActive returns the last activity of a user that the log has.
func (p *Pool) lastActive(k presence.User) int64 {
	at, err := p.cfg.Store.LastActive(k.NS, k.User)
	if err != nil {
		p.log.Error("read a user's last activity", "user", k.NS+"/"+k.User, "err", err)
	}
	return at
}

// readUsers reads what a worker needs to send the presence of users. It returns their last activity, and the store keeps
// their names in memory.
func (p *Pool) readUsers(ns string, users ...string) (active []int64) {
	for _, user := range users {
		p.displayOf(ns, user)
		active = append(active, p.lastActive(presence.User{NS: ns, User: user}))
	}
	return active
}

// OnlineUsers returns the users of a roster with their names and avatars.
func (p *Pool) OnlineUsers(ns string, roster []presence.Online) []calls.OnlineUser {
	out := make([]calls.OnlineUser, len(roster))
	for i, o := range roster {
		out[i] = calls.OnlineUser{User: o.User, Display: p.displayOf(ns, o.User), Devices: o.Devices}
	}
	return out
}
