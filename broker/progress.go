package broker

import (
	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// DeviceProgress says how far a connected device has got with one entry of a room.
type DeviceProgress struct {
	Device string `json:"device"`
	Since  int64  `json:"since"` // time of the CONNECT, in ms since the epoch
	delivery.Progress
}

// ProgressOf returns the progress of each connection that a user has on this node.
func (b *Broker) ProgressOf(user string, k storage.RoomKey, seq uint64) (all []DeviceProgress) {
	b.mu.Lock()
	clients := b.clientsOfLocked(storage.UserKey{NS: k.NS, User: user})
	b.mu.Unlock()
	offset := b.clock.WallOffset()
	for _, c := range clients {
		all = append(all, DeviceProgress{c.Session.Client, c.since + offset, c.Progress(k, seq)})
	}
	return all
}

// clientsOfLocked returns the connections of a user or a guest.
func (b *Broker) clientsOfLocked(user storage.UserKey) (all []*client) {
	candidates := b.users[user]
	if topic.IsGuest(user.User) { // b.users has no guests
		candidates = b.clients
	}
	for c := range candidates {
		if c.Session.NS == user.NS && c.Session.User == user.User {
			all = append(all, c)
		}
	}
	return all
}
