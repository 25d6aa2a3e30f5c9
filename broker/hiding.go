package broker

import (
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// hidingChanged updates the rooms and the followers of a user who may have begun or ceased to hide their presence.
func (b *Broker) hidingChanged(k storage.UserKey) {
	b.mu.Lock()
	var clients []*client
	for c := range b.users[k] {
		clients = append(clients, c)
	}
	b.mu.Unlock()
	for _, c := range clients {
		c.RecheckHiding()
	}
	if u, err := b.cfg.Store.User(k.NS, k.User); err != nil || u.Hides(command.HidePresence) {
		b.presence.LeaveKeptRooms(presence.User(k))
	}
	b.presence.Restate(presence.User(k))
}

// recheckHiding is hidingChanged for all users who are online. A snapshot does not say which users changed.
func (b *Broker) recheckHiding() {
	for _, u := range b.presence.OnlineUsers() {
		b.hidingChanged(storage.UserKey(u))
	}
}
