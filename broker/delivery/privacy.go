package delivery

import (
	"sync"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// A user can hide read marks and presence from other users. The node of a hidden user enters their devices into no room, so no
// roster or count has them. Each node withholds the user's receipts and presence from its own subscribers.

// hides reports whether a user hides something. The store has the user in memory whenever it has their name.
func (p *Pool) hides(k presence.User, what command.Privacy) bool {
	u, err := p.cfg.Store.User(k.NS, k.User)
	if err != nil {
		p.log.Error("read what a user hides", "user", k.NS+"/"+k.User, "err", err)
	}
	return err != nil || u.Hides(what)
}

// hasAccepted reports whether a room may show the presence of a user.
func (p *Pool) hasAccepted(r *storage.Room, user string) bool {
	accepted, err := p.cfg.Store.HasAccepted(r, user)
	if err != nil {
		p.log.Error("read whether a user has accepted a room", "user", r.Key.NS+"/"+user, "room", r.Key.Room, "err", err)
	}
	return accepted
}

// presenceFor returns the presence of a user as a client may see it.
func (p *Pool) presenceFor(c *Subscriber, user string, is calls.UserPresence) calls.UserPresence {
	if user != c.Session.User && p.hides(c.userOf(user), command.HidePresence) {
		return is.Hidden()
	}
	return is
}

// hiding is whether the user of a subscriber hides their presence.
type hiding struct {
	mu      sync.Mutex // orders reads of the store and their posts, so that the worker gets the newest value last
	posted  bool       // needs mu
	applied bool       // owned by the worker
}

// RecheckHiding makes the client leave or enter its rooms, if its user has begun or ceased to hide their presence. It reads
// the store.
func (c *Subscriber) RecheckHiding() {
	c.hiding.mu.Lock()
	defer c.hiding.mu.Unlock()
	hidden := !c.ID.Load().Guest && c.w.p.hides(c.user(), command.HidePresence)
	if hidden != c.hiding.posted {
		c.hiding.posted = hidden
		c.w.post(func() { c.w.setHidden(c, hidden) })
	}
}

func (w *worker) setHidden(c *Subscriber, hidden bool) {
	c.hiding.applied = hidden
	for _, cur := range c.cursors.All() {
		w.setPresent(cur)
	}
	if hidden { // the connection may have broken meanwhile
		w.p.cfg.Presence.LeaveKeptRooms(c.user())
	}
}
