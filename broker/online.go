package broker

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/storage"
)

// Nodes send each other the names of the users in a room only while these are few. To list the users of a larger room, a
// node therefore asks all nodes for a page of theirs.

// roomQuestion is a question to other nodes about the users in a room.
type roomQuestion struct {
	NS    string `json:"ns"`
	Room  string `json:"room"`
	After string `json:"after,omitempty"`
	Limit int    `json:"limit"`
}

// roomReply is the answer of a node: its users after roomQuestion.After. With More it has further ones after the last.
type roomReply struct {
	Node  string            `json:"node"`
	Users []presence.Online `json:"users,omitempty"`
	More  bool              `json:"more,omitempty"`
}

// maxNamesAnswer is how many users fit into a frame of the peer link.
const maxNamesAnswer = 400

// roomUsers returns the users of this node that a question asks for.
func (b *Broker) roomUsers(q *roomQuestion) roomReply {
	out := roomReply{Node: b.cfg.Node, Users: b.presence.LocalUsers(storage.RoomKey{NS: q.NS, Room: q.Room}, q.After)}
	if most := min(max(q.Limit, 1), maxNamesAnswer); len(out.Users) > most {
		out.Users, out.More = out.Users[:most], true
	}
	return out
}

// RoomUsers returns a page of the users who are present in a room, over all nodes. missing has the nodes that did not
// answer.
func (b *Broker) RoomUsers(ctx context.Context, k storage.RoomKey, after string, limit int) (page []calls.OnlineUser, more bool, missing []string) {
	q := &roomQuestion{NS: k.NS, Room: k.Room, After: after, Limit: limit}
	parts := []roomReply{b.roomUsers(q)}
	for _, a := range b.cfg.Peers.Ask(ctx, "", append([]byte(askRoomUsers), toJSON(q)...)) {
		var r roomReply
		if json.Unmarshal(a, &r) == nil {
			parts = append(parts, r)
		}
	}
	answered := map[string]bool{}
	for _, p := range parts {
		answered[p.Node] = true
	}
	users, more := mergeRosters(parts, limit)
	return b.pool.OnlineUsers(k.NS, users), more, b.unanswered(answered)
}

// mergeRosters returns the first users of several nodes. A user can have devices on more than one node.
func mergeRosters(parts []roomReply, limit int) (out []presence.Online, more bool) {
	devices := map[string]int{}
	end := "" // the list is complete only up to this name
	for _, p := range parts {
		for _, u := range p.Users {
			devices[u.User] += u.Devices
		}
		if last := len(p.Users) - 1; p.More && last >= 0 && (end == "" || p.Users[last].User < end) {
			end = p.Users[last].User
		}
	}
	for user, n := range devices {
		if end == "" || user <= end {
			out = append(out, presence.Online{User: user, Devices: n})
		}
	}
	slices.SortFunc(out, func(a, b presence.Online) int { return cmp.Compare(a.User, b.User) })
	if len(out) > limit {
		return out[:limit], true
	}
	return out, end != ""
}

// Occupied returns the rooms of a namespace in which somebody is present, over all nodes.
func (b *Broker) Occupied(ns, after string) []string { return b.presence.Occupied(ns, after) }
