package broker

import (
	"context"
	"encoding/json"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
)

// Only its own node knows a connection. To list or close the connections of a user, a node therefore asks all nodes,
// without the log. The result names the nodes that did not answer in time.

const (
	maxDeviceAnswer = 48 << 10               // bytes of one node's list; it must fit into a frame of the peer link
	disconnectWait  = 900 * time.Millisecond // for connections to end; shorter than the asking node waits
)

// deviceQuestion is a question to other nodes about the devices of a user.
type deviceQuestion struct {
	NS     string `json:"ns"`
	User   string `json:"user"`
	Device string `json:"device,omitempty"` // "" = all
	Except string `json:"except,omitempty"`

	Signal json.RawMessage `json:"signal,omitempty"` // to send to these devices; the answer then has no list
}

// deviceReply is the answer of a node.
type deviceReply struct {
	Node      string            `json:"node"`
	Connected []calls.Connected `json:"connected,omitempty"`
	Signalled int               `json:"signalled,omitempty"` // connections that got the signal
}

// answerDevices lists the connections of a user, or sends them a signal.
func (b *Broker) answerDevices(q *deviceQuestion, answer func([]byte)) {
	if q.Signal != nil {
		b.goIfRunning(func() { answer(toJSON(deviceReply{Node: b.cfg.Node, Signalled: b.signal(q)})) })
		return
	}
	answer(toJSON(deviceReply{Node: b.cfg.Node, Connected: b.connected(q)}))
}

// answerDisconnect closes connections of a user, and answers when they have ended.
func (b *Broker) answerDisconnect(q *deviceQuestion, answer func([]byte)) {
	b.goIfRunning(func() {
		b.closeConnections(b.ctx, q)
		answer(toJSON(deviceReply{Node: b.cfg.Node}))
	})
}

// clientsFor returns the connections on this node that a question covers.
func (b *Broker) clientsFor(q *deviceQuestion) (out []*client) {
	ids := b.presence.DevicesOf(presence.User{NS: q.NS, User: q.User})
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, id := range ids {
		if c := b.sessions[id]; c != nil && q.covers(c) {
			out = append(out, c)
		}
	}
	return out
}

// covers reports whether a question is about a connection. Its client id names it, and so does the device of its token. A
// signal spares only the client id of its sender, so that it reaches the other tabs of that device.
func (q *deviceQuestion) covers(c *client) bool {
	client, login := c.Session.Client, c.Identity().TokenDevice
	isSpared := q.Except != "" && (q.Except == client || q.Except == login && q.Signal == nil)
	return !isSpared && (q.Device == "" || q.Device == client || q.Device == login)
}

// connected describes these connections, as many as fit into an answer.
func (b *Broker) connected(q *deviceQuestion) (out []calls.Connected) {
	size := 0
	for _, c := range b.clientsFor(q) {
		x := c.describe()
		size += 272 + 6*(len(x.Device)+len(x.Login)+len(x.LoginID))
		if size > maxDeviceAnswer {
			break
		}
		out = append(out, x)
	}
	return out
}

// describe returns what devices.list reports of a connection.
func (c *client) describe() calls.Connected {
	protocol := "mqtt 3.1.1"
	switch c.Version {
	case frame.V5:
		protocol = "mqtt 5"
	case 3:
		protocol = "mqtt 3.1"
	}
	offset := c.b.clock.WallOffset()
	id := c.Identity()
	login, loginID := id.TokenDevice, ""
	if login == "" && id.TokenID != "" {
		loginID = auth.LoginOf(id).ID
	}
	if login == c.Session.Client {
		login = ""
	}
	return calls.Connected{
		Login: login, LoginID: loginID,
		Device: c.Session.Client, Node: c.b.cfg.Node, Protocol: protocol, Transport: c.Conn.Transport(),
		Address: c.Conn.RemoteAddr().Addr().String(), Since: c.since + offset, LastActive: c.LastRead.Load() + offset,
	}
}

// closeConnections closes connections. It returns when they have ended and their sessions are released in the log, or
// after disconnectWait. A client that kicks itself is disconnected after the answer.
func (b *Broker) closeConnections(ctx context.Context, q *deviceQuestion) {
	all := b.clientsFor(q)
	for _, c := range all {
		c.removed.Store(true)
		c.closeAfterAnswer(frame.ReasonAdministrative)
	}
	limit := time.NewTimer(disconnectWait)
	defer limit.Stop()
	for _, c := range all {
		if c == callerOf(ctx) {
			continue
		}
		select {
		case <-c.released.done():
		case <-limit.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// askAll asks all nodes and returns their answers. missing has the nodes that did not answer, although they are up
// according to the log.
func (b *Broker) askAll(ctx context.Context, kind string, q *deviceQuestion) (out []deviceReply, missing []string) {
	answered := map[string]bool{b.cfg.Node: true}
	for _, a := range b.cfg.Peers.Ask(ctx, "", append([]byte(kind), toJSON(q)...)) {
		var n deviceReply
		if json.Unmarshal(a, &n) == nil {
			answered[n.Node] = true
			out = append(out, n)
		}
	}
	return out, b.unanswered(answered)
}

// unanswered returns the nodes that did not answer a question, although they are up according to the log.
func (b *Broker) unanswered(answered map[string]bool) (missing []string) {
	nodes, err := b.cfg.Store.Nodes()
	if err != nil {
		b.log.Error("read nodes", "err", err)
	}
	for _, n := range nodes {
		if n.Up && !answered[n.Name] {
			missing = append(missing, n.Name)
		}
	}
	return missing
}

// Connected returns the connections of a user on all nodes. missing has the nodes that did not answer.
func (b *Broker) Connected(ctx context.Context, ns, user string) (all []calls.Connected, missing []string) {
	q := &deviceQuestion{NS: ns, User: user}
	news, missing := b.askAll(ctx, askDevices, q)
	all = b.connected(q)
	for _, n := range news {
		all = append(all, n.Connected...)
	}
	return all, missing
}

// Disconnect ends connections of a user on all nodes. An empty device means all devices but except. It returns when
// the connections have ended. missing has the nodes that did not confirm it.
func (b *Broker) Disconnect(ctx context.Context, ns, user, device, except string) (missing []string) {
	q := &deviceQuestion{NS: ns, User: user, Device: device, Except: except}
	done := make(chan struct{})
	if !b.goIfRunning(func() { defer close(done); b.closeConnections(ctx, q) }) {
		close(done)
	}
	_, missing = b.askAll(ctx, askDisconnect, q)
	<-done
	return missing
}

// UserPresence returns whether a user is online on any node.
func (b *Broker) UserPresence(ns, user string) calls.UserPresence {
	return b.pool.UserPresence(presence.User{NS: ns, User: user})
}

// RoomPresence returns the users present in a room, over all nodes.
func (b *Broker) RoomPresence(k storage.RoomKey) calls.RoomPresence {
	r := b.presence.RoomNow(k)
	out := calls.RoomPresence{Room: k.Room, Mode: "full", V: r.V, Users: r.Users, Connections: r.Connections}
	if r.Count {
		out.Mode = calls.ModeCount
		return out
	}
	out.Online = b.pool.OnlineUsers(k.NS, r.Online)
	return out
}

// UsersIn returns the number of users and guests who are present in a room, on all nodes.
func (b *Broker) UsersIn(k storage.RoomKey) uint64 { return b.presence.RoomNow(k).Users }

var _ calls.Online = (*Broker)(nil)
